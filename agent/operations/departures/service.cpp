// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/departures/service.h"

#include "agent/cluster/access/grants.h"
#include "agent/cluster/access/service.h"
#include "agent/cluster/control/admission.h"
#include "agent/kube/kinds/rbac.h"
#include "agent/operations/departures/engine/plan.h"
#include "shared/base/log.h"
#include "shared/formats/kube/confined_users.h"
#include "shared/net/rpc/serve.h"
#include "shared/protocol/api/methods/departures.h"

namespace qd::departures {
namespace {

/// A root that removes its own node first receives the response.
constexpr int kRevocationDelayMs = 1'000;

class Service final : public operations::Feature {
public:
    explicit Service(operations::Context context)
        : m_context(std::move(context))
    {
        rpc::serveTask(m_context.agent.methods, api::kAccessWiped, this, &Service::markWiped, this);
        // This includes the removal of a worker.
        connect(
            m_context.access, &access::Service::rulesChanged, &m_revoker,
            &operations::Controller::wake);
        connect(&m_registry, &access::Registry::changed, &m_sweeper, &operations::Controller::wake);
    }

    QList<HealthProblem> problems() const override
    {
        if (!m_context.runtime.isLeader())
            return {};
        const auto now = QDateTime::fromMSecsSinceEpoch(m_context.kubernetes.nowMs(), Qt::UTC);
        return invalidCa(m_registry.ca().current, now) + exposures(cluster());
    }

private:
    Cluster cluster() const
    {
        Cluster cluster{m_registry.state(), {}, m_context.kubernetes.nowMs() / 1000};
        if (cluster.access.roster.removed.isEmpty())
            return cluster;
        for (const control::Member &member : m_context.agent.membership.members()) {
            if (member.worker)
                cluster.workers.append({member.nodeId, member.name});
        }
        return cluster;
    }

    void decide(operations::Step &step)
    {
        if (!keysToRevoke(cluster()).isEmpty())
            step.act("root of a removed voter", revoke());
    }

    Task<> revoke()
    {
        const access::Registry::Edit edit = [](access::KeyRecord &record) {
            record.revoked = true;
            return Result<void>();
        };
        QD_CO_TRY(co_await m_registry.sync());
        const QStringList keys = keysToRevoke(cluster());
        for (const QString &key : keys) {
            QD_CO_TRY(co_await m_registry.update(key, edit));
            qCInfo(lcSecurity).noquote() << "Revoked" << m_registry.state().keys.value(key).name
                                         << "because its node was removed";
        }
        co_return {};
    }

    /// Deletes the grants that have ended with their issuer's access.
    void sweep(operations::Step &step)
    {
        for (const auto *records : {&m_tokens, &m_workerTokens, &m_accounts}) {
            for (const auto &[name, value] : records->all().asKeyValueRange()) {
                const access::Grant grant = access::grantOf(records->keyOf(name), value);
                if (!access::hasEnded(m_registry.state(), grant))
                    continue;
                const bool isUser = grant.kind == access::Grant::Kind::NamespaceUser;
                step.act(grant.id, isUser ? removeUser(name) : records->remove(name));
            }
        }
    }

    /// The account goes last, because it is what makes the step try again.
    Task<> removeUser(QString name)
    {
        const kube::Context &cluster = m_context.kubernetes;
        QD_CO_TRY(co_await cluster.cache.sync());
        const auto bindings = cluster.state().all(kube::rbac::kRoleBinding);
        for (const auto &entry : bindings) {
            if (entry.second->labels.value(kube::confined::kUserLabel) == name)
                QD_CO_TRY(co_await cluster.api.remove(entry.first, kube::DeleteOptions()));
        }
        co_return co_await m_accounts.remove(name);
    }

    Task<> markWiped(api::NodeId node)
    {
        const access::Registry::Edit edit = [](access::KeyRecord &record) {
            record.wiped = true;
            return Result<void>();
        };
        QD_CO_TRY(co_await m_registry.sync());
        const QStringList keys = keysToMarkWiped(m_registry.state(), node.nodeId);
        for (const QString &key : keys)
            QD_CO_TRY(co_await m_registry.update(key, edit));
        co_return co_await m_registry.sync();
    }

    operations::Context m_context;
    access::Registry &m_registry = m_context.access->registry();
    /// On every voter, because the removed one may have been the leader. The writes are repeatable.
    operations::Controller m_revoker{
        m_context.runtime,
        {.name = "departures",
         .scope = operations::Scope::EveryNode,
         .delayMs = kRevocationDelayMs,
         .needsQuorum = false,
         .step = std::bind_front(&Service::decide, this)}};
    operations::Records<QByteArray> m_tokens{m_context.agent.store, control::kTokens};
    operations::Records<QByteArray> m_workerTokens{m_context.agent.store, control::kWorkerTokens};
    operations::Records<QByteArray> m_accounts{m_context.agent.store, access::kAccounts};
    operations::Controller m_sweeper{
        m_context.runtime,
        {.name = "grants of revoked consoles",
         .records = {&m_tokens, &m_workerTokens, &m_accounts},
         .step = std::bind_front(&Service::sweep, this)}};
};

} // namespace

operations::FeaturePtr start(const operations::Context &context)
{
    return context.access ? std::make_unique<Service>(context) : nullptr;
}

} // namespace qd::departures
