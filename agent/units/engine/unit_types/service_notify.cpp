// SPDX-License-Identifier: GPL-3.0-or-later
// What services tell of themselves: notifications, their name on the message bus, the watchdog, the
// file with the main process.
#include "agent/units/engine/unit_types/service_machine.h"
#include "agent/units/engine/unit_types/service_rules.h"
#include "shared/formats/unitfile/time_span.h"

#include <algorithm>

namespace qd::units {

namespace {

constexpr qint64 kPidFileMs = 50; ///< how often a file that is not there yet is looked for
const QByteArray kFileName = "FDNAME=";

/// Whether LISTEN_FDNAMES can have it.
bool isFileName(const QByteArray &name)
{
    constexpr qsizetype kMostBytes = 255;
    return name.size() <= kMostBytes && std::all_of(name.begin(), name.end(), [](char c) {
               return c >= ' ' && c < '\x7f' && c != ':';
           });
}

} // namespace

/// NotifyAccess=.
bool ServiceMachine::listensTo(const Unit &unit, qint32 sender) const
{
    switch (unit.service.notifyAccess) {
    case NotifyAccess::None:
        return false;
    case NotifyAccess::Main:
        return sender == unit.run.mainPid;
    case NotifyAccess::Exec:
        return sender == unit.run.mainPid || sender == unit.run.controlPid;
    case NotifyAccess::All:
        return true;
    }
    return false;
}

void ServiceMachine::notified(Unit &unit, qint32 sender, const QByteArray &message)
{
    if (!listensTo(unit, sender)) {
        if (unit.service.notifyAccess == NotifyAccess::Main)
            say(unit, 4,
                QStringLiteral("Got notification message from PID %1, but reception only "
                               "permitted for main PID %2")
                    .arg(sender)
                    .arg(unit.run.mainPid));
        return;
    }
    const QByteArrayList lines = message.split('\n');
    for (const QByteArray &line : lines) {
        const qsizetype equals = line.indexOf('=');
        if (equals > 0)
            takeState(unit, line.left(equals), line.mid(equals + 1));
    }
    takeFiles(unit, lines);
    m_parts.core->changed(unit);
}

/// Descriptors that came along are for the service's next start; or some that came earlier are of
/// no use any more.
void ServiceMachine::takeFiles(Unit &unit, const QByteArrayList &message)
{
    const auto named = std::find_if(message.begin(), message.end(), [](const QByteArray &line) {
        return line.startsWith(kFileName);
    });
    const bool hasName = named != message.end();
    const QByteArray name = hasName ? named->mid(kFileName.size()) : QByteArray("stored");
    const bool isGood = isFileName(name);
    if (message.contains("FDSTOREREMOVE=1")) {
        if (hasName && isGood)
            return m_parts.driver->dropFiles(unit.id, QString::fromLatin1(name));
        return say(
            unit, 4,
            QStringLiteral("FDSTOREREMOVE=1 requested, but no valid file descriptor name passed, "
                           "ignoring."));
    }
    if (!message.contains("FDSTORE=1"))
        return;
    if (!isGood)
        say(unit, 4, QStringLiteral("Passed FDNAME= name is invalid, ignoring."));
    const quint32 most = unit.service.mostStoredFiles;
    const bool isWatched = !message.contains("FDPOLL=0");
    if (!m_parts.driver->storeFiles(
            unit.id, isGood ? QString::fromLatin1(name) : QStringLiteral("stored"), most,
            isWatched))
        say(unit, 4,
            QStringLiteral(
                "Cannot store more fds than FileDescriptorStoreMax=%1, closing remaining.")
                .arg(most));
}

void ServiceMachine::takeState(Unit &unit, const QByteArray &name, const QByteArray &value)
{
    const State state = unit.run.state;
    if (name == "STATUS") {
        unit.run.statusText = QString::fromUtf8(value);
    } else if (name == "ERRNO") {
        unit.run.statusErrno = std::max(value.toInt(), 0);
    } else if (name == "MAINPID") {
        const qint32 pid = value.toInt();
        if (pid > 0 && pid != unit.run.mainPid && mayHaveMain(state) &&
            m_parts.driver->processes(unit.controlGroup).contains(pid))
            adoptMain(unit, pid);
    } else if (name == "READY" && value == "1") {
        if (unit.service.type == ServiceType::Notify && state == State::Start)
            enterStartPost(unit);
        else if (state == State::Reload && unit.run.controlPid == 0)
            enterRunning(unit, Outcome::Success);
    } else if (name == "RELOADING" && value == "1" && state == State::Running) {
        arm(unit, unit.service.timeoutStartUs);
        setState(unit, State::Reload);
    } else if (name == "STOPPING" && value == "1" && state == State::Running) {
        arm(unit, unit.service.timeoutStopUs);
        setState(unit, State::StopSigterm);
    } else if (name == "EXTEND_TIMEOUT_USEC") {
        extendTimeouts(unit, value.toULongLong());
    } else if (name == "WATCHDOG" && value == "1") {
        armWatchdog(unit);
    } else if (name == "WATCHDOG" && value == "trigger" && mayHaveWatchdog(state)) {
        say(unit, 3,
            QStringLiteral("Watchdog request (last status: %1)!")
                .arg(unit.run.statusText.isEmpty() ? QStringLiteral("n/a") : unit.run.statusText));
        enterSignal(unit, State::StopWatchdog, Outcome::Watchdog);
    } else if (name == "WATCHDOG_USEC") {
        bool isNumber = false;
        const quint64 us = value.toULongLong(&isNumber);
        if (isNumber) {
            unit.run.watchdogUs = us;
            armWatchdog(unit);
        }
    }
}

/// Time-outs that run end no earlier than so long from now.
void ServiceMachine::extendTimeouts(Unit &unit, quint64 us)
{
    constexpr quint64 kMostUs = quint64(365) * 24 * 3600 * unitfile::kSecond;
    const qint64 atMs = m_parts.clock->monotonicMs() + qint64(std::min(us, kMostUs) / 1000);
    if (m_parts.driver->timerAt(unit.id) && unit.run.deadlineMs < atMs) {
        unit.run.deadlineMs = atMs;
        if (!unit.run.awaitsPidFile) // else that is what the timer looks for
            m_parts.driver->armTimer(unit.id, atMs);
    }
    const QString watchdog = kWatchdog + unit.id;
    if (m_parts.driver->timerAt(watchdog).value_or(atMs) < atMs)
        m_parts.driver->armTimer(watchdog, atMs);
}

/// One that is said after it has begun holds from then on.
void ServiceMachine::armWatchdog(Unit &unit)
{
    const quint64 us = watchdogOf(unit);
    if (us == 0 || us == unitfile::kInfinity)
        return m_parts.driver->cancelTimer(kWatchdog + unit.id);
    m_parts.driver->armTimer(
        kWatchdog + unit.id, m_parts.clock->monotonicMs() + qint64((us + 999) / 1000));
}

void ServiceMachine::watchdogFired(Unit &unit)
{
    if (!mayHaveWatchdog(unit.run.state))
        return;
    say(unit, 3,
        QStringLiteral("Watchdog timeout (limit %1)!")
            .arg(unitfile::formatTimeSpan(watchdogOf(unit), 1)));
    enterSignal(unit, State::StopWatchdog, Outcome::Watchdog);
}

void ServiceMachine::noteBusName(const QString &name, bool isOwned)
{
    if (isOwned)
        m_busNames.insert(name);
    else
        m_busNames.remove(name);
}

/// The name on the message bus is how a service of Type=dbus says that it is ready, and that it is
/// not any more.
void ServiceMachine::busNameChanged(Unit &unit, bool isOwned)
{
    if (unit.service.type != ServiceType::DBus)
        return;
    if (unit.run.state == State::Running)
        enterRunning(unit, Outcome::Success);
    else if (unit.run.state == State::Start && isOwned)
        enterStartPost(unit);
}

/// Takes the process that PIDFile= names for the main one, if it is one of the service's.
bool ServiceMachine::readPidFile(Unit &unit)
{
    if (unit.service.type != ServiceType::Forking || unit.service.pidFile.isEmpty())
        return false;
    const auto text = m_parts.source->read(unit.service.pidFile);
    const qint32 pid = text ? text->trimmed().toInt() : 0;
    if (pid <= 0 || !m_parts.driver->processes(unit.controlGroup).contains(pid))
        return false;
    if (pid != unit.run.mainPid)
        adoptMain(unit, pid);
    return true;
}

/// Waits for PIDFile=, looking again and again until the start's time is over. False when there is
/// nothing to wait for: without such a file, and while commands follow that may write it.
bool ServiceMachine::awaitPidFile(Unit &unit)
{
    const ServiceSettings &service = unit.service;
    if (service.type != ServiceType::Forking || service.pidFile.isEmpty() || unit.run.mainPid > 0)
        return false;
    if (unit.run.state == State::Start && !service.of(ExecKind::StartPost).isEmpty())
        return false;
    say(unit, 5,
        QStringLiteral("Can't open PID file %1 (yet?) after %2: No such file or directory")
            .arg(service.pidFile, toText(unit.run.state)));
    if (m_processes.groupIsEmpty(unit)) {
        enterSignal(unit, State::StopSigterm, Outcome::Protocol);
        return true;
    }
    unit.run.awaitsPidFile = true;
    armPidFile(unit);
    return true;
}

void ServiceMachine::armPidFile(Unit &unit)
{
    const qint64 next = m_parts.clock->monotonicMs() + kPidFileMs;
    m_parts.driver->armTimer(unit.id, std::min(next, unit.run.deadlineMs));
}

void ServiceMachine::adoptMain(Unit &unit, qint32 pid)
{
    if (unit.run.mainPid > 0)
        m_pids.remove(unit.run.mainPid);
    unit.run.mainPid = pid;
    unit.run.mainKnown = true;
    unit.run.mainIndex.reset();
    unit.run.mainCommand = {}; // nobody's own child any more
    if (const auto &starts = unit.service.of(ExecKind::Start); !starts.isEmpty())
        unit.run.mainCommand.ignoreFailure = starts.first().command.ignoreFailure;
    unit.run.main = {};
    unit.run.main.pid = pid;
    unit.run.main.start = m_parts.core->now();
    m_pids.insert(pid, &unit);
    m_parts.core->changed(unit);
}

} // namespace qd::units
