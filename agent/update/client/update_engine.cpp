// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/client/update_engine.h"

#include "agent/update/disk/board.h"
#include "shared/async/async.h"
#include "shared/os/proc.h"
#include "shared/os/replace_file.h"
#include "shared/os/text_file.h"

#include <QDir>
#include <QFile>

namespace qd::update::client {

Q_LOGGING_CATEGORY(lcUpdateEngine, "qd.update-engine")

namespace {

constexpr int kRefreshIntervalMs = 60'000;
constexpr int kHealthIntervalMs = 500;
constexpr int kExclusiveRetryMs = 100;

} // namespace

Result<void> writeRecordFile(const QString &path, const QByteArray &bytes)
{
    QDir().mkpath(QFileInfo(path).path());
    return replaceFile(path, bytes);
}

UpdateEngine::UpdateEngine(Setup setup)
    : m_setup(std::move(setup))
    , m_disk(m_setup.boot.disk)
    , m_recordPath(m_setup.stateDirectory + QStringLiteral("/update/engine.json"))
    , m_applied(settings())
{
    const BootRecord &boot = m_setup.boot;
    m_status.version = boot.version.isEmpty() ? QStringLiteral(QD_VERSION) : boot.version;
    connect(&m_setup.coordinator, &Coordinator::changed, this, &UpdateEngine::changed);
    connect(&m_setup.settings, &SettingsSource::changed, this, &UpdateEngine::onSettingsChanged);
    if (!boot.hasSlots())
        return;

    m_status.board = boardFor(boot.board.isEmpty() ? kImageBoard : boot.board);
    m_worker.setMaxThreadCount(1);
    m_checkTimer.setSingleShot(true);
    m_checkTimer.setTimerType(Qt::PreciseTimer);
    connect(&m_checkTimer, &QTimer::timeout, this, [this] {
        if (m_isExclusive)
            m_checkTimer.start(kExclusiveRetryMs);
        else
            startAttempt();
    });
    connect(&m_refreshTimer, &QTimer::timeout, this, [this] { run(refresh()); });
    connect(&m_setup.server, &UpdateServer::offerChanged, this, &UpdateEngine::onOfferChanged);
    m_refreshTimer.start(kRefreshIntervalMs);
    load();
}

void UpdateEngine::load()
{
    if (const QByteArray id = kernelBootId(); !id.isEmpty())
        m_bootId = u'{' + QString::fromLatin1(id) + u'}';
    const auto stored = readFileBytes(m_recordPath, kMaxRecordBytes).and_then(parseRecord);
    if (stored) {
        m_saved = m_status.record = *stored;
    } else if (stored.error().code != code::notFound) {
        const QString copy = m_recordPath + QStringLiteral(".unreadable");
        QFile::remove(copy);
        QFile::rename(m_recordPath, copy);
        qCWarning(lcUpdateEngine).noquote()
            << "Moved the engine's state to" << copy + u':' << stored.error().text();
    }
    apply(m_disk.allSlots());
    if (!stored && m_status.disk && !m_status.isTrial() && !m_status.disk->other.manifest)
        m_saved = m_status.record; // a node that has never updated needs no file
    run(save());
}

NodeUpdate UpdateEngine::row() const
{
    NodeUpdate row = describe(m_status, settings(), m_setup.coordinator.status());
    row.id = row.node = m_setup.machineId;
    row.nodeName = m_setup.nodeName;
    return row;
}

void UpdateEngine::run(Task<> task)
{
    std::move(task).spawn(&m_tasks, [](const Result<void> &done) {
        if (!done)
            qCWarning(lcUpdateEngine).noquote() << done.error().text();
    });
}

void UpdateEngine::Setup::announce(ClusterEvent event) const
{
    if (event.severity == ClusterEvent::Severity::Info)
        qCInfo(lcUpdateEngine).noquote() << event.message;
    else
        qCWarning(lcUpdateEngine).noquote() << event.message;
    event.subject = nodeName;
    events.record(std::move(event));
}

void UpdateEngine::apply(const Result<QList<Slot>> &all)
{
    const auto disk = all.and_then(
        [this](const QList<Slot> &list) { return DiskView::of(list, m_setup.boot.partition); });
    if (!disk) {
        m_status.diskError = QStringLiteral("Cannot read the system disk: ") + disk.error().text();
        if (!m_status.isTrial())
            m_status.disk.reset();
        Q_EMIT changed();
        return;
    }
    m_status.disk = *disk;
    // The watchdog leaves the last words of an agent that could not store a cause itself.
    if (QFile left(m_setup.stateDirectory + "/update/trial_failure");
        left.open(QIODevice::ReadOnly)) {
        if (QString &cause = m_status.record.target.healthError; cause.isEmpty())
            cause = QString::fromUtf8(left.read(kMaxReasonLength)).simplified();
        left.remove();
    }
    if (const auto event = reconcile(m_status.record, *disk, m_status.version))
        m_setup.announce(*event);
    if (disk->isTrial() && !m_trial.isRunning()) {
        m_setup.coordinator.setTrialBoot(true);
        m_trial = verifyTrialBoot().spawn(
            &m_tasks, [this](const Result<void> &) { m_setup.coordinator.setTrialBoot(false); });
    }
    setVersionToBoot(m_status.versionToBoot());
    if (!m_checkTimer.isActive())
        checkWithin(m_schedule.firstDelay(settings().server.isEmpty() || m_status.record.report));
    Q_EMIT changed();
}

void UpdateEngine::setVersionToBoot(const QString &version)
{
    if (std::exchange(m_announcedVersion, version) != version)
        m_setup.coordinator.setStagedVersion(version);
}

Task<> UpdateEngine::reload()
{
    const auto all = co_await inWorker(m_worker, &SystemDisk::allSlots, m_disk);
    apply(all);
    co_return co_await save();
}

Task<> UpdateEngine::refresh()
{
    if (!m_setup.boot.hasSlots() || m_isExclusive)
        co_return {};
    const qint64 changes = m_changes;
    const auto all = co_await inWorker(m_worker, &SystemDisk::allSlots, m_disk);
    if (changes != m_changes)
        co_return {};
    apply(all);
    co_return co_await save();
}

Task<> UpdateEngine::save()
{
    const Record record = m_status.record;
    if (record == m_saved)
        co_return {};
    m_saved = {}; // unknown until the write ends, also if this task is cancelled
    const QByteArray bytes = encodeRecord(record);
    const auto written = co_await inWorker(m_worker, writeRecordFile, m_recordPath, bytes);
    if (written && record == m_status.record)
        m_saved = record;
    co_return written;
}

Task<> UpdateEngine::verifyTrialBoot()
{
    const Clock &clock = m_setup.clock;
    const qint64 startMs = clock.monotonicMs();
    std::optional<qint64> healthySinceMs;
    bool isAbandoned = false;
    m_status.trialReason = QStringLiteral("Checking the health of the new version");
    while (m_status.isTrial()) {
        co_await sleepFor(std::chrono::milliseconds(kHealthIntervalMs));
        auto probe =
            fromCallback<void>([this](auto done) { m_setup.coordinator.checkHealth(done); });
        auto health = co_await probe;
        const qint64 now = clock.monotonicMs();
        const qint64 delaySeconds = settings().healthDelaySeconds;
        healthySinceMs = health ? std::optional(healthySinceMs.value_or(now)) : std::nullopt;
        if (isAbandoned)
            continue;
        if (health && now - *healthySinceMs >= delaySeconds * 1000) {
            const int number = m_setup.boot.partition;
            health = co_await inWorker(m_worker, &SystemDisk::markSuccessful, m_disk, number);
            ignore(co_await reload());
        }
        m_status.trialReason =
            health ? QStringLiteral("Healthy; the version must stay so for %1 s").arg(delaySeconds)
                   : QStringLiteral("Not healthy yet: ") + health.error().text();
        if (!health && now - startMs >= settings().healthTimeoutSeconds * qint64(1000)) {
            const auto abandoned = co_await abandonTrialBoot(health.error().text());
            isAbandoned = abandoned.has_value();
        }
        Q_EMIT changed();
    }
    checkWithin(0);
    co_return {};
}

Task<> UpdateEngine::abandonTrialBoot(QString cause)
{
    if (!m_status.disk->other.partition.flags().isBootable()) {
        m_status.trialReason = QStringLiteral("Not healthy, and no other slot can boot: ") + cause;
        co_return fail(code::conflict, m_status.trialReason);
    }
    m_status.record.target.healthError = cause.left(kMaxReasonLength);
    ignore(co_await save()); // on a full disk, only the cause is lost
    m_status.trialReason =
        QStringLiteral("Version %1 is not healthy; rebooting: %2").arg(m_status.version, cause);
    qCWarning(lcUpdateEngine).noquote() << m_status.trialReason;
    m_setup.coordinator.rebootImmediately(m_status.trialReason);
    co_return {};
}

void UpdateEngine::onSettingsChanged()
{
    const Settings old = std::exchange(m_applied, settings());
    const Settings &now = m_applied;
    const bool isOtherSource = old.group != now.group || old.server != now.server ||
                               old.proxy != now.proxy || old.engineError != now.engineError;
    if (m_setup.boot.hasSlots() && (isOtherSource || old.isEngineStopped != now.isEngineStopped)) {
        m_hasNewSettings = m_hasNewSettings || isOtherSource;
        cancelAttempt();
        if (isOtherSource)
            m_schedule = Schedule(m_random);
        if (!now.server.isEmpty())
            m_status.record.target.isWithheld = false;
        m_status.outcome = NodeUpdate::State::Idle;
        m_status.outcomeReason.clear();
        m_status.offeredVersion.clear();
        checkWithin(m_schedule.firstDelay(
            m_hasNewSettings || now.server.isEmpty() || m_status.record.report));
        run(refresh());
    }
    Q_EMIT changed();
}

void UpdateEngine::onOfferChanged(const QString &group)
{
    const bool isRelevant =
        group.isEmpty() || group == settings().group || !m_status.lastCheck.isValid();
    if (!settings().server.isEmpty() || !isRelevant || std::exchange(m_hasOffer, true))
        return;
    if (m_status.phase == Phase::Idle) // otherwise finishAttempt() schedules it
        checkWithin(m_schedule.offerDelay(m_setup.clock.monotonicMs()));
}

void UpdateEngine::checkWithin(qint64 delayMs)
{
    if (m_status.phase != Phase::Idle || !mayCheck(m_status, settings()))
        return;
    if (m_isRequested)
        delayMs = 0;
    if (m_checkTimer.isActive() && m_checkTimer.remainingTime() <= delayMs)
        return;
    m_checkTimer.start(int(delayMs));
    m_status.nextCheck = QDateTime::fromMSecsSinceEpoch(m_setup.clock.wallUs() / 1000 + delayMs);
    Q_EMIT changed();
}

void UpdateEngine::cancelAttempt()
{
    m_attempt.cancel();
    m_checkTimer.stop();
    m_status.nextCheck = {};
    setPhase(Phase::Idle);
}

void UpdateEngine::setPhase(Phase phase)
{
    m_status.phase = phase;
    if (!m_status.isInstalling())
        m_status.doneBytes = m_status.totalBytes = 0;
    Q_EMIT changed();
}

Result<qint64> UpdateEngine::startCheck()
{
    QD_TRY(mayCheck(m_status, settings()));
    if (m_status.isInstalling())
        return m_attempts;
    m_isRequested = true;
    checkWithin(0);
    return m_attempts + 1;
}

Task<> UpdateEngine::check()
{
    ignore(co_await refresh());
    QD_CO_TRY_ASSIGN(number, startCheck());
    auto answered = waitUntil(this, &UpdateEngine::changed, [this, number = *number] {
        return finishedAttempts() >= number || m_status.isInstalling() ||
               !mayCheck(m_status, settings());
    });
    co_return co_await answered;
}

Task<> UpdateEngine::rollBack(bool reboot)
{
    ignore(co_await refresh());
    if (!m_status.disk)
        co_return mayCheck(m_status, settings());
    const Partition other = m_status.disk->other.partition;
    if (m_isExclusive || m_status.isInstalling())
        co_return fail(code::conflict, QStringLiteral("Cannot roll back during an installation"));
    if (!other.flags().successful) {
        const bool isEmpty = m_status.disk->otherVersion(m_status.record).isEmpty();
        co_return fail(
            code::conflict,
            QStringLiteral("Cannot roll back: %1 %2")
                .arg(other.label, isEmpty ? "is empty" : "has never booted successfully"));
    }
    cancelAttempt();
    const Exclusive exclusive(*this);
    const auto selected =
        co_await inWorker(m_worker, &SystemDisk::prioritize, m_disk, other.number);
    ignore(co_await reload());
    if (!selected)
        co_return fail(selected.error().during(QStringLiteral("Cannot roll back")));
    const QString cause = QStringLiteral("Rollback to ") + other.label;
    qCInfo(lcUpdateEngine).noquote() << cause << "requested";
    if (reboot && m_status.isTrial())
        m_setup.coordinator.rebootImmediately(cause);
    else if (reboot)
        m_setup.coordinator.requestReboot(cause);
    co_return {};
}

Task<> UpdateEngine::reset(bool retry)
{
    ignore(co_await refresh());
    if (!m_status.disk)
        co_return mayCheck(m_status, settings());
    const DiskView disk = *m_status.disk;
    const bool isRebooting = m_setup.coordinator.status().phase == RebootStatus::Phase::Rebooting;
    if (m_isExclusive || m_status.isInstalling() || disk.isTrial() || isRebooting)
        co_return fail(code::conflict, QStringLiteral("Cannot reset now: ") + row().reason);

    cancelAttempt();
    const Exclusive exclusive(*this);
    Record &record = m_status.record;
    Result<void> done;
    if (disk.isRollbackPending()) {
        const int number = disk.running.partition.number;
        done = co_await inWorker(m_worker, &SystemDisk::prioritize, m_disk, number);
    } else if (disk.other.manifest && !disk.other.partition.flags().successful) {
        const Record::Target none;
        done = co_await clearSlot(none);
    }
    if (done) {
        m_discardedVersion = retry ? QString() : disk.stagedVersion();
        if (!disk.stagedVersion().isEmpty())
            record.report = {omaha::kEventUpdateComplete, omaha::kResultDeferred, 0, {}, {}};
        if (retry)
            record.skippedVersions.clear();
        record.rolledBackVersion.clear();
        record.rollbackReason.clear();
        m_schedule = Schedule(m_random);
        m_status.offeredVersion.clear();
        m_status.failedVersion.clear();
        setOutcome(NodeUpdate::State::Idle, QStringLiteral("The update status was reset"));
    }
    // The check that follows delivers the report, and is not the timed one.
    m_hasOffer = !retry;
    const auto saved = co_await reload();
    if (retry)
        checkWithin(0);
    co_return done ? saved : done;
}

} // namespace qd::update::client
