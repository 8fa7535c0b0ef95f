// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/named_node.h"
#include "console/cli/core/node_unit_text.h"
#include "console/cli/core/table.h"
#include "console/cli/core/unit_progress.h"
#include "console/cli/core/use_text.h"

#include <QRegularExpression>
#include <algorithm>

namespace qd::cli {
namespace {

using session::NodeUnitsApi;

const QString kUnit = QStringLiteral("UNIT");
const QString kPattern = QStringLiteral("PATTERN");

template <class T>
void printJson(Invocation &run, const QList<T> &items)
{
    run.out().json({{QStringLiteral("items"), jsonArrayOf(items)}});
}

bool fitsOne(const QString &unit, const QStringList &patterns)
{
    return std::any_of(patterns.begin(), patterns.end(), [&unit](const QString &pattern) {
        const bool isPattern = pattern.contains(QRegularExpression(QStringLiteral("[*?\\[]")));
        return isPattern ? QRegularExpression::fromWildcard(pattern).match(unit).hasMatch()
                         : unit == unitName(pattern);
    });
}

/// As systemctl: what rests is shown with --all only, unless something is the matter with it.
bool isListed(const NodeUnit &unit, const Values &values)
{
    const QStringList patterns = values.all(kPattern);
    if (!patterns.isEmpty() && !fitsOne(unit.name, patterns))
        return false;
    const QStringList types =
        values.all(QStringLiteral("type")).join(u',').split(u',', Qt::SkipEmptyParts);
    if (!types.isEmpty() && !types.contains(unit.name.section(u'.', -1)))
        return false;
    QStringList states =
        values.all(QStringLiteral("state")).join(u',').split(u',', Qt::SkipEmptyParts);
    if (values.has(QStringLiteral("failed")))
        states.append(QStringLiteral("failed"));
    if (!states.isEmpty())
        return states.contains(unit.activeState) || states.contains(unit.subState) ||
               states.contains(unit.loadState);
    return values.has(QStringLiteral("all")) || !unit.job.isEmpty() ||
           unit.activeState != QLatin1String("inactive");
}

void listUnits(Invocation &run)
{
    withEngine(run, [&run](const NodeUnitsApi &engine) {
        run.then(engine.units(), [&run](QList<NodeUnit> units) {
            units.removeIf([&run](const NodeUnit &unit) { return !isListed(unit, run.values()); });
            std::sort(units.begin(), units.end(), [](const NodeUnit &a, const NodeUnit &b) {
                return a.name < b.name;
            });
            if (run.json()) {
                printJson(run, units);
                return run.finish();
            }
            Table table({"UNIT", "LOAD", "ACTIVE", "SUB", "FILE", "JOB", "DESCRIPTION"});
            for (const NodeUnit &unit : std::as_const(units))
                table.add(
                    {unit.name,
                     unit.loadState,
                     {unit.activeState, activeTone(unit.activeState)},
                     unit.subState,
                     unit.fileState,
                     unit.job,
                     unit.description});
            table.print(run.out());
            run.finish();
        });
    });
}

/// The loaded units of a type, in an order, as a table.
void listType(
    Invocation &run, const char *suffix, bool (*before)(const NodeUnit &, const NodeUnit &),
    const QStringList &headings, QList<Cell> (*cells)(const NodeUnit &))
{
    withEngine(run, [&run, suffix, before, headings, cells](const NodeUnitsApi &engine) {
        run.then(engine.units(), [&run, suffix, before, headings, cells](QList<NodeUnit> units) {
            units.removeIf([suffix](const NodeUnit &unit) {
                return !unit.name.endsWith(QLatin1String(suffix)) || unit.loadState.isEmpty();
            });
            std::sort(units.begin(), units.end(), before);
            if (run.json()) {
                printJson(run, units);
                return run.finish();
            }
            Table table(headings);
            for (const NodeUnit &unit : std::as_const(units))
                table.add(cells(unit));
            table.print(run.out());
            run.finish();
        });
    });
}

bool isDueBefore(const NodeUnit &a, const NodeUnit &b)
{
    const bool first = a.nextElapse.isValid();
    if (first != b.nextElapse.isValid())
        return first; // those that nothing is planned for stand last
    return std::pair(a.nextElapse, a.name) < std::pair(b.nextElapse, b.name);
}

void listTimers(Invocation &run)
{
    listType(
        run, ".timer", isDueBefore, {"NEXT", "LAST", "UNIT", "ACTIVATES"},
        [](const NodeUnit &unit) -> QList<Cell> {
            return {
                momentText(unit.nextElapse), momentText(unit.lastTrigger), unit.name,
                unit.triggers.join(u' ')};
        });
}

void listSockets(Invocation &run)
{
    listType(
        run, ".socket", [](const NodeUnit &a, const NodeUnit &b) { return a.name < b.name; },
        {"UNIT", "ACTIVE", "ACTIVATES", "OPEN", "ACCEPTED", "LISTENS"},
        [](const NodeUnit &unit) -> QList<Cell> {
            return {
                unit.name,
                {unit.subState.isEmpty() ? unit.activeState : unit.subState,
                 activeTone(unit.activeState)},
                unit.triggers.join(u' '),
                qint64(unit.connections),
                qint64(unit.accepted),
                unit.listens.join(QStringLiteral(", "))};
        });
}

void listMounts(Invocation &run)
{
    listType(
        run, ".mount", [](const NodeUnit &a, const NodeUnit &b) { return a.where < b.where; },
        {"WHERE", "WHAT", "TYPE", "ACTIVE", "SIZE", "USED", "USE%"},
        [](const NodeUnit &unit) -> QList<Cell> {
            const double size = unit.size > 0 ? double(unit.size) : -1;
            return {
                unit.where,
                unit.what,
                unit.fileSystem,
                {unit.activeState, activeTone(unit.activeState)},
                numberCell(bytesText(size)),
                numberCell(bytesText(size < 0 ? size : double(unit.used))),
                numberCell(size < 0 ? QString() : QString::number(100 * unit.used / unit.size))};
        });
}

void listJobs(Invocation &run)
{
    withEngine(run, [&run](const NodeUnitsApi &engine) {
        run.then(engine.jobs(), [&run](QList<NodeJob> jobs) {
            std::sort(jobs.begin(), jobs.end(), [](const NodeJob &a, const NodeJob &b) {
                return a.id.toUInt() < b.id.toUInt();
            });
            if (run.json()) {
                printJson(run, jobs);
                return run.finish();
            }
            if (jobs.isEmpty()) {
                run.out().note(QStringLiteral("No jobs are running or waiting."));
                return run.finish();
            }
            Table table({"JOB", "UNIT", "TYPE", "STATE", "WAITS FOR"});
            for (const NodeJob &job : std::as_const(jobs))
                table.add({job.id, job.unit, job.type, job.state, job.waitsFor.join(u' ')});
            table.print(run.out());
            run.finish();
        });
    });
}

QJsonObject detailsJson(const session::NodeUnitDetails &details)
{
    QJsonObject properties;
    for (auto it = details.properties.cbegin(); it != details.properties.cend(); ++it)
        properties.insert(it.key(), it.value());
    return {
        {QStringLiteral("unit"), codec::toJson(details.unit)},
        {QStringLiteral("properties"), properties},
        {QStringLiteral("processes"), jsonArrayOf(details.processes)},
        {QStringLiteral("use"), codec::toJson(details.use)},
        {QStringLiteral("lines"), jsonArrayOf(details.lines)}};
}

void status(Invocation &run)
{
    withEngine(run, [&run](const NodeUnitsApi &engine) {
        const QString unit = unitName(run.values().text(kUnit));
        run.then(engine.status(unit), [&run](const session::NodeUnitDetails &details) {
            if (run.json())
                run.out().json(detailsJson(details));
            else
                printStatus(run.out(), details);
            run.finish();
        });
    });
}

void kill(Invocation &run)
{
    withEngine(run, [&run](const NodeUnitsApi &engine) {
        const Values &values = run.values();
        const qint64 given = values.number(QStringLiteral("pid"), 0);
        const auto pid = qint32(given);
        if (values.has(QStringLiteral("pid")) &&
            (pid == 0 || pid != given)) // 0 means all processes
            return run.wrongUsage(QStringLiteral("--pid %1 is not a process ID.").arg(given));
        run.then(
            engine.kill(unitName(values.text(kUnit)), values.text(QStringLiteral("signal")), pid),
            [&run] { run.finish(); });
    });
}

/// A verb on some units, one after the other; the first that fails does not keep the others.
class Acts : public QObject {
public:
    Acts(Invocation &run, const NodeUnitsApi &engine, QString verb, QStringList units)
        : m_run(run)
        , m_engine(engine)
        , m_verb(std::move(verb))
        , m_left(std::move(units))
    {
        next();
    }

private:
    void next()
    {
        if (m_left.isEmpty())
            return m_run.finish(m_status);
        const QString unit = m_left.takeFirst();
        const bool wait = !m_run.values().has(QStringLiteral("no-block"));
        m_run.settle(
            m_engine.act(m_verb, unit, wait),
            [this, unit](const Result<session::UnitActed> &acted) {
                if (acted)
                    tell(unit, *acted);
                else
                    complain(acted.error());
                next();
            });
    }
    void tell(const QString &unit, const session::UnitActed &acted)
    {
        const bool isFine = acted.result.isEmpty() || acted.result == QLatin1String("done") ||
                            acted.result == QLatin1String("skipped");
        if (m_run.json()) {
            m_run.out().jsonLine(
                {{QStringLiteral("unit"), unit},
                 {QStringLiteral("job"), acted.job},
                 {QStringLiteral("result"), acted.result},
                 {QStringLiteral("changes"), QJsonArray::fromStringList(acted.changes)}});
        } else {
            for (const QString &change : acted.changes)
                m_run.out().line(visible(change));
            if (!acted.hasInstall)
                m_run.out().note(
                    QStringLiteral("%1 has no [Install] section: nothing to enable.").arg(unit));
        }
        if (isFine)
            return;
        m_status = exit_status::failed;
        m_run.out().error(
            QStringLiteral("Job for %1 finished with result \"%2\"").arg(unit, acted.result));
    }
    void complain(const Error &error)
    {
        m_status = std::max(m_status, statusOf(error));
        m_run.out().error(explain(error));
    }

    Invocation &m_run;
    NodeUnitsApi m_engine;
    QString m_verb;
    QStringList m_left;
    int m_status = exit_status::done;
};

Applet applet(const QString &verb, const QString &summary, void (*run)(Invocation &))
{
    Applet out;
    out.words = QStringList{"systemctl", verb};
    out.summary = summary;
    out.options = {nodeOption()};
    out.run = run;
    return out;
}

/// `type`: of a unit that is named without one.
Applet
verbApplet(const QString &verb, const QString &summary, bool makesJob, const char *type = "service")
{
    Applet out = applet(verb, summary, nullptr);
    out.arguments = {{kUnit, "unit name, e.g. ssh.service", Argument::Count::Many}};
    if (makesJob) {
        out.options.append({"no-block", {}, "do not wait for the job to finish"});
        out.exits = QStringList{"1 the request was rejected, or the job failed"};
    }
    out.examples =
        QStringList{QStringLiteral("qdctl systemctl %1 ssh.service --node node-2").arg(verb)};
    out.run = [verb, type](Invocation &run) {
        withEngine(run, [&run, verb, type](const NodeUnitsApi &engine) {
            const QStringList named = unitNames(run.values().all(kUnit), type);
            const QStringList units = named.isEmpty() ? QStringList(QString()) : named;
            run.keep(std::make_unique<Acts>(run, engine, verb, units));
        });
    };
    return out;
}

/// A verb that is about one unit, usually a target.
Applet targetApplet(const QString &verb, const QString &summary, bool makesJob)
{
    Applet out = verbApplet(verb, summary, makesJob, "target");
    out.arguments = {{kUnit, "unit name, e.g. rescue.target"}};
    out.examples =
        QStringList{QStringLiteral("qdctl systemctl %1 rescue.target --node node-2").arg(verb)};
    return out;
}

Applet killApplet()
{
    Applet out = applet("kill", "Send a signal to one or all processes of a unit.", kill);
    out.details =
        "With --pid, the signal is sent only to that process, and only if it still belongs to\n"
        "the unit. The unit engine may restart a killed unit; use `stop` to keep it stopped.";
    out.arguments = {{kUnit, "unit name, e.g. ssh.service"}};
    out.options.append(
        {"signal", "SIGNAL", "signal name or number, e.g. HUP or 9 (default: TERM)",
         QLatin1Char('s')});
    out.options.append({"pid", "PID", "signal only this process", {}, {}, true});
    out.examples = QStringList{"qdctl systemctl kill ssh.service --node node-2 --signal HUP"};
    return out;
}

QList<Applet> jobVerbs()
{
    Applet isolated = targetApplet(
        "isolate", "Start a unit on a node and stop all units it does not need.", true);
    isolated.details = "The unit must have AllowIsolate=yes, as targets and snapshots do.";
    Applet reset = verbApplet("reset-failed", "Reset the failed state of units on a node.", false);
    reset.details = "If no unit is given, all failed units are reset.";
    reset.arguments.first().count = Argument::Count::Any;
    return {
        verbApplet("start", "Start units on a node.", true),
        verbApplet("stop", "Stop units on a node.", true),
        verbApplet("restart", "Restart units on a node.", true),
        verbApplet("try-restart", "Restart units on a node if they are active.", true),
        verbApplet("reload", "Reload the configuration of units on a node.", true),
        verbApplet("reload-or-restart", "Reload units if possible, otherwise restart them.", true),
        verbApplet(
            "try-reload-or-restart", "If active, reload units if possible, otherwise restart them.",
            true),
        isolated,
        reset};
}

QList<Applet> fileVerbs()
{
    return {
        verbApplet("enable", "Enable units, so that they start at boot.", false),
        verbApplet("disable", "Disable units, so that they do not start at boot.", false),
        verbApplet("reenable", "Remove and recreate the symlinks of enabled units.", false),
        verbApplet("preset", "Enable or disable units according to the node's presets.", false),
        verbApplet("mask", "Mask units, so that they cannot be started.", false),
        verbApplet("unmask", "Unmask units, so that they can be started again.", false),
        targetApplet("set-default", "Set the target that a node boots into.", false)};
}

} // namespace

QD_COMMAND(460)
QList<Applet> systemctlApplets()
{
    Applet units = applet("list-units", "List the units in a node's unit engine.", listUnits);
    units.details =
        "Like systemctl, lists units that are active or have a job. With --all, also lists\n"
        "inactive units and unit files that have not been loaded.";
    units.arguments = {
        {kPattern, "show only matching units, e.g. ssh or 'web-*'", Argument::Count::Any}};
    units.options.append({"all", {}, "include inactive units", QLatin1Char('a')});
    units.options.append(
        {"type", "TYPE", "filter by unit type, e.g. service or service,timer", QLatin1Char('t')});
    units.options.append({"state", "STATE", "filter by load, active or sub state"});
    units.options.append({"failed", {}, "same as --state failed"});
    units.examples = QStringList{
        "qdctl systemctl list-units --node node-2",
        "qdctl systemctl list-units --node node-2 --failed --json"};
    Applet timers =
        applet("list-timers", "List a node's timers, ordered by next elapse.", listTimers);
    timers.examples = QStringList{"qdctl systemctl list-timers --node node-2"};
    Applet sockets = applet(
        "list-sockets", "List a node's sockets with their addresses, units and connection counts.",
        listSockets);
    sockets.examples = QStringList{"qdctl systemctl list-sockets --node node-2"};
    Applet mounts = applet("list-mounts", "List a node's mounts and their disk usage.", listMounts);
    mounts.details =
        "Usage is not measured for file systems that may depend on a server, such as NFS and\n"
        "FUSE.";
    mounts.examples = QStringList{"qdctl systemctl list-mounts --node node-2"};
    Applet jobs =
        applet("list-jobs", "List a node's queued jobs and what each is waiting for.", listJobs);
    jobs.examples = QStringList{"qdctl systemctl list-jobs --node node-2"};
    Applet shown =
        applet("status", "Show the state, processes and recent logs of a unit on a node.", status);
    shown.arguments = {{kUnit, "unit name, e.g. ssh.service"}};
    shown.examples = QStringList{"qdctl systemctl status ssh.service --node node-2"};
    return QList<Applet>{units, timers, sockets, mounts, jobs, shown, killApplet()} + jobVerbs() +
           fileVerbs();
}

QD_COMMAND(490)
Applet systemctlRevertApplet()
{
    return verbApplet(
        "revert", "Revert units to their vendor version, discarding all edits.", false);
}

} // namespace qd::cli
