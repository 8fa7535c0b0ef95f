// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/engine/saved_state.h"

#include "agent/units/engine/state_fields.h"

namespace qd::units {

namespace {

const QString kOwn = QStringLiteral("own");
const QString kUnits = QStringLiteral("units");
const QString kJobs = QStringLiteral("jobs");
const QString kEnds = QStringLiteral("ends");
const QString kTimer = QStringLiteral("timer");
const QString kUnit = QStringLiteral("unit");
constexpr std::array<const char *, kExecKinds> kSteps{
    "condition", "startPre", "start", "startPost", "reload", "stop", "stopPost"};

} // namespace

namespace saved {

template <class Fields>
void fields(Fields &f, Moment &moment)
{
    f("wall", moment.realtimeUs);
    f("up", moment.monotonicUs);
}

template <class Fields>
void fields(Fields &f, ExecRun &run)
{
    f("start", run.start);
    f("stop", run.stop);
    f("pid", run.pid);
    f("code", run.code);
    f("status", run.status);
}

template <class Fields>
void fields(Fields &f, unitfile::Command &command)
{
    f("path", command.path);
    f("argv", command.argv);
    f("ignoreFailure", command.ignoreFailure);
    f("ownArgv0", command.ownArgv0);
    f("noVariables", command.noVariables);
    f("fullyPrivileged", command.fullyPrivileged);
    f("noSetuid", command.noSetuid);
    f("ambient", command.ambient);
}

template <class Fields>
void fields(Fields &f, ExecCommand &command)
{
    f("command", command.command);
    f("run", command.run);
}

template <class Fields>
void fields(Fields &f, RateLimit &limit)
{
    qint64 sinceMs = limit.beginMs + 1; // none has begun: nothing to keep
    f("since", sinceMs);
    limit.beginMs = sinceMs - 1;
    f("count", limit.count);
    f("hit", limit.hit);
}

template <class Fields>
void fields(Fields &f, ServiceRuntime &run)
{
    f("state", run.state);
    f("result", run.result);
    f("reloadResult", run.reloadResult);
    f("mainPid", run.mainPid);
    f("controlPid", run.controlPid);
    f("mainKnown", run.mainKnown);
    f("main", run.main);
    f("restarts", run.restarts);
    f("statusText", run.statusText);
    f("statusErrno", run.statusErrno);
    f("watchdog", run.watchdogUs);
    f("mainIndex", run.mainIndex);
    f("mainCommand", run.mainCommand);
    f("controlKind", run.controlKind);
    f("controlIndex", run.controlIndex);
    f("controlCommand", run.controlCommand);
    f("deadlineMs", run.deadlineMs);
    f("awaitsPidFile", run.awaitsPidFile);
    f("forbidRestart", run.forbidRestart);
    f("flushRestarts", run.flushRestarts);
}

template <class Fields>
void fields(Fields &f, CommandRun &run)
{
    f("step", run.step);
    f("index", run.index);
    f("pid", run.pid);
    f("command", run.command);
}

template <class Fields>
void fields(Fields &f, Connection &connection)
{
    f("id", connection.id);
    f("instance", connection.instance);
    f("peer", connection.peer);
    f("source", connection.source);
    f("remotePort", connection.remotePort);
}

template <class Fields>
void fields(Fields &f, SocketRuntime &run)
{
    f("state", run.state);
    f("limit", run.limit);
    f("accepted", run.accepted);
    f("refused", run.refused);
    f("connections", run.connections);
}

template <class Fields>
void fields(Fields &f, MountPoint &point)
{
    f("what", point.what);
    f("where", point.where);
    f("type", point.type);
    f("options", point.options);
}

template <class Fields>
void fields(Fields &f, MountRuntime &run)
{
    f("state", run.state);
    f("point", run.point);
    f("reloadResult", run.reloadResult);
    f("retries", run.retries);
}

template <class Fields>
void fields(Fields &f, SwapArea &area)
{
    f("what", area.what);
    f("priority", area.priority);
}

template <class Fields>
void fields(Fields &f, SwapRuntime &run)
{
    f("state", run.state);
    f("area", run.area);
}

template <class Fields>
void fields(Fields &f, AutomountRuntime &run)
{
    f("state", run.state);
    f("comers", run.comers);
    f("expirations", run.expirations);
}

template <class Fields>
void fields(Fields &f, SnapshotRuntime &run)
{
    f("units", run.units);
    f("cleanup", run.cleanup);
}

template <class Fields>
void fields(Fields &f, PathLine &line)
{
    f("kind", line.kind);
    f("path", line.path);
    f("existed", line.existed);
}

template <class Fields>
void fields(Fields &f, TimerValue &value)
{
    f("base", value.base);
    f("us", value.us);
    f("nextUs", value.nextUs);
    f("spent", value.spent);
}

template <class Fields>
void fields(Fields &f, TimerRuntime &run)
{
    f("state", run.state);
    f("lastTrigger", run.lastTrigger);
    f("nextMonotonicUs", run.nextMonotonicUs);
    f("nextRealtimeUs", run.nextRealtimeUs);
}

/// What a unit of its type has and others have not.
template <class Fields>
void fieldsOfType(Fields &f, Unit &unit)
{
    switch (unit.type) {
    case UnitType::Service:
        f("run", unit.run);
        f("connection", unit.connection);
        for (size_t kind = 0; kind < kSteps.size(); ++kind)
            f(kSteps[kind], unit.service.commands[kind]);
        return;
    case UnitType::Socket:
        f("listening", unit.listening);
        return;
    case UnitType::Mount:
        f("mounting", unit.mounting);
        return;
    case UnitType::Swap:
        f("swapping", unit.swapping);
        return;
    case UnitType::Automount:
        f("automounting", unit.automounting);
        return;
    case UnitType::Scope:
        f("scoped", unit.scoped.state);
        return;
    case UnitType::Snapshot:
        f("snapshot", unit.snapshot);
        f("references", unit.references); // the maker's, until RemoveSnapshot
        return;
    case UnitType::Path:
        f("watching", unit.watching.state);
        f("limit", unit.watching.limit);
        f("lines", unit.path.lines);
        return;
    case UnitType::Timer:
        f("timing", unit.timing);
        f("values", unit.timer.values);
        return;
    default:
        return;
    }
}

template <class Fields>
void fields(Fields &f, Unit &unit)
{
    f("transient", unit.transient);
    f("active", unit.active);
    f("sub", unit.sub);
    f("result", unit.result);
    f("stateChange", unit.stateChange);
    f("inactiveExit", unit.inactiveExit);
    f("activeEnter", unit.activeEnter);
    f("activeExit", unit.activeExit);
    f("inactiveEnter", unit.inactiveEnter);
    f("conditionTime", unit.conditionTime);
    f("assertTime", unit.assertTime);
    f("conditionResult", unit.conditionResult);
    f("assertResult", unit.assertResult);
    f("invocationId", unit.invocationId);
    f("setupInvocationId", unit.setupInvocationId);
    f("setupWarnings", unit.setupWarnings);
    f("skippedProtections", unit.skippedProtections);
    f("controlGroup", unit.controlGroup);
    f("spawns", unit.spawns);
    f("startLimit", unit.startLimit);
    f("triggerLimit", unit.triggerLimit);
    f("stopLimit", unit.stopLimit);
    f("monitorEnvironment", unit.monitorEnvironment);
    f("lastCpuNs", unit.lastCpuNs);
    f("frozen", unit.frozen);
    if (runsCommands(unit.type)) {
        f("commands", unit.commands);
        f("command", unit.command);
    }
    fieldsOfType(f, unit);
}

template <class Fields>
void fields(Fields &f, Job &job)
{
    f("type", job.type);
    f("state", job.state);
    f("ignoreOrder", job.ignoreOrder);
    f("irreversible", job.irreversible);
    f("sinceMs", job.sinceMs);
    f("runSinceMs", job.runSinceMs);
}

template <class Fields>
void fields(Fields &f, OwnState &own)
{
    f("environment", own.environment);
    f("asked", own.asked);
    f("logLevel", own.logLevel);
    f("snapshots", own.snapshots);
    f("lastJob", own.lastJob);
    f("failedJobs", own.failedJobs);
    f("began", own.began);
    f("finished", own.finished);
}

template <class Fields>
void fields(Fields &f, ProcessEnd &end)
{
    f("code", end.code);
    f("status", end.status);
}

QCborMap ofUnit(const Unit &unit, std::optional<qint64> timerAtMs)
{
    QCborMap out = toMap(unit);
    if (timerAtMs)
        out.insert(kTimer, *timerAtMs);
    return out;
}

QCborMap ofJob(const Job &job)
{
    QCborMap out = toMap(job);
    out.insert(kUnit, job.unit->id);
    return out;
}

QCborMap ofOwn(const OwnState &own)
{
    return toMap(own);
}

QCborMap changes(const QCborMap &own, const QCborMap &units, const QCborMap &jobs)
{
    QCborMap out;
    for (const auto &[name, part] : {std::pair(kOwn, own), {kUnits, units}, {kJobs, jobs}}) {
        if (!part.isEmpty())
            out.insert(name, part);
    }
    return out;
}

QCborMap ofEnd(qint32 pid, const ProcessEnd &end)
{
    return QCborMap{{kEnds, QCborMap{{pid, toMap(end)}}}};
}

} // namespace saved

void SavedState::add(const QCborMap &changes)
{
    if (const QCborMap own = changes.value(kOwn).toMap(); !own.isEmpty())
        m_own = own;
    const QCborMap ends = changes.value(kEnds).toMap();
    for (auto it = ends.constBegin(); it != ends.constEnd(); ++it)
        saved::fromMap(it.value().toMap(), m_ends[qint32(it.key().toInteger())]);
    const QCborMap units = changes.value(kUnits).toMap();
    for (auto it = units.constBegin(); it != units.constEnd(); ++it) {
        const QString name = it.key().toString();
        if (it.value().isNull()) {
            m_units.remove(name);
            continue;
        }
        const QCborMap unit = it.value().toMap();
        m_units[name] = unit;
        // A number that is in use after its process's end means another one.
        const QCborMap run = unit.value(QStringLiteral("run")).toMap();
        m_ends.remove(qint32(run.value(QStringLiteral("mainPid")).toInteger()));
        m_ends.remove(qint32(run.value(QStringLiteral("controlPid")).toInteger()));
        const QCborMap command = unit.value(QStringLiteral("command")).toMap();
        m_ends.remove(qint32(command.value(QStringLiteral("pid")).toInteger()));
    }
    const QCborMap jobs = changes.value(kJobs).toMap();
    for (auto it = jobs.constBegin(); it != jobs.constEnd(); ++it) {
        const auto id = JobId(it.key().toInteger());
        if (it.value().isNull())
            m_jobs.remove(id);
        else
            m_jobs[id] = it.value().toMap();
    }
}

OwnState SavedState::own() const
{
    OwnState out;
    saved::fromMap(m_own, out);
    return out;
}

bool SavedState::recall(Unit &unit) const
{
    const auto found = m_units.constFind(unit.id);
    if (found == m_units.cend())
        return false;
    saved::fromMap(*found, unit);
    return true;
}

std::optional<qint64> SavedState::timerOf(const QString &unit) const
{
    const QCborValue at = m_units.value(unit).value(kTimer);
    return at.isInteger() ? std::optional(at.toInteger()) : std::nullopt;
}

QList<std::pair<Job, QString>> SavedState::jobs() const
{
    QList<std::pair<Job, QString>> out;
    for (auto it = m_jobs.cbegin(); it != m_jobs.cend(); ++it) {
        Job job;
        saved::fromMap(*it, job);
        job.id = it.key();
        out.append({job, it->value(kUnit).toString()});
    }
    return out;
}

} // namespace qd::units
