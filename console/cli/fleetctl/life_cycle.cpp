// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/fleetctl/life_cycle.h"

#include "console/cli/fleetctl/listings.h"
#include "console/cli/fleetctl/unit_source.h"

#include <chrono>
#include <thread>

namespace qd::fleetctl {

namespace {

constexpr std::chrono::milliseconds kPause{500};

const QString kInactive = QStringLiteral("inactive");
const QString kLoaded = QStringLiteral("loaded");
const QString kLaunched = QStringLiteral("launched");

int complain(const Job &job, const char *what, const Error &error)
{
    job.streams.err(QStringLiteral("Error %1: %2").arg(QLatin1String(what), error.text()));
    return 1;
}

/// "Unit hello.service launched on 0acdd9bf.../10.0.2.15"
Result<QString> reached(Registry &registry, const StoredUnit &unit)
{
    QString out = QStringLiteral("Unit %1 %2").arg(unit.name, unit.current);
    if (unit.current == kInactive || unit.machineId.isEmpty())
        return out;
    const auto machines = registry.machines();
    if (!machines)
        return fail(machines.error());
    return out + QStringLiteral(" on ") + legendOf(*machines, unit.machineId, false);
}

/// Why the unit will not come to the state that was wished for it; nothing: it may yet. `isSeen`:
/// the wish has been seen, so what is missing of it now another one has taken away.
QString whyInVain(
    const std::optional<StoredUnit> &unit, const QString &name, const QString &state, bool &isSeen)
{
    const bool isWished = unit && unit->desired == state;
    isSeen = isSeen || isWished;
    if (isWished || !isSeen)
        return {};
    return unit ? QStringLiteral("another client changed the desired state of unit %1 to %2")
                      .arg(name, unit->desired)
                : QStringLiteral("unit %1 was destroyed by another client").arg(name);
}

/// Says of each unit when it is in the state; looks twice a second, as often as --block-attempts
/// says.
int awaitState(Job &job, QStringList names, const QString &state)
{
    const int attempts = job.flags.text(QStringLiteral("block-attempts")).toInt();
    QMap<QString, bool> seen;
    for (int attempt = 1; !names.isEmpty(); ++attempt) {
        for (const QString &name : QStringList(names)) {
            const auto unit = job.registry.unit(name);
            if (!unit)
                return complain(job, "waiting for units", unit.error());
            if (const QString why = whyInVain(*unit, name, state, seen[name]); !why.isEmpty())
                return complain(job, "waiting for units", {code::conflict, why, {}, nullptr});
            if (!*unit || (*unit)->current != state)
                continue;
            const auto sentence = reached(job.registry, **unit);
            if (!sentence)
                return complain(job, "waiting for units", sentence.error());
            job.streams.out(*sentence);
            names.removeOne(name);
        }
        if (names.isEmpty())
            break;
        if (attempts > 0 && attempt >= attempts) {
            for (const QString &name : std::as_const(names))
                job.streams.err(
                    QStringLiteral(
                        "Error waiting for units: timed out waiting for unit %1 to report "
                        "state %2")
                        .arg(name, state));
            return 1;
        }
        std::this_thread::sleep_for(kPause);
    }
    return 0;
}

/// What all of these have in common: the wish, then the wait.
int wish(Job &job, const QList<StoredUnit> &units, const QString &state, const QString &verb)
{
    QStringList awaited;
    for (const StoredUnit &unit : units) {
        if (const auto done = job.registry.desire(unit.name, state); !done)
            return complain(job, "setting target state of units", done.error());
        if (unit.isGlobal())
            job.streams.out(QStringLiteral("Triggered global unit %1 %2").arg(unit.name, verb));
        else
            awaited.append(unit.name);
    }
    if (!job.flags.isOn(QStringLiteral("no-block")))
        return awaitState(job, awaited, state);
    for (const QString &name : std::as_const(awaited))
        job.streams.out(QStringLiteral("Triggered unit %1 %2").arg(name, verb));
    return 0;
}

void sayNoneFound(const Job &job)
{
    job.streams.err(QStringLiteral("Units not found in registry"));
}

/// The units that the words name; those that there are not are passed over, while there is one.
Result<QList<StoredUnit>> find(Job &job)
{
    QList<StoredUnit> out;
    for (const QString &word : std::as_const(job.words)) {
        const auto unit = job.registry.unit(unitNameOf(word));
        if (!unit)
            return fail(unit.error());
        if (*unit)
            out.append(**unit);
    }
    if (out.isEmpty())
        sayNoneFound(job);
    return out;
}

bool create(Job &job, GivesWay givesWay)
{
    const auto made = createMissing(job.registry, job.words, givesWay, job.streams.err);
    if (!made)
        complain(job, "creating units", made.error());
    return made.has_value();
}

bool isToReplace(const Job &job)
{
    return job.flags.isOn(QStringLiteral("replace"));
}

/// To hand over an edited file again is to mean it; what is launched keeps its text nevertheless,
/// unless it is to be replaced: then it is restarted with the new one.
int submit(Job &job)
{
    return create(job, isToReplace(job) ? GivesWay::All : GivesWay::NotLaunched) ? 0 : 1;
}

/// load and start. What is there already is left as it is, without a word.
int bring(Job &job, const QString &state, const QString &verb)
{
    if (!create(job, isToReplace(job) ? GivesWay::Anew : GivesWay::None))
        return 1;
    auto units = find(job);
    if (!units)
        return complain(job, "retrieving units", units.error());
    units->removeIf([&state](const StoredUnit &unit) { return unit.desired == state; });
    return wish(job, *units, state, verb);
}

int stop(Job &job)
{
    auto units = find(job);
    if (!units)
        return complain(job, "retrieving units", units.error());
    for (const StoredUnit &unit : std::as_const(*units)) {
        if (unit.isGlobal() || unit.current != kInactive)
            continue;
        job.streams.err(
            QStringLiteral("Unable to stop unit %1 in state %2").arg(unit.name, unit.current));
        return 1;
    }
    units->removeIf([](const StoredUnit &unit) {
        return !unit.isGlobal() && unit.desired == kLoaded && unit.current == kLoaded;
    });
    return wish(job, *units, kLoaded, QStringLiteral("stop"));
}

int unload(Job &job)
{
    auto units = find(job);
    if (!units)
        return complain(job, "retrieving units", units.error());
    units->removeIf([](const StoredUnit &unit) {
        return !unit.isGlobal() && unit.desired == kInactive && unit.current == kInactive;
    });
    return wish(job, *units, kInactive, QStringLiteral("unload"));
}

/// All copies of a global unit have ended; else a machine might not notice that it was to stop.
int awaitRest(Job &job, const QString &name)
{
    const int attempts = job.flags.text(QStringLiteral("block-attempts")).toInt();
    for (int attempt = 1;; ++attempt) {
        const auto states = job.registry.states(name);
        if (!states)
            return complain(job, "waiting for units", states.error());
        if (std::none_of(states->begin(), states->end(), [](const UnitState &state) {
                return state.active == QLatin1String("active") ||
                       state.active.endsWith(QLatin1String("ing")); // activating, deactivating
            }))
            return 0;
        if (attempts > 0 && attempt >= attempts)
            return complain(
                job, "waiting for units",
                {code::deadline, QStringLiteral("unit %1 has not stopped").arg(name), {}, nullptr});
        std::this_thread::sleep_for(kPause);
    }
}

/// One after the other, so that never all are away. Who is loaded only is started.
int restart(Job &job)
{
    const auto units = find(job);
    if (!units)
        return complain(job, "retrieving units", units.error());
    for (const StoredUnit &unit : *units) {
        if (!unit.isGlobal() && unit.current == kInactive) {
            job.streams.err(
                QStringLiteral("Unable to restart unit %1 in state %2").arg(unit.name, kInactive));
            return 1;
        }
        int status = 0;
        if (unit.isGlobal() || unit.current == kLaunched)
            status = wish(job, {unit}, kLoaded, QStringLiteral("stop"));
        if (status == 0 && unit.isGlobal())
            status = awaitRest(job, unit.name);
        if (status == 0)
            status = wish(job, {unit}, kLaunched, QStringLiteral("start"));
        if (status != 0)
            return status;
    }
    return 0;
}

int destroy(Job &job)
{
    bool isAnyThere = false;
    for (const QString &word : std::as_const(job.words)) {
        const QString name = unitNameOf(word);
        const auto done = job.registry.destroy(name);
        if (!done)
            return complain(job, "destroying units", done.error());
        isAnyThere = isAnyThere || *done;
        if (*done)
            job.streams.out(QStringLiteral("Destroyed %1").arg(name));
    }
    if (!isAnyThere)
        sayNoneFound(job);
    return 0;
}

int cat(Job &job)
{
    if (job.words.size() != 1) {
        job.streams.err(QStringLiteral("One unit file must be provided"));
        return 1;
    }
    const QString name = unitNameOf(job.words.first());
    const auto unit = job.registry.unit(name);
    if (!unit)
        return complain(job, "retrieving unit", unit.error());
    if (!*unit) {
        job.streams.err(QStringLiteral("Unit %1 not found").arg(name));
        return 1;
    }
    QString text = QString::fromUtf8(unitfile::serialize((*unit)->file));
    text.chop(1);
    job.streams.out(text);
    return 0;
}

const Flag &noBlock()
{
    static const Flag flag{
        QStringLiteral("no-block"),
        QStringLiteral("do not wait for the units to reach the desired state"),
        {},
        true};
    return flag;
}

const Flag &blockAttempts()
{
    static const Flag flag{
        QStringLiteral("block-attempts"),
        QStringLiteral(
            "check the state up to N times, twice a second, before giving up (0: no limit)"),
        QStringLiteral("0")};
    return flag;
}

/// Nothing to do is no failure.
Command step(const char *name, const char *summary, int (*run)(Job &), const QList<Flag> &flags)
{
    const auto ifAny = [run](Job &job) {
        if (!job.words.isEmpty())
            return run(job);
        job.streams.err(QStringLiteral("No units given"));
        return 0;
    };
    return {QLatin1String(name), QStringLiteral("UNIT..."), QLatin1String(summary), flags, ifAny};
}

} // namespace

QList<Command> lifeCycleCommands()
{
    const QList<Flag> replaces{
        {QStringLiteral("replace"),
         QStringLiteral("replace the unit in the cluster with the local file"),
         {},
         true}};
    const QList<Flag> waits{noBlock(), blockAttempts()};
    return {
        step(
            "submit", "Upload one or more units to the cluster without starting them.", submit,
            replaces),
        step(
            "load", "Schedule one or more units in the cluster without starting them.",
            [](Job &job) { return bring(job, kLoaded, QStringLiteral("load")); }, replaces + waits),
        step(
            "start", "Start one or more units on machines chosen by the scheduler.",
            [](Job &job) { return bring(job, kLaunched, QStringLiteral("start")); },
            replaces + waits),
        step("stop", "Stop one or more units but keep them on their machines.", stop, waits),
        step("restart", "Restart one or more units, one at a time.", restart, {blockAttempts()}),
        step("unload", "Unschedule one or more units in the cluster.", unload, waits),
        step(
            "destroy", "Destroy one or more units in the cluster, stopping them if necessary.",
            destroy, waits)};
}

Command catCommand()
{
    return {
        QStringLiteral("cat"),
        QStringLiteral("UNIT"),
        QStringLiteral("Output the contents of a submitted unit."),
        {},
        cat};
}

} // namespace qd::fleetctl
