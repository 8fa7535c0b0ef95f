// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/autonomy/service.h"

#include "agent/cluster/control/cluster_collection.h"
#include "agent/cluster/control/event_sink.h"
#include "agent/operations/autonomy/setting.h"
#include "agent/operations/autonomy/site.h"
#include "shared/protocol/api/methods/autonomy.h"
#include "shared/protocol/health/problems.h"

#include <QDeadlineTimer>

namespace qd::autonomy {
namespace {

constexpr std::chrono::seconds kChangeTimeout{15};
constexpr std::chrono::milliseconds kChangeCheckInterval{400};

class Service : public operations::Feature {
public:
    explicit Service(const operations::Context &context)
        : m_agent(context.agent)
        , m_rows(
              m_agent.methods, control::NodeLookup(m_agent), api::kAutonomyNodes,
              api::kNodeAutonomy, &AutonomyNode::node)
        , m_site(context, [this] { m_rows.assignLocal({m_site.row()}); })
    {
        rpc::serve(m_agent.methods, api::kAutonomyEnable, [this](const auto &call) {
            change(true).spawn(this, call);
        });
        rpc::serve(m_agent.methods, api::kAutonomyDisable, [this](const auto &call) {
            change(false).spawn(this, call);
        });
        rpc::serveTask(m_agent.methods, api::kAutonomyStatus, this, &Service::status, this);
        m_site.start();
    }

    QList<HealthProblem> problems() const override
    {
        const AutonomyNode row = m_site.row();
        const auto node = health::Subject::ofNode(m_agent.machineId, m_agent.nodeName);
        QList<HealthProblem> found;
        if (m_site.isAlone())
            found.append(health::problemOf(
                "site.alone", HealthProblem::Severity::Warning, node,
                "No quorum since " + row.aloneSince.toString(Qt::ISODate)));
        if (!row.message.isEmpty())
            found.append(health::problemOf(
                "site.checkpoint", HealthProblem::Severity::Error, node, row.message));
        return found;
    }

    QList<operations::Sample> samples() const override
    {
        const AutonomyNode row = m_site.row();
        if (row.state == AutonomyNode::State::Off)
            return {};
        return {
            {"quarterdeck_autonomy_alone", "Whether the node runs its workloads without a quorum.",
             double(m_site.isAlone())},
            {"quarterdeck_autonomy_failed", "Whether the node cannot use or save its checkpoint.",
             double(!row.message.isEmpty())},
            {"quarterdeck_autonomy_units", "Units in the node's checkpoint.", double(row.units)},
            {"quarterdeck_autonomy_pods", "Pods in the node's checkpoint.", double(row.pods)}};
    }

private:
    Task<api::AutonomyStatus> status()
    {
        QD_CO_TRY_ASSIGN(nodes, co_await m_rows.list());
        co_return api::AutonomyStatus{m_site.row().enabled, nodes->items, nodes->warnings};
    }

    /// Ends when the nodes that respond have applied the setting, or with their state at the
    /// timeout.
    Task<api::AutonomyStatus> change(bool isEnabled)
    {
        const auto request = store::putRequest(kSettingKey, kFormat.encode(Setting{isEnabled}));
        QD_CO_TRY(co_await store::write(m_agent.store, request));
        const QString outcome = isEnabled ? "enabled" : "disabled";
        m_agent.events.record(
            {.severity = ClusterEvent::Severity::Info,
             .kind = "autonomy." + outcome,
             .subject = "autonomy",
             .message = "Autonomy was " + outcome});
        const QDeadlineTimer deadline(kChangeTimeout);
        const auto isBehind = [isEnabled](const AutonomyNode &node) {
            return !node.stale &&
                   (node.enabled != isEnabled || node.state == AutonomyNode::State::Saving);
        };
        for (;;) {
            co_await sleepFor(kChangeCheckInterval);
            auto current = co_await status();
            if (!current || std::ranges::none_of(current->nodes, isBehind) || deadline.hasExpired())
                co_return current;
        }
    }

    const control::FeatureContext m_agent;
    control::ClusterCollection<AutonomyNode> m_rows;
    Site m_site;
};

} // namespace

operations::FeaturePtr start(const operations::Context &context)
{
    return std::make_unique<Service>(context);
}

} // namespace qd::autonomy
