// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/hosts/engine/rollout.h"

#include "agent/store/raft/check.h"
#include "shared/base/invalid.h"

#include <QSet>

namespace qd::hosts {
namespace {

using RunState = HostRollout::State;
using NodeStep = HostRolloutNode::Step;

/// These keep the record, which is written several times in each turn, within its size.
constexpr qsizetype kMaxNamedPackages = 8;
constexpr qsizetype kMaxWarnedNodes = 5;
constexpr qsizetype kMaxWarningLength = 4'000;
constexpr qsizetype kMaxBaseline = 2'000;

const QString kGivingUp = QStringLiteral("The rollout goes on without this node");

bool hasTurn(const HostRolloutNode &node)
{
    return node.step != NodeStep::Pending && node.step != NodeStep::Done &&
           node.step != NodeStep::Skipped;
}

void checkRun(const Run &run)
{
    QD_INVARIANT(
        std::ranges::count_if(run.rollout.nodes, hasTurn) <= 1, "one host is updated at a time");
}

QMap<QString, QString> &versionsOf(Run &run, const QString &system)
{
    const auto found = std::ranges::find(run.systems, system, &SystemVersions::system);
    if (found != run.systems.end())
        return found->versions;
    return run.systems.emplace_back(SystemVersions{system, {}}).versions;
}

/// The first version of each package stays, because an earlier node has tried it.
void addVersions(Run &run, const QString &system, const QList<HostPackage> &packages)
{
    QMap<QString, QString> &versions = versionsOf(run, system);
    for (const HostPackage &package : packages)
        versions.insert(package.name, versions.value(package.name, package.version));
}

QString firstOf(const QStringList &items, qsizetype limit, const char *separator)
{
    const QString shown = items.mid(0, limit).join(QLatin1String(separator));
    return items.size() > limit ? shown + QStringLiteral(" and %1 more").arg(items.size() - limit)
                                : shown;
}

QString packagesText(const QList<HostPackage> &packages)
{
    QStringList texts;
    for (const HostPackage &package : packages)
        texts.append(package.name + u' ' + package.version);
    return firstOf(texts, kMaxNamedPackages, ", ");
}

void addWarning(Run &run, const QString &text)
{
    QString &warning = run.rollout.warning;
    if (!text.isEmpty() && !warning.contains(text))
        warning = (warning.isEmpty() ? text : warning + "; " + text).left(kMaxWarningLength);
}

void setStep(Run &run, HostRolloutNode &node, NodeStep step, const QDateTime &now)
{
    if (std::exchange(node.step, step) == step)
        return;
    node.reason.clear();
    run.rollout.reason.clear();
    run.stepSince = run.waitingSince = now;
    run.absentSince = run.healthySince = {};
    checkRun(run);
}

void waitFor(Run &run, HostRolloutNode &node, const QString &reason)
{
    node.reason = reason;
    run.rollout.reason = reason.isEmpty() ? QString() : node.nodeName + ": " + reason;
}

void halt(Run &run, HostRolloutNode &node, const QString &cause, const QDateTime &now)
{
    setStep(run, node, NodeStep::Failed, now);
    node.reason = cause;
    run.rollout.state = RunState::Halted;
    run.rollout.reason = node.nodeName + ": " + cause;
    if (!node.packages.isEmpty())
        run.rollout.reason += " (packages: " + node.packages + u')';
}

void endRun(Run &run, RunState state, const QDateTime &now)
{
    run.rollout.state = state;
    run.rollout.ended = now;
    run.systems.clear();
    run.waitingSince = {};
}

void finishIfComplete(Run &run, const QDateTime &now)
{
    if (currentNode(run))
        return;
    const auto count =
        std::ranges::count(run.rollout.nodes, NodeStep::Done, &HostRolloutNode::step);
    run.rollout.reason = count == 0   ? QStringLiteral("No node was updated")
                         : count == 1 ? QStringLiteral("1 node was updated")
                                      : QStringLiteral("%1 nodes were updated").arg(count);
    endRun(run, RunState::Done, now);
}

void restartRun(Run &run, HostRolloutNode &node, const QString &cause, const QDateTime &now)
{
    if (++run.restarts > kMaxRestarts)
        return halt(run, node, "The mirror keeps changing: " + cause, now);
    run.rollout.nodes.removeIf([](const auto &each) { return each.step != NodeStep::Done; });
    run.rollout.state = RunState::Starting;
    run.rollout.reason = "Starting again with a canary: " + cause;
    run.systems.clear();
    run.stepSince = run.waitingSince = now;
}

/// Why the node may miss updates; empty if its list is current.
QString gapOf(const Survey &survey)
{
    if (!survey.update)
        return survey.update.error().text();
    return survey.update->reason;
}

/// The nodes with something to do. An unproven one comes first, and then those with most to try.
QList<HostUpdate> workOf(const Run &run, const QList<Survey> &surveys)
{
    QList<HostUpdate> work;
    for (HostUpdate &update : rowsOf(surveys)) {
        update.packages.removeIf([&run](const HostPackage &package) {
            return run.rollout.scope != u"all" && !package.security;
        });
        if (update.state != HostUpdate::State::Unmanaged &&
            (!update.packages.isEmpty() || !update.reboot.isEmpty() || update.node == run.unproven))
            work.append(update);
    }
    std::ranges::stable_sort(work, {}, [&run](const HostUpdate &update) {
        return std::pair(update.node != run.unproven, -update.packages.size());
    });
    return work;
}

} // namespace

QList<HostUpdate> rowsOf(const QList<Survey> &surveys)
{
    QList<HostUpdate> rows;
    for (const Survey &survey : surveys) {
        HostUpdate &row = rows.emplace_back(survey.update.value_or(HostUpdate()));
        row.node = survey.node; // a worker could name any node
        row.nodeName = survey.nodeName;
        if (!survey.update)
            row.reason = gapOf(survey);
    }
    return rows;
}

Result<Run> startRun(const Run &last, const QString &scope, bool isScheduled, const QDateTime &now)
{
    QD_TRY(require(scope == u"security" || scope == u"all", "The scope must be security or all"));
    if (last.rollout.isActive())
        return fail(code::conflict, QStringLiteral("The hosts' packages are being updated"));
    if (last.rollout.state == RunState::Halted)
        return fail(
            code::conflict, QStringLiteral("The last rollout has halted. Resume or cancel it"));
    return Run{
        .rollout =
            {.number = last.rollout.number + 1,
             .state = RunState::Starting,
             .scope = scope,
             .scheduled = isScheduled,
             .started = now},
        .unproven = last.unproven,
        .baseline = last.baseline,
        .testsPod = last.testsPod,
        .stepSince = now,
        .waitingSince = now};
}

Result<void> resumeRun(Run &run, const QDateTime &now)
{
    HostRolloutNode *const node = currentNode(run);
    if (run.rollout.state != RunState::Halted || !node)
        return fail(code::conflict, QStringLiteral("No rollout has halted"));
    run.rollout.state = RunState::Running;
    run.restarts = 0;
    run.baseline.clear(); // the admin accepts the present states
    setStep(run, *node, NodeStep::Pending, now);
    return {};
}

Result<void> cancelRun(Run &run, const QDateTime &now)
{
    if (!run.rollout.isActive() && run.rollout.state != RunState::Halted)
        return fail(code::conflict, QStringLiteral("No rollout is running or has halted"));
    for (HostRolloutNode &node : run.rollout.nodes) {
        if (node.step < NodeStep::Done) {
            node.step = NodeStep::Skipped;
            node.reason = QStringLiteral("The rollout was cancelled");
        }
    }
    if (run.rollout.state != RunState::Halted)
        run.rollout.reason.clear();
    endRun(run, RunState::Cancelled, now);
    return {};
}

void applySurvey(Run &run, const QList<Survey> &surveys, const QDateTime &now)
{
    QStringList gaps;
    bool mayHeal = false;
    for (const Survey &survey : surveys) {
        if (const QString gap = gapOf(survey); !gap.isEmpty()) {
            gaps.append(survey.nodeName + ": " + gap);
            mayHeal |= !survey.update || survey.update->state == HostUpdate::State::Unknown;
        }
    }
    run.rollout.reason = firstOf(gaps, kMaxWarnedNodes, "; ");
    if (mayHeal && now < run.stepSince.addSecs(kSurveyPatienceSeconds))
        return;
    // One broken source or absent node must not keep the fixes from all the others.
    addWarning(run, std::exchange(run.rollout.reason, {}));

    const QList<HostUpdate> work = workOf(run, surveys);
    QList<HostRolloutNode> nodes;
    QSet<QString> systems;
    for (const HostUpdate &update : work) {
        nodes.append(
            {update.node, update.nodeName, update.system, !systems.contains(update.system)});
        systems.insert(update.system);
        addVersions(run, update.system, update.packages);
        run.rollout.nodes.removeIf([&](const auto &done) { return done.node == update.node; });
    }
    std::ranges::stable_partition(nodes, &HostRolloutNode::canary);
    run.rollout.nodes += nodes;
    run.rollout.state = RunState::Running;
    finishIfComplete(run, now);
}

HostRolloutNode *currentNode(Run &run)
{
    const auto found = std::ranges::find_if(run.rollout.nodes, [](const HostRolloutNode &node) {
        return node.step != NodeStep::Done && node.step != NodeStep::Skipped;
    });
    return found == run.rollout.nodes.end() ? nullptr : &*found;
}

void skipNode(Run &run, const QString &cause, const QDateTime &now)
{
    HostRolloutNode &node = *currentNode(run);
    setStep(run, node, NodeStep::Skipped, now);
    node.reason = cause;
    finishIfComplete(run, now);
}

void beginTurn(
    Run &run, const QString &obstacle, const QList<ObjectState> &states, bool testsPod,
    const QDateTime &now)
{
    HostRolloutNode &node = *currentNode(run);
    if (!obstacle.isEmpty()) {
        run.waitingSince = {};
        return waitFor(run, node, obstacle);
    }
    setStep(run, node, NodeStep::Preparing, now);
    ++run.attempt;
    run.isRepeated = run.unproven == node.node;
    run.unproven = node.node; // already, because it acts on an order whose response is lost

    // What is wrong now may be the result of its last turn, so the bar stays where it was.
    run.testsPod = testsPod || (run.testsPod && run.isRepeated);
    if (run.isRepeated && !run.baseline.isEmpty())
        return;
    run.baseline.clear();
    for (const ObjectState &row : states) {
        using enum ObjectState::State;
        if (row.kind != u"node" && (row.state == Running || row.state == Degraded) &&
            run.baseline.size() < kMaxBaseline)
            run.baseline.insert(row.id, row.word());
    }
}

QString obstacleOf(Run run, const QString &window, const QDateTime &now)
{
    const HostRolloutNode &node = *currentNode(run);
    const bool isStuck = node.step == NodeStep::Preparing && !node.reason.isEmpty() &&
                         now >= run.stepSince.addSecs(kWaitPatienceSeconds);
    return isStuck && !run.isRepeated ? kGivingUp : window;
}

api::HostOrder orderOf(Run run, const QString &obstacle)
{
    const HostRolloutNode &node = *currentNode(run);
    // With the time, it differs from every job before the restore of a backup.
    api::HostOrder order{
        .id = QStringLiteral("%1.%2").arg(run.rollout.started.toSecsSinceEpoch()).arg(run.attempt),
        .versions = versionsOf(run, node.system),
        .obstacle = obstacle,
        .release = node.step == NodeStep::Settling};
    if (node.step == NodeStep::Failed) // it only renews the node's hold
        order.obstacle = QStringLiteral("The rollout has halted");
    return order;
}

void applyJob(Run &run, const Result<HostJob> &job, const QString &obstacle, const QDateTime &now)
{
    using Phase = HostJob::Phase;
    HostRolloutNode &node = *currentNode(run);
    if (!job) {
        run.absentSince = run.absentSince.isValid() ? run.absentSince : now;
        if (now < run.absentSince.addSecs(kAbsencePatienceSeconds))
            return waitFor(run, node, QStringLiteral("Waiting for its agent"));
        return halt(run, node, "It has not come back: " + job.error().text(), now);
    }
    if (std::exchange(run.absentSince, {}).isValid())
        run.stepSince = now; // its test gets the full time

    if (job->changes.size() > 0) {
        node.packages = packagesText(job->changes);
        node.packageCount = qint32(job->changes.size());
        addVersions(run, node.system, job->changes);
    }
    node.rebooted |= job->rebooted;
    if (job->phase == Phase::Preparing && obstacle == kGivingUp && !job->reason.isEmpty()) {
        run.unproven.clear(); // it has changed nothing
        addWarning(run, node.nodeName + ": " + job->reason);
        return skipNode(run, job->reason, now);
    }
    if (job->phase == Phase::Failed)
        return halt(run, node, job->reason, now);
    if (job->phase == Phase::Outdated)
        return restartRun(run, node, job->reason, now);
    if (job->phase >= Phase::Installed) {
        if (node.step < NodeStep::Testing)
            setStep(run, node, NodeStep::Testing, now);
        return;
    }

    setStep(
        run, node, job->phase < Phase::Waiting ? NodeStep::Preparing : NodeStep::Installing, now);
    waitFor(run, node, job->reason);
    if (!obstacle.isEmpty() && job->reason == obstacle)
        run.waitingSince = {};
    else if (!run.waitingSince.isValid())
        run.waitingSince = now;
}

void applyFinding(Run &run, const HostJob &job, const Finding &finding, const QDateTime &now)
{
    HostRolloutNode &node = *currentNode(run);
    QD_INVARIANT(
        node.step == NodeStep::Testing || node.step == NodeStep::Settling,
        "only an updated host is judged");
    if (!finding.fault.isEmpty()) {
        run.healthySince = {};
        if (finding.progresses)
            run.stepSince = now.addSecs(-now.toSecsSinceEpoch() % 60); // one write a minute
        else if (finding.isFinal || now >= run.stepSince.addSecs(job.healthTimeoutSeconds))
            return halt(run, node, finding.fault, now);
        return waitFor(run, node, finding.fault);
    }
    if (node.step == NodeStep::Testing)
        return setStep(run, node, NodeStep::Settling, now);

    run.healthySince = run.healthySince.isValid() ? run.healthySince : now;
    if (now < run.healthySince.addSecs(job.healthDelaySeconds))
        return waitFor(
            run, node,
            QStringLiteral("Healthy; it must stay so for %1 s").arg(job.healthDelaySeconds));
    setStep(run, node, NodeStep::Done, now);
    run.unproven.clear();
    run.baseline.clear();
    finishIfComplete(run, now);
}

QString regressionOf(const Run &run, const QList<ObjectState> &states)
{
    using enum ObjectState::State;
    for (const ObjectState &row : states) {
        const QString before = run.baseline.value(row.id);
        // A user has stopped or is deploying what is below Maintenance.
        const bool isWorse = before == u"Running" ? row.state >= Maintenance : row.state == Down;
        if (!before.isEmpty() && isWorse)
            return QStringLiteral("The %1 %2 was %3, and is now %4: %5")
                .arg(row.kind, row.name, before, row.word(), row.cause);
    }
    return {};
}

QList<ClusterEvent> eventsOf(const HostRollout &before, const HostRollout &after)
{
    using Severity = ClusterEvent::Severity;
    QList<ClusterEvent> events;
    const auto add = [&](const char *kind, const QString &message, Severity severity = {}) {
        events.append(
            {.severity = severity,
             .kind = QLatin1String(kind),
             .subject = QStringLiteral("host update %1").arg(after.number),
             .message = message});
    };

    if (after.state == RunState::Running && before.state != RunState::Running)
        add("hosts.started", before.state == RunState::Halted ? QStringLiteral("Resumed")
                             : after.scope == u"all"
                                 ? QStringLiteral("Installing all updates")
                                 : QStringLiteral("Installing the security fixes"));
    for (const HostRolloutNode &node : after.nodes) {
        if (node.step != NodeStep::Done || before.nodes.contains(node))
            continue;
        add("hosts.updated", node.nodeName + (node.rebooted ? " has rebooted, and" : "") +
                                 " has passed its test" +
                                 (node.packages.isEmpty() ? "" : " with " + node.packages));
        events.last().node = node.nodeName;
    }
    if (after.state == before.state && after.number == before.number)
        return events;

    if (after.state == RunState::Halted)
        add("hosts.halted", after.reason, Severity::Error);
    else if (after.state == RunState::Cancelled)
        add("hosts.cancelled", QStringLiteral("The rollout was cancelled"));
    else if (after.state == RunState::Done && after.warning.isEmpty())
        add("hosts.finished", after.reason);
    else if (after.state == RunState::Done)
        add("hosts.finished", after.reason + ". Incomplete: " + after.warning, Severity::Warning);
    return events;
}

} // namespace qd::hosts
