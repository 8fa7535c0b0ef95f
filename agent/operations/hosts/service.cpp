// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/hosts/service.h"

#include "agent/cluster/control/event_sink.h"
#include "agent/cluster/control/peers.h"
#include "agent/operations/hosts/engine/keys.h"
#include "agent/operations/hosts/engine/schedule.h"
#include "agent/operations/hosts/node_test.h"
#include "shared/net/rpc/serve.h"
#include "shared/protocol/health/problems.h"

namespace qd::hosts {
namespace {

constexpr qint64 kTurnPollMs = 1'000;
constexpr qint64 kSurveyPollMs = 10'000;
/// Far below the time after which a node ends its job.
constexpr qint64 kIdlePollMs = 60'000;
constexpr int kOrderCallMs = 10'000;
constexpr int kListCallMs = 25'000;
constexpr int kSurveyCallMs = 450'000;
constexpr qint64 kAdvanceDeadlineMs = 600'000;

class HostService final : public operations::Feature {
public:
    explicit HostService(const operations::Context &context);

    QList<HealthProblem> problems() const override;

private:
    QDateTime now() const { return QDateTime::fromMSecsSinceEpoch(m_context.kubernetes.nowMs()); }
    Result<api::HostsStatus> shownStatus() const;
    void publish();

    // The methods
    Task<QList<Survey>> survey(bool refresh);
    Task<api::Items<HostUpdate>> list();
    Task<api::HostsStatus> status();
    Task<HostPolicy> setPolicy(api::SetHostPolicy request);
    Task<HostRollout> runNow(api::RunHostUpdate request);
    Task<HostRollout> resume();
    Task<HostRollout> cancel();
    Task<HostJob> endJob(const QString &node);
    Task<HostRollout> editRun(std::function<Result<void>(Run &)> change);

    // The controller
    void decide(operations::Step &step);
    Task<> advance(HostPolicy policy, Run run, quint64 index);
    Task<> advanceNode(HostPolicy policy, Run *run);
    Task<> save(HostRollout before, Run run, quint64 index);

    operations::Context m_context;
    control::NodeLookup m_nodes{m_context.agent};
    NodeTest m_test{m_context};
    rpc::Collection<HostPolicy> m_policyRows{&HostPolicy::id};
    rpc::Collection<HostRollout> m_rolloutRows{&HostRollout::id};
    operations::Records<HostPolicy> m_policy{m_context.agent.store, kPolicyKey, kPolicyFormat};
    operations::Records<Run> m_run{m_context.agent.store, kRunKey, kRunFormat};
    operations::Controller m_controller{
        m_context.runtime,
        {.name = "host updates",
         .records = {&m_policy, &m_run},
         .step = std::bind_front(&HostService::decide, this)}};
    QObject m_tasks; ///< last, so that the tasks are cancelled first
};

HostService::HostService(const operations::Context &context)
    : m_context(context)
{
    rpc::Methods &methods = context.agent.methods;
    rpc::serve(methods, api::kHostPolicy, m_policyRows);
    rpc::serve(methods, api::kHostRollout, m_rolloutRows);
    rpc::serveTask(methods, api::kHostsList, this, &HostService::list, &m_tasks);
    rpc::serveTask(methods, api::kHostsStatus, this, &HostService::status, &m_tasks);
    rpc::serveTask(methods, api::kHostsSetPolicy, this, &HostService::setPolicy, &m_tasks);
    rpc::serveTask(methods, api::kHostsRun, this, &HostService::runNow, &m_tasks);
    rpc::serveTask(methods, api::kHostsResume, this, &HostService::resume, &m_tasks);
    rpc::serveTask(methods, api::kHostsCancel, this, &HostService::cancel, &m_tasks);
    connect(&m_policy, &operations::RecordMirror::changed, this, &HostService::publish);
    connect(&m_run, &operations::RecordMirror::changed, this, &HostService::publish);
}

Result<api::HostsStatus> HostService::shownStatus() const
{
    QD_TRY_ASSIGN(policy, m_policy.get());
    QD_TRY_ASSIGN(run, m_run.get());
    api::HostsStatus shown{*policy, run->rollout};
    shown.policy.nextRun = nextRunOf(*policy, run->rollout, now()).toUTC();
    return shown;
}

void HostService::publish()
{
    const auto shown = shownStatus(); // health reports a record that cannot be read
    m_policyRows.assign(shown ? QList{shown->policy} : QList<HostPolicy>());
    m_rolloutRows.assign(shown ? QList{shown->rollout} : QList<HostRollout>());
}

QList<HealthProblem> HostService::problems() const
{
    using health::Severity;
    if (!m_context.runtime.isLeader())
        return {};
    const health::Subject subject{"hosts", "hosts"};
    const auto shown = shownStatus();
    if (!shown)
        return {health::problemOf("hosts.waiting", Severity::Error, subject, shown.error().text())};

    const HostRollout &rollout = shown->rollout;
    const QDateTime waitingSince = m_run.get()->waitingSince;
    if (rollout.state == HostRollout::State::Halted)
        return {health::problemOf("hosts.halted", Severity::Error, subject, rollout.reason)};
    QString cause;
    if (rollout.isActive() && waitingSince.isValid() &&
        now() >= waitingSince.addSecs(kWaitPatienceSeconds))
        cause = rollout.reason.isEmpty() ? "The package manager has not finished" : rollout.reason;
    else if (rollout.state == HostRollout::State::Done && shown->policy.scope != u"off")
        cause = rollout.warning;
    if (cause.isEmpty())
        return {};
    return {health::problemOf("hosts.waiting", Severity::Warning, subject, cause)};
}

Task<QList<Survey>> HostService::survey(bool refresh)
{
    const QList<control::Member> members = m_nodes.members();
    QStringList ids;
    for (const control::Member &member : members)
        ids.append(member.nodeId);
    const api::InspectHost request{refresh};
    auto calls = control::callEach(
        m_nodes, ids, api::kNodeHostInspect, request, refresh ? kSurveyCallMs : kListCallMs);
    QD_CO_TRY_ASSIGN(replies, co_await calls);

    QList<Survey> surveys;
    for (const auto &[id, reply] : *replies)
        surveys.append({id, m_nodes.nameOf(id), reply});
    std::ranges::sort(surveys, {}, &Survey::nodeName);
    co_return surveys;
}

Task<api::Items<HostUpdate>> HostService::list()
{
    QD_CO_TRY_ASSIGN(surveys, co_await survey(false));
    co_return api::Items<HostUpdate>{rowsOf(*surveys)};
}

Task<api::HostsStatus> HostService::status()
{
    QD_CO_TRY(co_await m_run.sync());
    co_return shownStatus();
}

Task<HostPolicy> HostService::setPolicy(api::SetHostPolicy request)
{
    auto edit = m_policy.edit([request](HostPolicy &policy) {
        return changePolicy(policy, request).map([&](const auto &next) { policy = next; });
    });
    QD_CO_TRY(co_await edit);
    QD_CO_TRY_ASSIGN(shown, co_await status());
    co_return shown->policy;
}

Task<HostRollout> HostService::editRun(std::function<Result<void>(Run &)> change)
{
    HostRollout before;
    HostRollout after;
    auto edit = m_run.edit([&](Run &run) {
        before = run.rollout;
        return change(run).map([&] { after = run.rollout; });
    });
    QD_CO_TRY(co_await edit);
    for (const ClusterEvent &event : eventsOf(before, after))
        m_context.agent.events.record(event);
    co_return after;
}

Task<HostRollout> HostService::runNow(api::RunHostUpdate request)
{
    QD_CO_TRY_ASSIGN(shown, co_await status());
    const QString usual = shown->policy.scope == u"all" ? "all" : "security";
    const QString scope = request.scope.isEmpty() ? usual : request.scope;
    auto edit = editRun([this, scope](Run &run) {
        return startRun(run, scope, false, now().toUTC()).map([&](const Run &next) { run = next; });
    });
    co_return co_await edit;
}

Task<HostRollout> HostService::resume()
{
    return editRun([this](Run &run) { return resumeRun(run, now().toUTC()); });
}

Task<HostRollout> HostService::cancel()
{
    QString node;
    auto edit = editRun([this, &node](Run &run) {
        node = currentNode(run) ? currentNode(run)->node : QString();
        return cancelRun(run, now().toUTC());
    });
    QD_CO_TRY_ASSIGN(rollout, co_await edit);
    if (!node.isEmpty())
        ignore(co_await endJob(node));
    co_return *rollout;
}

/// If this fails, the node begins nothing new, and ends its job after 15 minutes.
Task<HostJob> HostService::endJob(const QString &node)
{
    return control::callPeer(m_nodes, node, api::kNodeHostApply, api::HostOrder(), kOrderCallMs);
}

void HostService::decide(operations::Step &step)
{
    const auto policy = m_policy.get();
    auto run = m_run.get();
    if (!policy || !run)
        return;
    const HostRollout &rollout = run->rollout;
    const HostRolloutNode *const node = rollout.isActive() ? currentNode(*run) : nullptr;
    if (m_test.hasPod() && !(node && node->step == HostRolloutNode::Step::Testing))
        step.act("test pod", m_test.removePod());

    if (rollout.isActive() || rollout.state == HostRollout::State::Halted) {
        step.act("rollout", advance(*policy, *run, m_run.indexOf()), kAdvanceDeadlineMs);
        const bool isIdle = !rollout.isActive() || !run->waitingSince.isValid() ||
                            (!node && run->stepSince.msecsTo(now()) > kIdlePollMs);
        step.repeatIn(isIdle ? kIdlePollMs : node ? kTurnPollMs : kSurveyPollMs);
        return;
    }

    const QDateTime time = now();
    const QDateTime next = nextRunOf(*policy, rollout, time);
    if (next.isValid() && next > time) {
        // The wall clock may be set meanwhile.
        step.repeatIn(std::min(time.msecsTo(next), 10 * kIdlePollMs));
    } else if (next.isValid()) {
        if (const auto started = startRun(*run, policy->scope, true, time.toUTC()))
            step.act("start", save(rollout, *started, m_run.indexOf()));
    }
}

Task<> HostService::advance(HostPolicy policy, Run run, quint64 index)
{
    const Run before = run;
    if (run.rollout.state == HostRollout::State::Halted) {
        const api::HostOrder hold = orderOf(run, {});
        const QString node = currentNode(run)->node;
        ignore(co_await control::callPeer(m_nodes, node, api::kNodeHostApply, hold, kOrderCallMs));
        co_return {};
    }
    if (run.rollout.state == HostRollout::State::Starting) {
        QD_CO_TRY_ASSIGN(surveys, co_await survey(true));
        applySurvey(run, *surveys, now().toUTC());
    } else {
        QD_CO_TRY(co_await advanceNode(policy, &run));
    }
    if (kRunFormat.encode(run) == kRunFormat.encode(before))
        co_return {};
    co_return co_await save(before.rollout, run, index);
}

Task<> HostService::advanceNode(HostPolicy policy, Run *run)
{
    using NodeStep = HostRolloutNode::Step;
    const HostRolloutNode node = *currentNode(*run);
    const QString obstacle =
        obstacleOf(*run, windowObstacle(policy, run->rollout, now()), now().toUTC());
    // A node that is being changed still gets its test.
    if (run->rollout.scheduled && policy.scope == u"off" &&
        (node.step <= NodeStep::Preparing || node.reason == obstacle)) {
        ignore(co_await endJob(node.node));
        co_return cancelRun(*run, now().toUTC());
    }
    if (node.step == NodeStep::Pending) {
        if (!m_nodes.find(node.node)) {
            skipNode(*run, QStringLiteral("It has left the cluster"), now().toUTC());
            co_return {};
        }
        Result<QList<ObjectState>> states;
        if (obstacle.isEmpty())
            states = co_await m_test.states();
        QD_CO_TRY(states);
        beginTurn(*run, obstacle, *states, m_test.runsPods(node.node), now().toUTC());
        co_return {};
    }

    const api::HostOrder order = orderOf(*run, obstacle);
    const auto job =
        co_await control::callPeer(m_nodes, node.node, api::kNodeHostApply, order, kOrderCallMs);
    applyJob(*run, job, obstacle, now().toUTC());
    if (!job || run->rollout.state != HostRollout::State::Running ||
        currentNode(*run)->step != node.step)
        co_return {};

    Result<Finding> finding;
    if (node.step == NodeStep::Testing && run->testsPod)
        finding = co_await m_test.tryPod(node.node, order.id);
    else if (node.step == NodeStep::Settling && job->reason.isEmpty())
        finding = co_await m_test.inspectCluster(*run, node.node);
    else if (node.step == NodeStep::Settling)
        finding = Finding{job->reason};
    else if (node.step != NodeStep::Testing)
        co_return {};
    QD_CO_TRY(finding);
    applyFinding(*run, *job, *finding, now().toUTC());
    co_return {};
}

Task<> HostService::save(HostRollout before, Run run, quint64 index)
{
    QD_CO_TRY(co_await m_run.put(QString(), run, index));
    for (const ClusterEvent &event : eventsOf(before, run.rollout))
        m_context.agent.events.record(event);
    co_return {};
}

} // namespace

operations::FeaturePtr start(const operations::Context &context)
{
    return context.agent.isWorker ? nullptr : std::make_unique<HostService>(context);
}

} // namespace qd::hosts
