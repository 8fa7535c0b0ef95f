// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/unitd/daemon.h"

#include "agent/units/engine/unit_types/timer_machine.h"
#include "agent/units/engine/update_units.h"
#include "agent/units/unitd/builtin_files.h"
#include "agent/units/unitd/host_power.h"
#include "agent/units/unitd/host_service.h"
#include "agent/units/unitd/machine_facts.h"
#include "shared/base/log.h"
#include "shared/base/shutdown.h"
#include "shared/base/single_shot_timer.h"
#include "shared/os/libc/libc.h"
#include "shared/os/program_pages.h"
#include "shared/os/replace_file.h"

#include <QCoreApplication>
#include <QDir>
#include <QFile>
#include <QFileInfo>
#include <cerrno>
#include <climits>
#include <csignal>
#include <cstring>
#include <fcntl.h>
#include <linux/close_range.h>
#include <unistd.h>

namespace qd::units {

namespace {

const QString kJournalCalls = QStringLiteral("/io.systemd.journal");
const QString kJournalUnit = QStringLiteral("systemd-journald.service");
constexpr char kCaller[] = "QD_UNITD_CALLER"; ///< a descriptor, from one program to the next

/// Who has asked the program before this one to make place, -1 if nobody waits.
int callerBefore()
{
    bool isSet = false;
    const int caller = qEnvironmentVariableIntValue(kCaller, &isSet);
    qunsetenv(kCaller);
    if (!isSet || fcntl(caller, F_SETFD, FD_CLOEXEC) < 0)
        return -1;
    return caller;
}

JournalWriter::Options writerOptions(const DaemonOptions &options)
{
    JournalWriter::Options out;
    out.logDir = options.log;
    return out;
}

/// Units that are made over the bus are looked for first.
QString transientFolder(const DaemonOptions &options)
{
    return options.run + QStringLiteral("/transient");
}

/// LogRateLimitIntervalSec= and LogRateLimitBurst= of a unit; `out` for what says nothing.
journal::RateLimit::Rule logRule(const Unit *unit, journal::RateLimit::Rule out)
{
    for (const unitfile::Option &option : unit ? unit->options : QList<unitfile::Option>()) {
        bool isNumber = false;
        const quint64 number = option.value.toULongLong(&isNumber);
        const auto span = unitfile::parseTimeSpan(option.value);
        if (option.name == u"LogRateLimitIntervalSec" && span)
            out.intervalUs = *span;
        if (option.name == u"LogRateLimitBurst" && isNumber)
            out.burst = number;
    }
    return out;
}

/// What is set until the machine's next start.
QString runtimeControl(const DaemonOptions &options)
{
    return options.runtimeUnits() + QStringLiteral(".control");
}

/// Where units are looked for, in systemd's order.
QStringList sourceFolders(const DaemonOptions &options)
{
    return QStringList{options.control, runtimeControl(options), transientFolder(options)} +
           options.unitPaths + QStringList{builtinUnitDirectory(options.run)};
}

bool isRunning(const Unit &unit)
{
    if (isInactiveOrFailed(unit.active) || unit.perpetual)
        return false;
    switch (unit.type) {
    case UnitType::Service:
    case UnitType::Socket:
    case UnitType::Scope:
        return true;
    case UnitType::Mount:
    case UnitType::Automount:
    case UnitType::Swap: // those that no file asks for were there before
        return !unit.fragmentPath.isEmpty();
    case UnitType::Slice: // a barrier orders the containers only while it has a stop job
        return unit.id.startsWith(QLatin1String(nodestop::kBarrierPrefix));
    default:
        return false;
    }
}

} // namespace

Daemon::Daemon(DaemonOptions options, QObject *parent)
    : QObject(parent)
    , m_options(std::move(options))
    , m_writer(writerOptions(m_options))
    , m_journal(m_writer)
    , m_kernel(
          m_options.run + QStringLiteral("/kernel-seqnum"),
          [this](JournalEntry entry) { m_writer.append(std::move(entry)); })
    , m_source(sourceFolders(m_options))
    , m_state(m_options.run + QStringLiteral("/unitd.state"), machineSpecifiers().bootId.toLatin1())
    , m_caller(callerBefore())
{
}

Daemon::~Daemon() = default;

Result<void> Daemon::prepareFolders()
{
    QStringList folders{
        m_options.run, transientFolder(m_options), m_options.persistentUnits(),
        m_options.runtimeUnits()};
    for (const QString &socket : std::as_const(m_options.privateSockets))
        folders.append(QFileInfo(socket).path());
    for (const QString &folder : std::as_const(folders)) {
        if (!QDir().mkpath(folder))
            return fail(code::io, QStringLiteral("cannot create the directory %1").arg(folder));
    }
    // Two engines on one socket would displace each other without a word.
    m_lock = std::make_unique<QLockFile>(m_options.run + QStringLiteral("/unitd.lock"));
    m_lock->setStaleLockTime(0);
    if (!m_lock->tryLock())
        return fail(
            code::conflict,
            QStringLiteral("another unit engine is running in %1").arg(m_options.run));
    return {};
}

/// What an engine before this one has made lives no more.
void Daemon::forgetTransients() const
{
    QDir transient(transientFolder(m_options));
    for (const QString &name : transient.entryList(QDir::Files))
        transient.remove(name);
    for (const QString &name : transient.entryList({QStringLiteral("*.d")}, QDir::Dirs))
        QDir(transient.filePath(name)).removeRecursively();
}

Result<void> Daemon::openDriver()
{
    CgroupVisit visit;
    if (const auto entered = visit.enter(m_options.workloadService); !entered) {
        qCWarning(lcUnits).noquote()
            << "units will not survive a crash of the unit engine:" << entered.error().text();
        if (auto left = visit.leave(); !left)
            return left;
    }
    m_driver = std::make_unique<LinuxDriver>(
        LinuxDriver::Parts{&m_journal, &m_clock}, openProcessGroups(m_options.run));
    m_driver->limitResources(m_options.run);
    m_driver->keepStamps(m_options.stamps);
    m_driver->keepOwn(m_options.run + QStringLiteral("/own"));
    m_driver->keepHiding(m_options.run + QStringLiteral("/hiding"));
    const auto kept = m_driver->keepDescriptors(
        m_options.run + QStringLiteral("/keeper.sock"),
        QCoreApplication::applicationDirPath() + QStringLiteral("/quarterdeck-keeper"));
    if (!kept)
        qCWarning(lcUnits).noquote()
            << "sockets and output streams will not survive a restart of the unit engine:"
            << kept.error().text();
    if (auto left = visit.leave(); !left)
        return left;
    m_driver->keepEnds([this](qint32 pid, const ProcessEnd &end) {
        const QCborMap change = saved::ofEnd(pid, end);
        if (m_state.keep(change))
            return;
        m_manager->keepAll();
        (void)m_state.keep(change);
    });
    return m_driver->listenForNotifications(m_options.run + QStringLiteral("/notify"));
}

/// What system.conf and its drop-ins say.
UnitDefaults Daemon::unitDefaults() const
{
    return readDefaults(
        journal::settingsTexts(journal::configFolders(), QStringLiteral("system.conf")),
        m_driver->sizes(), machineSpecifiers());
}

/// Where the engine before this one was, or as far as its control groups tell.
void Daemon::goOn(const Result<std::optional<SavedState>> &state)
{
    if (state && *state) {
        m_manager->goOn(**state);
    } else {
        if (state)
            forgetTransients();
        else
            qCWarning(lcUnits).noquote()
                << "cannot load the saved state; recovering running units from their cgroups:"
                << state.error().text();
        m_manager->takeInWhatRuns();
    }
    m_manager->mountsChanged();
    m_manager->swapsChanged();
}

Result<void> Daemon::openDoors()
{
    const QStringList sockets =
        QStringList{m_options.run + QStringLiteral("/unitd.sock")} + m_options.privateSockets;
    for (const QString &socket : sockets) {
        if (auto open = m_face->listen(socket); !open)
            return open;
    }
    return {};
}

/// Programs that log by themselves do so without it, or to whose sockets these are.
void Daemon::openLogs()
{
    if (m_options.logSockets.isEmpty())
        return;
    const auto sender = [this](const ucred &who) {
        return QList<JournalField>{
                   {"_PID", QByteArray::number(who.pid)},
                   {"_UID", QByteArray::number(who.uid)},
                   {"_GID", QByteArray::number(who.gid)}} +
               m_driver->journalFields(who.pid);
    };
    const auto sink = [this](const JournalEntry &entry) {
        m_journal.line(entry.fields, entry.common);
    };
    m_logs = std::make_unique<LogSockets>(sender, sink);
    if (const auto open = m_logs->open(m_options.logSockets, m_options.devLog); !open) {
        qCWarning(lcUnits).noquote() << "cannot open the logging sockets:" << open.error().text();
        m_logs.reset();
        return;
    }
    m_driver->beforeEnds([this] { m_logs->drain(); });
    m_calls = std::make_unique<JournalCalls>(m_writer, [this] {
        m_driver->takeOutput();
        m_logs->drain();
    });
    if (const auto open = m_calls->listen(m_options.logSockets + kJournalCalls); !open)
        qCWarning(lcUnits).noquote() << "journalctl --rotate:" << open.error().text();
}

void Daemon::openAgentJournal()
{
    const auto isInUnit = [this](qint32 pid) {
        const QList<JournalField> fields = m_driver->journalFields(pid);
        return std::any_of(fields.begin(), fields.end(), [](const JournalField &field) {
            return field.name == "_SYSTEMD_UNIT";
        });
    };
    const auto flush = [this] {
        m_driver->takeOutput();
        if (m_logs)
            m_logs->drain();
    };
    m_agentJournal = std::make_unique<AgentJournalSockets>(
        m_writer, m_journal, AgentJournalSockets::Callbacks{isInUnit, flush});
    if (const auto open = m_agentJournal->open(m_options.run + QStringLiteral("/journal")); !open)
        qCWarning(lcUnits).noquote() << "the agent cannot use the journal:" << open.error().text();
}

/// Activates the units that stand for the unit engine and its journal.
void Daemon::startOwnUnits()
{
    (void)m_manager->load(QStringLiteral("init.scope"));
    const auto journal = m_manager->load(kJournalUnit);
    // A unit file elsewhere in the search path would start the real journald.
    if (!journal || !(*journal)->fragmentPath.startsWith(builtinUnitDirectory(m_options.run)))
        return;
    if ((*journal)->active == ActiveState::Inactive && !m_options.target.isEmpty()) {
        JobRequest request;
        request.unit = kJournalUnit;
        (void)m_manager->enqueue(request);
    }
    connect(m_manager.get(), &Manager::unitChanged, this, [this](const QString &unit) {
        if (unit != kJournalUnit || m_stopping)
            return;
        m_writer.configure();
        m_journal.forgetRules();
    });
}

/// How much a unit may log is in its file, and in journald.conf.
void Daemon::keepLogRules()
{
    m_journal.limitBy([this](const QString &unit) {
        return logRule(m_manager->unit(unit), m_writer.settings().rate);
    });
    connect(m_manager.get(), &Manager::reloading, this, [this](bool isActive) {
        if (isActive)
            return;
        m_writer.configure();
        m_journal.forgetRules();
    });
    connect(m_manager.get(), &Manager::unitAdded, this, [this](const QString &unit) {
        m_journal.forgetRule(unit);
    });
    connect(m_manager.get(), &Manager::unitRemoved, this, [this](const QString &unit) {
        m_journal.forget(unit);
    });
}

/// `systemctl daemon-reload` reads more than units.
void Daemon::obeyFiles()
{
    connect(m_manager.get(), &Manager::reloading, this, [this](bool isActive) {
        if (isActive)
            m_manager->setNode(serviceEnvironment(), unitDefaults());
    });
}

Result<void> Daemon::start()
{
    if (auto prepared = prepareFolders(); !prepared)
        return prepared;
    // A node with its own Docker and system bus shares no service with a host.
    const bool isMachine = m_options.docker == DockerMode::Own && !m_options.systemBus.isEmpty();
    if (const auto written = writeBuiltinUnits(m_options.run, m_options.docker, isMachine);
        !written)
        qCWarning(lcUnits).noquote()
            << "cannot write the built-in unit files:" << written.error().text();
    // Units run without a journal rather than not at all; what they say is lost then.
    if (const auto writing = m_writer.start(); !writing)
        qCCritical(lcUnits).noquote() << "cannot open the journal:" << writing.error().text();
    if (!m_options.kernelLog.isEmpty()) {
        if (const auto reading = m_kernel.open(m_options.kernelLog); !reading)
            qCWarning(lcUnits).noquote() << "cannot read the kernel log:" << reading.error().text();
    }
    const auto before = m_state.read();
    if (const auto open = openDriver(); !open)
        return open;
    openLogs();
    openAgentJournal();
    m_manager = std::make_unique<Manager>(
        Manager::Parts{&m_source, m_driver.get(), &m_journal, &m_clock, &m_random, &m_state},
        Manager::Options{
            serviceEnvironment(), machineSpecifiers(), bootUs(), m_options.hasPower(),
            unitDefaults()});
    m_driver->setEngine(m_manager.get(), [this] { m_manager->run(); });
    m_driver->setStateSaver([this] { m_manager->keepState(); });
    goOn(before);
    bus::UnitFiles::Folders folders;
    folders.search = m_options.unitPaths + QStringList{builtinUnitDirectory(m_options.run)};
    folders.persistent = m_options.persistentUnits();
    folders.runtime = m_options.runtimeUnits();
    folders.control = {m_options.control, runtimeControl(m_options)};
    m_face = std::make_unique<bus::Face>(*m_manager, bus::UnitFiles(folders), m_clock);
    m_face->beganAt(m_manager->began());
    m_face->isContainer(m_options.isContainer);
    m_face->keepControl(m_options.control, runtimeControl(m_options));
    m_face->keepTransient(transientFolder(m_options));
    m_face->keepReexecution([this](int caller) { becomeAnother(caller); });
    connectManager();
    if (auto open = openDoors(); !open)
        return open;
    qCInfo(lcUnits).noquote() << "ready; processes are tracked" << m_driver->tracking()
                              << "and limited by" << m_driver->limits();
    if (!m_options.systemBus.isEmpty())
        m_face->joinBus(m_options.systemBus);
    startOwnUnits();
    if (m_manager->finished().isSet()) {
        m_started = true;
        m_driver->setStarting(false);
        m_face->finishedAt(m_manager->finished());
    } else if (!before || !*before) {
        startTarget();
    }
    onJobRemoved(); // there may be nothing to wait for
    releaseCaller();
    return {};
}

/// `systemctl daemon-reexec` ends with this: what is asked next is answered.
void Daemon::releaseCaller()
{
    if (m_caller >= 0)
        ::close(std::exchange(m_caller, -1));
}

void Daemon::connectManager()
{
    keepLogRules();
    obeyFiles();
    connect(m_manager.get(), &Manager::jobRemoved, this, [this] { onJobRemoved(); });
    // An idle engine needs little of the heap and the program that its jobs have used.
    auto *const idle = new SingleShotTimer([] {
        libc::releaseFreeMemory();
        os::releaseProgramPages();
    });
    idle->setParent(this);
    connect(m_manager.get(), &Manager::jobRemoved, idle, [idle] {
        idle->start(std::chrono::seconds(5));
    });
    // These units run inside the agent while they are inactive, and then a stop runs no ExecStop=.
    connect(m_manager.get(), &Manager::stopJobDone, this, [this](const QString &unit) {
        if (unit != QLatin1String(kUpdateUnits[0]) && unit != QLatin1String(kUpdateUnits[1]))
            return;
        const QString path = m_options.run + u'/' + unit + QStringLiteral(".env");
        if (const auto saved = replaceFile(path, "stopped\n"); !saved)
            qCWarning(lcUnits).noquote() << "cannot stop" << unit + u':' << saved.error().text();
    });
    connect(m_manager.get(), &Manager::unitChanged, this, [this] {
        if (m_stopping)
            goOnStopping();
    });
    if (m_options.hasPower()) {
        connect(m_manager.get(), &Manager::powerAsked, this, [this](const QString &verb) {
            if (const auto done = power(verb); !done)
                qCWarning(lcUnits).noquote() << done.error().text();
        });
        connect(m_manager.get(), &Manager::powerForced, this, &Daemon::powerAtOnce);
        m_face->keepPower([this](const QString &verb) {
            powerAtOnce(verb);
            return Result<void>();
        });
    }
}

void Daemon::startTarget()
{
    JobRequest request;
    request.unit = m_options.target;
    if (!m_options.target.isEmpty()) {
        if (const auto job = m_manager->enqueue(request); !job)
            qCWarning(lcUnits).noquote()
                << "cannot start" << m_options.target << ':' << job.error().text();
    }
    for (const char *name : kUpdateUnits) { // to pass the drop-ins' environment to the agent
        request.unit = QLatin1String(name);
        if (!m_options.target.isEmpty() && !m_source.find(request.unit).dropIns.isEmpty())
            (void)m_manager->enqueue(request);
    }
}

void Daemon::onJobRemoved()
{
    if (!m_started && m_manager->jobs().isEmpty()) {
        m_started = true;
        m_manager->startupEnded();
        m_face->startupFinished();
    }
    if (m_stopping)
        goOnStopping();
}

void Daemon::becomeAnother(int caller)
{
    if (m_stopping || std::exchange(m_finishing, true))
        return;
    m_caller = caller < 0 ? -1 : fcntl(caller, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
    m_driver->becomeAnother();
    m_writer.finish([this] { execute(); });
}

void Daemon::execute()
{
    m_manager->keepAll();
    m_lock->unlock();
    if (m_stopping) { // it stays pending until somebody listens to it
        sigset_t set;
        sigemptyset(&set);
        sigaddset(&set, SIGTERM);
        pthread_sigmask(SIG_BLOCK, &set, nullptr);
        ::kill(getpid(), SIGTERM);
    }
    std::vector<QByteArray> words;
    std::vector<char *> arguments;
    for (const QString &word : QCoreApplication::arguments())
        words.push_back(QFile::encodeName(word));
    for (QByteArray &word : words)
        arguments.push_back(word.data());
    arguments.push_back(nullptr);
    ::close_range(STDERR_FILENO + 1, UINT_MAX, CLOSE_RANGE_CLOEXEC);
    if (m_caller >= 0 && fcntl(m_caller, F_SETFD, 0) == 0)
        qputenv(kCaller, QByteArray::number(m_caller));
    execvp(arguments.front(), arguments.data());
    // Whoever has started this one starts the next, which finds all that there is.
    qCCritical(lcUnits).noquote() << "cannot re-execute" << words.front() << ':' << strerror(errno);
    QCoreApplication::exit(1);
}

Result<void> Daemon::power(const QString &verb)
{
    if (verb == u"suspend" || verb == u"hibernate")
        return tellMachine(verb + wakeUp());
    m_lastWord = verb;
    stop();
    return {};
}

void Daemon::powerAtOnce(const QString &verb)
{
    if (m_finishing)
        return;
    m_lastWord = verb;
    m_stopping = true;
    m_state.end();
    m_manager->stopping();
    finish();
}

/// " 81234": the millisecond of the monotonic clock at which a timer wakes the machine.
QString Daemon::wakeUp() const
{
    const Moment now{quint64(m_clock.wallUs()), quint64(m_clock.monotonicMs()) * 1000};
    std::optional<quint64> earliest;
    const QList<const Unit *> units = m_manager->units();
    for (const Unit *unit : units) {
        const auto at = wakesMachineAt(*unit, now);
        if (at && (!earliest || *at < *earliest))
            earliest = at;
    }
    return earliest ? QStringLiteral(" %1").arg((*earliest + 999) / 1000) : QString();
}

Result<void> Daemon::tellMachine(const QString &verb) const
{
    if (!m_options.powerCommand.isEmpty())
        return requestHostPower(m_options.powerCommand, verb);
    QFile pipe(m_options.power);
    if (!pipe.open(QIODevice::WriteOnly | QIODevice::Unbuffered | QIODevice::ExistingOnly) ||
        pipe.write(verb.toLatin1() + '\n') < 0)
        return fail(
            code::io, QStringLiteral("cannot request %1: %2 (%3)")
                          .arg(verb, pipe.errorString(), m_options.power));
    return {};
}

void Daemon::stop()
{
    if (m_stopping)
        return;
    m_stopping = true;
    if (m_finishing)
        return; // the next program has the rest of the work
    m_state.end();
    m_face->stopping();
    m_manager->stopping();
    stopUnits();
    goOnStopping();
}

/// Stop jobs for all at once: they are ordered among each other as their units are.
void Daemon::stopUnits()
{
    const QList<const Unit *> units = m_manager->units();
    QStringList running;
    for (const Unit *unit : units) {
        if (isRunning(*unit))
            running.append(unit->id);
    }
    for (const QString &name : std::as_const(running)) {
        JobRequest request;
        request.type = JobType::Stop;
        request.unit = name;
        request.mode = JobMode::ReplaceIrreversibly;
        const auto job = m_manager->enqueue(request);
        if (!job && m_manager->unit(name))
            qCWarning(lcUnits).noquote() << "cannot stop" << name << ':' << job.error().text();
    }
}

bool Daemon::isBusy() const
{
    const QList<const Unit *> units = m_manager->units();
    return !m_manager->jobs().isEmpty() ||
           std::any_of(
               units.begin(), units.end(), [](const Unit *unit) { return isRunning(*unit); });
}

void Daemon::goOnStopping()
{
    if (!m_finishing && !isBusy())
        finish();
}

void Daemon::finish()
{
    m_finishing = true;
    // What the last units said is read before the journal is closed.
    QMetaObject::invokeMethod(
        this,
        [this] {
            m_writer.finish([this] {
                m_driver->endInOrder();
                const auto requested =
                    m_lastWord.isEmpty() ? Result<void>() : tellMachine(m_lastWord);
                if (requested)
                    return Q_EMIT ended();
                // The machine stays up, so the service manager has to restart the unit engine.
                qCCritical(lcUnits).noquote() << requested.error().text();
                QCoreApplication::exit(1);
            });
        },
        Qt::QueuedConnection);
}

} // namespace qd::units
