// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/journal/journal_writer.h"

#include "agent/units/journal/journal_folder.h"
#include "shared/base/log.h"

#include "shared/os/files.h"
#include "shared/os/proc.h"
#include <QDir>
#include <QSysInfo>
#include <algorithm>
#include <csignal>
#include <ctime>
#include <unistd.h>

namespace qd {

using journal::JournalFolder;
using SteadyTime = std::chrono::steady_clock::time_point;

namespace {

using namespace std::chrono_literals;

/// What comes within it is written together: the thread wakes up less often.
constexpr auto kGather = 2ms;
constexpr auto kPatience = 200ms; ///< with a disk that is slower than who speaks
constexpr qsizetype kWrittenAtOnce = 1000;
constexpr auto kRetry = 1s; ///< of a disk that took nothing
constexpr auto kRoomCheck = 30s;
constexpr qsizetype kEntryBytes = 256;                         ///< of memory, besides its values
const QByteArray kMissed = "e9bf28e6e834481bb6f48f548ad13606"; ///< of sd-messages.h

qint64 nowUs(clockid_t clock)
{
    timespec now{};
    clock_gettime(clock, &now);
    return qint64(now.tv_sec) * 1'000'000 + now.tv_nsec / 1000;
}

journal::format::Id idOf(const QByteArray &hex)
{
    journal::format::Id out{};
    const QByteArray bytes = QByteArray::fromHex(hex);
    std::copy_n(bytes.begin(), std::min(size_t(bytes.size()), out.size()), out.begin());
    return out;
}

QByteArray valueOf(const JournalEntry &entry, QByteArrayView name)
{
    for (const auto *fields : {&entry.common, &entry.fields}) {
        for (const JournalField &field : *fields) {
            if (field.name == name)
                return field.value;
        }
    }
    return {};
}

qsizetype sizeOf(const JournalEntry &entry)
{
    qsizetype out = kEntryBytes;
    for (const JournalField &field : entry.fields)
        out += field.value.size();
    return out;
}

/// emerg, alert and crit: the machine may be about to go.
bool isUrgent(const JournalEntry &entry)
{
    return std::any_of(entry.fields.begin(), entry.fields.end(), [](const JournalField &field) {
        return field.name == "PRIORITY" && field.value.size() == 1 && field.value.front() <= '2';
    });
}

void stamp(JournalEntry &entry)
{
    if (entry.realtimeUs <= 0)
        entry.realtimeUs = nowUs(CLOCK_REALTIME);
    if (entry.monotonicUs <= 0)
        entry.monotonicUs = nowUs(CLOCK_MONOTONIC);
}

/// `journalctl -u UNIT` shows it among what is left.
JournalEntry lossOf(const QByteArray &unit, quint64 count)
{
    const QByteArray number = QByteArray::number(count);
    JournalEntry entry;
    entry.add("MESSAGE", "Lost " + number + " messages" + (unit.isEmpty() ? "" : " from " + unit))
        .add("MESSAGE_ID", kMissed)
        .add("PRIORITY", "4")
        .add("SYSLOG_IDENTIFIER", "quarterdeck-unitd")
        .add("N_LOST", number)
        .add("_PID", QByteArray::number(getpid()))
        .add("_UID", QByteArray::number(getuid()))
        .add("_TRANSPORT", "driver");
    if (!unit.isEmpty())
        entry.add("OBJECT_SYSTEMD_UNIT", unit);
    stamp(entry);
    return entry;
}

/// Signals are the first thread's, but for those that a thread brings upon itself.
std::thread threadWithoutSignals(const std::function<void()> &run)
{
    sigset_t others;
    sigset_t before;
    sigfillset(&others);
    for (const int own : {SIGBUS, SIGSEGV, SIGFPE, SIGILL, SIGABRT})
        sigdelset(&others, own);
    pthread_sigmask(SIG_SETMASK, &others, &before);
    std::thread out(run);
    pthread_sigmask(SIG_SETMASK, &before, nullptr);
    return out;
}

journal::Settings settingsIn(const QStringList &folders)
{
    return journal::readSettings(journal::settingsTexts(folders, QStringLiteral("journald.conf")));
}

} // namespace

JournalWriter::JournalWriter(Options options, QObject *parent)
    : QObject(parent)
    , m_options(std::move(options))
    , m_machineId(m_options.machineId.toLatin1())
    , m_patience(kPatience)
{
    if (m_machineId.isEmpty())
        m_machineId = readOrEmpty("/etc/machine-id", 64).trimmed().replace('-', "");
    m_settings = settingsIn(m_options.configFolders);
}

JournalWriter::~JournalWriter()
{
    finish({});
    if (m_thread.joinable())
        m_thread.join();
}

QString JournalWriter::folder() const
{
    return m_options.logDir + QStringLiteral("/journal/") + QString::fromLatin1(m_machineId);
}

journal::FileOrigin JournalWriter::origin() const
{
    const QByteArray bootId = kernelBootId().replace('-', "");
    QByteArray hostname = m_options.hostname.toUtf8();
    if (hostname.isEmpty())
        hostname = QSysInfo::machineHostName().toUtf8();
    journal::FileOrigin out;
    out.machineId = idOf(m_machineId);
    out.bootId = idOf(bootId);
    out.fields = {{"_BOOT_ID", bootId}, {"_MACHINE_ID", m_machineId}, {"_RUNTIME_SCOPE", "system"}};
    if (!hostname.isEmpty())
        out.fields.append({"_HOSTNAME", hostname});
    return out;
}

Result<void> JournalWriter::start()
{
    const auto open = [this]() -> Result<void> {
        if (m_machineId.size() != 32)
            return fail(
                code::io, QStringLiteral("the machine ID is missing; create /etc/machine-id"));
        if (!QDir().mkpath(folder()))
            return fail(code::io, QStringLiteral("cannot create the directory %1").arg(folder()));
        m_folder = std::make_unique<JournalFolder>(folder(), origin());
        m_folder->obey(m_settings);
        return m_folder->open();
    };
    // A full disk may have room later.
    if (auto opened = open(); !opened && opened.error().code != code::noSpace) {
        m_folder.reset();
        const std::lock_guard lock(m_mutex);
        m_isOpen = false;
        return opened;
    }
    m_room = m_folder->room();
    m_thread = threadWithoutSignals([this] { run(); });
    return {};
}

void JournalWriter::append(JournalEntry entry)
{
    stamp(entry);
    const qsizetype size = sizeOf(entry);
    {
        std::unique_lock lock(m_mutex);
        if (!m_isOpen || !awaitRoom(lock, size)) {
            lose(entry);
            return;
        }
        m_waitingBytes += size;
        m_work.entries.push_back(std::move(entry));
    }
    m_wake.notify_one();
}

/// Of many lines at once none is lost, and a disk that stands still holds nobody up for long.
bool JournalWriter::awaitRoom(std::unique_lock<std::mutex> &lock, qsizetype size)
{
    const auto fits = [&] { return m_waitingBytes + size <= m_options.maxBacklogBytes; };
    if (fits() || !m_thread.joinable())
        return fits();
    const SteadyTime before = std::chrono::steady_clock::now();
    const bool hasRoom = m_written.wait_until(lock, before + m_patience, fits);
    m_patience -= std::min(m_patience, std::chrono::steady_clock::now() - before);
    return hasRoom;
}

/// What entries took that are written, or lost.
void JournalWriter::giveBack(qsizetype bytes)
{
    {
        const std::lock_guard lock(m_mutex);
        m_waitingBytes -= bytes;
        if (m_waitingBytes < m_options.maxBacklogBytes / 2)
            m_patience = kPatience;
    }
    m_written.notify_one();
}

/// Under the mutex.
void JournalWriter::lose(const JournalEntry &entry)
{
    ++m_lostEver;
    ++m_work.lost[valueOf(entry, "_SYSTEMD_UNIT")];
}

void JournalWriter::finish(Done done)
{
    bool isFirst = false;
    {
        const std::lock_guard lock(m_mutex);
        isFirst = m_isOpen;
        m_isOpen = false;
    }
    if (!m_thread.joinable()) {
        if (done)
            done();
        return;
    }
    if (!isFirst)
        return;
    order(
        [](JournalFolder &folder) { ignore(folder.sync()); },
        [this, done = std::move(done)] {
            m_thread.join();
            m_folder.reset();
            if (done)
                done();
        });
    {
        const std::lock_guard lock(m_mutex);
        m_work.isLast = true;
    }
    m_wake.notify_one();
    m_hurry.notify_one();
}

void JournalWriter::sync(Done done)
{
    order([](JournalFolder &folder) { ignore(folder.sync()); }, std::move(done));
}

void JournalWriter::rotate(Done done)
{
    order([](JournalFolder &folder) { ignore(folder.rotate()); }, std::move(done));
}

void JournalWriter::configure()
{
    m_settings = settingsIn(m_options.configFolders);
    order(
        [settings = m_settings](JournalFolder &folder) {
            folder.obey(settings);
            folder.tidy();
        },
        {});
}

void JournalWriter::order(Order what, Done done)
{
    if (!m_thread.joinable()) {
        if (done)
            done();
        return;
    }
    {
        const std::lock_guard lock(m_mutex);
        m_work.orders.emplace_back(
            [this, what = std::move(what), done = std::move(done)](JournalFolder &folder) {
                what(folder);
                if (done)
                    QMetaObject::invokeMethod(this, done, Qt::QueuedConnection);
            });
    }
    m_wake.notify_one();
    m_hurry.notify_one();
}

quint64 JournalWriter::lost() const
{
    const std::lock_guard lock(m_mutex);
    return m_lostEver;
}

qsizetype JournalWriter::backlogBytes() const
{
    const std::lock_guard lock(m_mutex);
    return m_waitingBytes;
}

void JournalWriter::run()
{
    constexpr SteadyTime kNever = SteadyTime::max();
    SteadyTime syncAt = kNever;
    SteadyTime roomAt{};
    for (bool isLast = false; !isLast;) {
        const Work work = await(syncAt);
        isLast = work.isLast;
        const SteadyTime now = std::chrono::steady_clock::now();
        if (write(work))
            syncAt = now;
        else if (!work.entries.empty() && syncAt == kNever)
            syncAt = now + std::chrono::microseconds(m_folder->syncUs());
        m_folder->tellWatchers();
        if (syncAt <= now) {
            ignore(m_folder->sync());
            m_folder->tidy();
            syncAt = kNever;
        }
        for (const Order &order : work.orders)
            order(*m_folder);
        if (now - roomAt > kRoomCheck) {
            m_room = m_folder->room();
            roomAt = now;
        }
    }
    ignore(m_folder->sync());
}

JournalWriter::Work JournalWriter::await(SteadyTime until)
{
    std::unique_lock lock(m_mutex);
    m_hurry.wait_for(lock, kGather, [this] { return m_work.isUrgent(); });
    const auto hasWork = [this] { return !m_work.isEmpty(); };
    if (until == SteadyTime::max())
        m_wake.wait(lock, hasWork);
    else
        m_wake.wait_until(lock, until, hasWork);
    return std::exchange(m_work, {});
}

bool JournalWriter::write(const Work &work)
{
    bool isHurried = false;
    qsizetype bytes = 0;
    qsizetype count = 0;
    for (const JournalEntry &entry : work.entries) {
        if (!writeOne(entry)) {
            const std::lock_guard lock(m_mutex);
            lose(entry);
        }
        isHurried = isHurried || isUrgent(entry);
        bytes += sizeOf(entry);
        if (++count % kWrittenAtOnce == 0)
            giveBack(std::exchange(bytes, 0));
    }
    for (auto it = work.lost.cbegin(); it != work.lost.cend(); ++it)
        (void)writeOne(lossOf(it.key(), it.value()));
    giveBack(bytes);
    return isHurried;
}

/// Waits for a disk that takes nothing, as long as there is a tomorrow.
bool JournalWriter::writeOne(const JournalEntry &entry)
{
    for (bool isSaid = false;;) {
        const auto written = m_folder->write(entry);
        if (written || written.error().code == code::badInput)
            return written.has_value();
        if (!std::exchange(isSaid, true))
            qCWarning(lcJournal).noquote()
                << "journal writes are delayed:" << written.error().text();
        std::unique_lock lock(m_mutex);
        if (m_hurry.wait_for(lock, kRetry, [this] { return !m_isOpen; }))
            return false;
    }
}

} // namespace qd
