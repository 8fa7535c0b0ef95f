// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/update_output.h"
#include "shared/protocol/api/methods/releases.h"

namespace qd::cli {
namespace {

const Argument kGroupArgument{"GROUP", "an update group, such as stable"};

void printRollout(Invocation &run, const UpdateGroup &group)
{
    run.out().line(rolloutText(group));
}

QString policyText(const RolloutPolicy &policy)
{
    QStringList parts{QStringLiteral("canary %1").arg(policy.canary)};
    if (policy.maxParallel > 0)
        parts.append(QStringLiteral("%1 at once").arg(policy.maxParallel));
    if (policy.maxPerPeriod > 0)
        parts.append(
            QStringLiteral("%1 per %2 s").arg(policy.maxPerPeriod).arg(policy.periodSeconds));
    if (policy.officeHours)
        parts.append("office hours in " + (policy.timeZone.isEmpty() ? "UTC" : policy.timeZone));
    if (policy.maxFailures > 0)
        parts.append(QStringLiteral("max failures %1").arg(policy.maxFailures));
    parts.append(QStringLiteral("timeout %1 s").arg(policy.timeoutSeconds));
    return parts.join(", ");
}

void printGroups(Invocation &run, const api::Listing<UpdateGroup> &groups)
{
    Table table(
        {"GROUP", "CHANNEL", "TARGET", "STATE", "UPDATED", "IN FLIGHT", "FAILED", "POLICY"});
    for (const UpdateGroup &group : groups.items)
        table.add(
            {group.name, group.channel,
             QString(group.targetVersion + (group.pinnedVersion.isEmpty() ? "" : " (pinned)")),
             rolloutStateCell(group),
             numberCell(QStringLiteral("%1/%2").arg(group.updated).arg(group.instances)),
             qint64(group.inFlight), qint64(group.failed), policyText(group.policy)});
    table.print(run.out());
}

void setPolicy(Invocation &run)
{
    api::GroupChange change;
    change.name = run.values().text("GROUP");
    change.channel = optionalText(run, "channel");
    change.timeZone = optionalText(run, "time-zone");
    if (run.values().has("office-hours"))
        change.officeHours = run.values().text("office-hours") == "on";
    const std::pair<QString, std::optional<int> *> numbers[] = {
        {"canary", &change.canary},
        {"max-parallel", &change.maxParallel},
        {"max-per-period", &change.maxPerPeriod},
        {"period", &change.periodSeconds},
        {"max-failures", &change.maxFailures},
        {"timeout", &change.timeoutSeconds}};
    for (const auto &[name, field] : numbers) {
        if (run.values().number(name, 0) > std::numeric_limits<int>::max())
            return run.wrongUsage(QStringLiteral("The value of --%1 is too large.").arg(name));
        if (run.values().has(name))
            *field = int(run.values().number(name, 0));
    }
    if (api::toMap(change).size() == 1)
        return run.wrongUsage(
            "Give at least one option. `qdctl update groups` shows the policies.");
    callAndPrint(run, api::kGroupSet, change, [](Invocation &same, const UpdateGroup &group) {
        printGroups(same, {0, {group}});
    });
}

Applet updatePolicyApplet()
{
    Applet applet = makeApplet(
        "update policy", "Create an update group, or change its channel or rollout policy.",
        {kGroupArgument}, "stable --canary 2 --max-per-period 20 --period 3600", setPolicy);
    applet.options = {
        singleOption("channel", "NAME", "the channel that the group follows"),
        numberOption("canary", "N", "nodes that must succeed before any other starts"),
        numberOption("max-parallel", "N", "updates in flight at once; 0: the maximum, 500"),
        numberOption("max-per-period", "N", "updates that start in any period; 0: no limit"),
        numberOption("period", "SECONDS", "the length of that period"),
        {"office-hours",
         "on|off",
         "start updates only Monday to Friday, 09:00 to 17:00",
         {},
         {"on", "off"}},
        {"time-zone", "ZONE", "time zone of the office hours, such as Europe/Berlin; empty: UTC"},
        numberOption("max-failures", "N", "halt at this many failures; 0: only for a canary"),
        numberOption("timeout", "SECONDS", "a node without progress for this long has failed")};
    return applet;
}

Applet updatePinApplet()
{
    Applet applet = makeApplet(
        "update pin", "Keep a group on one version, whatever its channel offers.",
        {kGroupArgument, {"VERSION", "a published version"}}, "stable 1.0.0 --downgrade",
        [](Invocation &run) {
            const Values &values = run.values();
            const api::GroupPin pin{
                values.text("GROUP"), values.text("VERSION"), values.has("downgrade")};
            callAndPrint(run, api::kGroupPin, pin, printRollout);
        });
    applet.options = {{"downgrade", {}, "also move nodes that run a higher version"}};
    return applet;
}

void printInstances(Invocation &run, const api::Listing<UpdateInstance> &instances)
{
    Table table({"MACHINE", "NAME", "GROUP", "BOARD", "VERSION", "STATUS", "LAST SEEN", "MESSAGE"});
    for (const UpdateInstance &instance : instances.items)
        table.add(
            {shortId(instance.machineId), instance.name, instance.group, instance.board,
             instance.version, instance.status, ageText(instance.lastSeen), instance.message});
    table.print(run.out());
}

void printVersionHistory(Invocation &run, const api::Listing<VersionSample> &history)
{
    Table table({"TIME", "MACHINES PER VERSION"});
    for (const VersionSample &sample : history.items) {
        QStringList counts;
        for (const VersionCount &count : sample.counts)
            counts.append(count.version + ": " + QString::number(count.count));
        table.add({sample.time.toLocalTime().toString("yyyy-MM-dd HH:mm:ss"), counts.join(", ")});
    }
    table.print(run.out());
}

Applet groupVerbApplet(const QString &name, const api::Method<api::Name, UpdateGroup> &method)
{
    return makeApplet(name, method.help, {kGroupArgument}, "stable", [&method](Invocation &run) {
        callAndPrint(run, method, {run.values().text("GROUP")}, printRollout);
    });
}

} // namespace

QD_COMMAND(680)
QList<Applet> rolloutApplets()
{
    return {
        groupVerbApplet("update pause", api::kGroupPause),
        groupVerbApplet("update resume", api::kGroupResume),
        groupVerbApplet("update cancel-rollout", api::kGroupCancel),
        updatePinApplet(),
        makeApplet(
            "update unpin", "Let a group follow its channel again.", {kGroupArgument}, "stable",
            [](Invocation &run) {
                callAndPrint(
                    run, api::kGroupPin, {run.values().text("GROUP"), {}, false}, printRollout);
            }),
        makeApplet(
            "update groups", "List the update groups with their rollouts and policies.", {}, {},
            [](Invocation &run) { callAndPrint(run, api::kGroupList, {}, printGroups); }),
        updatePolicyApplet(),
        makeApplet(
            "update remove-group", api::kGroupRemove.help, {kGroupArgument}, "workers",
            [](Invocation &run) {
                const api::Name name{run.values().text("GROUP")};
                callAndPrint(
                    run, api::kGroupRemove, name, printText("Group " + name.name + " removed"));
            }),
        makeApplet(
            "update instances", api::kUpdateInstanceList.help, {}, {},
            [](Invocation &run) {
                callAndPrint(run, api::kUpdateInstanceList, {}, printInstances);
            }),
        makeApplet(
            "update history", "Show the number of machines on each version over time.", {}, {},
            [](Invocation &run) {
                callAndPrint(run, api::kUpdateHistory, {}, printVersionHistory);
            })};
}

} // namespace qd::cli
