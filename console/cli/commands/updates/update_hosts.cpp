// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/confirm.h"
#include "console/cli/core/update_output.h"
#include "shared/async/task.h"
#include "shared/protocol/api/methods/hosts.h"

#include <QMetaEnum>

namespace qd::cli {
namespace {

constexpr std::chrono::seconds kHostPoll{1};
/// A single server reboots during its rollout.
constexpr int kMaxUnreachablePolls = 900;
const session::CallOptions kHostListCall{40'000, {}};

template <class Enum>
QString hostWord(Enum value)
{
    return QString::fromLatin1(QMetaEnum::fromType<Enum>().valueToKey(int(value))).toLower();
}

Cell hostStateCell(const HostUpdate &host)
{
    using enum HostUpdate::State;
    if (host.state == UpToDate)
        return {"up to date", Tone::Good};
    if (host.state == Security)
        return {"security fixes", Tone::Warning};
    return {hostWord(host.state), host.state == Unknown ? Tone::Warning : Tone::Plain};
}

QString hostPolicyText(const HostPolicy &policy)
{
    if (policy.scope == u"off")
        return "Policy: off. To install security fixes automatically, run "
               "qdctl update hosts policy security";
    QString text = policy.scope == u"all" ? "Policy: all updates" : "Policy: security fixes";
    text += policy.windowStart.isEmpty()
                ? ", once a day"
                : ", at " + policy.windowStart + " for " + policy.windowLength;
    if (policy.nextRun.isValid())
        text += ". Next run: " + policy.nextRun.toLocalTime().toString(u"yyyy-MM-dd HH:mm t");
    return visible(text);
}

QString hostRolloutText(const HostRollout &rollout)
{
    return visible(
        QStringLiteral("Rollout %1 (%2): %3")
            .arg(QString::number(rollout.number), rollout.scope, hostWord(rollout.state)) +
        (rollout.reason.isEmpty() ? "" : ". " + rollout.reason));
}

QString hostStepText(const HostRolloutNode &node)
{
    const bool isDone = node.step == HostRolloutNode::Step::Done;
    const QString detail = isDone ? node.packages : node.reason;
    return visible(
        node.nodeName + (node.canary ? " (canary): " : ": ") + hostWord(node.step) +
        (isDone && node.rebooted ? ", with a reboot" : "") +
        (detail.isEmpty() ? "" : ". " + detail));
}

void printHosts(Invocation &run, const QList<HostUpdate> &hosts)
{
    Table table({"NODE", "SYSTEM", "STATE", "UPDATES", "SECURITY", "LISTS", "DETAILS"});
    Table packages({"NODE", "PACKAGE", "INSTALLED", "AVAILABLE", "SECURITY"});
    for (const HostUpdate &host : hosts) {
        QStringList details{host.reason, host.note};
        if (!host.reboot.isEmpty())
            details.prepend("Needs a reboot: " + host.reboot);
        details.removeAll(QString());
        const auto count = [&host](qsizetype number) {
            return host.listsTime.isValid() ? QString::number(number) : QStringLiteral("-");
        };
        table.add(
            {host.nodeName, host.system, hostStateCell(host), count(host.packages.size()),
             count(std::ranges::count_if(host.packages, &HostPackage::security)),
             ageText(host.listsTime), details.join(". ")});
        for (const HostPackage &package : host.packages)
            packages.add(
                {host.nodeName, package.name, package.installed, package.version,
                 QString(package.security ? "yes" : "no")});
    }
    (run.values().has("packages") ? packages : table).print(run.out());
}

void showHosts(Invocation &run)
{
    run.then(run.call(api::kHostsList, {}, kHostListCall), [&run](const auto &hosts) {
        run.then(run.call(api::kHostsStatus), [&run, hosts](const api::HostsStatus &status) {
            if (run.json()) {
                QJsonObject all = api::jsonOf(api::toMap(status));
                all.insert(u"items", jsonArrayOf(hosts.items));
                return run.succeed(all, {});
            }
            printHosts(run, hosts.items);
            run.out().line({});
            run.out().line(hostPolicyText(status.policy));
            const HostRollout &rollout = status.rollout;
            if (rollout.state != HostRollout::State::None)
                run.out().line(hostRolloutText(rollout));
            for (const HostRolloutNode &node : rollout.nodes)
                run.out().line("  " + hostStepText(node));
            if (!rollout.warning.isEmpty())
                printWarnings(run.out(), {rollout.warning});
            run.finish();
        });
    });
}

/// Prints each change until the rollout ends or halts.
Task<> followHosts(Invocation &run, HostRollout rollout)
{
    QMap<QString, QString> printed;
    const auto printOnce = [&](const QString &key, const QString &line) {
        if (!run.json() && std::exchange(printed[key], line) != line)
            run.out().line(line);
    };
    for (int failures = 0; rollout.isActive() && !run.values().has("detach");) {
        co_await sleepFor(kHostPoll);
        const auto status = co_await fromFuture(run.call(api::kHostsStatus));
        failures = status ? 0 : failures + 1;
        if (failures > kMaxUnreachablePolls)
            co_return fail(status.error());
        if (!status)
            continue;
        if (status->rollout.number != rollout.number)
            co_return fail(code::conflict, "Another rollout has begun. See qdctl update hosts");
        rollout = status->rollout;
        if (rollout.state == HostRollout::State::Starting)
            printOnce({}, hostRolloutText(rollout));
        for (const HostRolloutNode &node : std::as_const(rollout.nodes)) {
            if (node.step != HostRolloutNode::Step::Pending || !node.reason.isEmpty())
                printOnce(node.node, hostStepText(node));
        }
    }

    if (run.json())
        run.out().json(codec::toJson(rollout));
    const bool isComplete = rollout.state == HostRollout::State::Done && rollout.warning.isEmpty();
    if (!isComplete && !rollout.isActive())
        co_return fail(
            code::conflict,
            hostRolloutText(rollout) +
                (rollout.warning.isEmpty() ? "" : ". Incomplete: " + rollout.warning));
    printOnce({}, hostRolloutText(rollout));
    run.finish();
    co_return {};
}

void followHostCall(Invocation &run, const QFuture<Result<HostRollout>> &call)
{
    run.then(call, [&run](const HostRollout &rollout) {
        followHosts(run, rollout).spawn(&run, [&run](const Result<void> &followed) {
            if (!followed)
                run.fail(followed.error());
        });
    });
}

/// Calls `next` unless the user declines the downtime of a single server.
void confirmHostDowntime(Invocation &run, const std::function<void()> &next)
{
    run.then(run.api().nodes(), [&run, next](const session::Listing<Node> &nodes) {
        QStringList losses;
        if (nodes.items.size() == 1)
            losses.append(
                nodes.items[0].name +
                " is the only node. Its sites are down whenever an update needs a reboot.");
        if (confirmLosses(run, losses, "Continue?"))
            next();
        else
            run.fail({code::cancelled, "Cancelled"});
    });
}

void setHostPolicy(Invocation &run)
{
    const api::SetHostPolicy request{
        run.values().text("POLICY"), optionalText(run, "window-start"),
        optionalText(run, "window-length")};
    const auto send = [&run, request] {
        callAndPrint(run, api::kHostsSetPolicy, request, [](Invocation &self, const auto &policy) {
            self.out().line(hostPolicyText(policy));
        });
    };
    if (request.scope == u"off")
        send();
    else
        confirmHostDowntime(run, send);
}

} // namespace

QD_COMMAND(691)
QList<Applet> updateHostsApplets()
{
    const Option detach{"detach", {}, "do not wait for the end"};
    const Option yes{"yes", {}, "do not ask about the downtime of a single server"};
    const QStringList exits{"1: the rollout has halted, was cancelled, or has left out a node"};

    const Applet show{
        .words = {"update", "hosts"},
        .summary = "Show the pending updates of the hosts' own packages.",
        .details =
            "It reads each node's existing package lists, and downloads nothing. To install\n"
            "updates, see its subcommands run, policy, resume and cancel.",
        .options = {{"packages", {}, "list each package"}},
        .examples = {"qdctl update hosts", "qdctl update hosts --packages"},
        .run = showHosts};
    const Applet runNow{
        .words = {"update", "hosts", "run"},
        .summary = "Update the hosts' packages now, one node at a time.",
        .details = "A canary goes first. A node is drained and rebooted if its updates need that.\n"
                   "The rollout continues if this command is interrupted.",
        .arguments =
            {{"SCOPE", "security or all (default: the policy's, or security)",
              Argument::Count::Optional}},
        .options = {detach, yes},
        .examples = {"qdctl update hosts run", "qdctl update hosts run all"},
        .exits = exits,
        .run = [](Invocation &run) {
            confirmHostDowntime(run, [&run] {
                followHostCall(run, run.call(api::kHostsRun, {run.values().text("SCOPE")}));
            });
        }};
    const Applet policy{
        .words = {"update", "hosts", "policy"},
        .summary = "Set which of the hosts' packages are updated automatically, and when.",
        .details = "The window is in the leader's local time. Without one, a rollout starts\n"
                   "whenever the last one is a day old, which may be at once.",
        .arguments = {{"POLICY", "off, security or all"}},
        .options =
            {{"window-start", "TIME", "begin only from HH:MM, or from \"Ddd HH:MM\" each week"},
             {"window-length", "DURATION", "the window's length, such as 2h"},
             yes},
        .examples = {"qdctl update hosts policy security --window-start 04:00 --window-length 2h"},
        .run = setHostPolicy};
    const Applet resume{
        .words = {"update", "hosts", "resume"},
        .summary = api::kHostsResume.help,
        .options = {detach},
        .examples = {"qdctl update hosts resume"},
        .exits = exits,
        .run = [](Invocation &run) { followHostCall(run, run.call(api::kHostsResume)); }};
    const Applet cancel{
        .words = {"update", "hosts", "cancel"},
        .summary = api::kHostsCancel.help,
        .details = "The node that had its turn goes first in the next rollout.",
        .examples = {"qdctl update hosts cancel"},
        .run = [](Invocation &run) {
            callAndPrint(run, api::kHostsCancel, {}, [](Invocation &self, const auto &rollout) {
                self.out().line(hostRolloutText(rollout));
            });
        }};
    return {show, runNow, policy, resume, cancel};
}

} // namespace qd::cli
