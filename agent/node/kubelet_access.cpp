// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/kubelet_access.h"

#include "agent/cluster/control/floating_listener.h"
#include "agent/cluster/control/interfaces.h"
#include "agent/kube/scheduling/engine/fit.h"
#include "agent/kube/server/authenticator.h"
#include "agent/kube/server/engine/kubelet_access.h"
#include "agent/node/workers/remote_store.h"
#include "shared/formats/kube/status.h"
#include "shared/net/rpc/serve.h"
#include "shared/net/security/web_certificates.h"

namespace qd::node {
namespace {

constexpr int kKubeletCallDeadlineMs = 10'000;
/// Short, because an address can pass to another machine.
constexpr int kKubeletCertificateDays = 3;

struct KubeletVoter {
    kube::Context context;
    kube::server::Authenticator &authenticator;
    const store::StoreClient &store;
    const control::Membership &membership;
};

Result<kube::ObjectPtr>
nodeOfMachine(const kube::State &state, const QString &machineId, const QString &name)
{
    const kube::Key key{kube::Kind::Node, {}, name};
    const kube::ObjectPtr node = state.find(key);
    if (!node || machineId.isEmpty() || kube::scheduling::machineIdOf(node->json) != machineId)
        return fail(kube::forbiddenError(key, "it is not the Node of this machine"));
    return node;
}

Task<api::KubeletCertificate>
certifyKubelet(KubeletVoter voter, QString machineId, QString nodeName)
{
    const kube::State &state = voter.context.state();
    QD_CO_TRY_ASSIGN(node, nodeOfMachine(state, machineId, nodeName));
    QStringList reserved;
    for (const control::Member &member : voter.membership.members()) {
        if (member.nodeId != machineId)
            reserved.append(member.address);
    }
    if (const auto floating = voter.store.getLocal({.key = control::kApiAddressKey}))
        reserved.append(QString::fromLatin1(floating->node.value));
    QD_CO_TRY_ASSIGN(authority, voter.authenticator.authority());
    QD_CO_TRY_ASSIGN(
        issued, security::issueWebCertificate(
                    *authority, kube::server::kubeletHosts(state, **node, reserved),
                    security::Validity::days(kKubeletCertificateDays)));
    co_return api::KubeletCertificate{issued->chain, issued->key};
}

Task<> authorizeForKubelet(KubeletVoter voter, QString machineId, api::KubeletAccess access)
{
    const kube::State &state = voter.context.state();
    QD_CO_TRY(nodeOfMachine(state, machineId, access.nodeName));
    QD_CO_TRY_ASSIGN(user, co_await voter.authenticator.identifyToken(access.token));
    auto deciding = kube::server::decideFromCache<void>(&voter.context.cache, [&] {
        return kube::server::checkKubeletAccess(state, *user, access.nodeName, access.path);
    });
    co_return co_await deciding;
}

/// Uses the connection of the worker's store.
template <class Reply, class Request>
Task<Reply> callOwnVoter(const workers::RemoteStore *store, QString method, Request request)
{
    const auto connection = store ? store->connection() : nullptr;
    if (!connection)
        co_return fail(code::unreachable, "this worker is not connected to a voter");
    auto calling = fromCallback<QCborMap>([&](const auto &done) {
        connection->call(method, api::toMap(request), kKubeletCallDeadlineMs, done);
    });
    QD_CO_TRY_ASSIGN(reply, co_await calling);
    if constexpr (std::is_void_v<Reply>)
        co_return Result<void>();
    else
        co_return api::fromCbor<Reply>(*reply);
}

} // namespace

kube::stats::KubeletPort::Voter startKubeletAccess(
    const kube::Context &context, const control::FeatureContext &agent,
    kube::server::Authenticator *authenticator, QObject *owner)
{
    if (!authenticator) {
        const auto *store = dynamic_cast<const workers::RemoteStore *>(&agent.store);
        return {
            [store, request = api::KubeletCertificateRequest{context.nodeName}] {
                return callOwnVoter<api::KubeletCertificate>(
                    store, api::kWorkerKubeletCertificate.name, request);
            },
            [store](const api::KubeletAccess &access) {
                return callOwnVoter<void>(store, api::kWorkerKubeletAccess.name, access);
            }};
    }
    const KubeletVoter voter{context, *authenticator, agent.store, agent.membership};
    rpc::serve(agent.methods, api::kWorkerKubeletCertificate, [voter, owner](const auto &call) {
        certifyKubelet(voter, call.caller().identity.nodeId, call->nodeName).spawn(owner, call);
    });
    rpc::serve(agent.methods, api::kWorkerKubeletAccess, [voter, owner](const auto &call) {
        authorizeForKubelet(voter, call.caller().identity.nodeId, call.request())
            .spawn(owner, call);
    });
    return {
        std::bind_front(certifyKubelet, voter, context.machineId, context.nodeName),
        std::bind_front(authorizeForKubelet, voter, context.machineId)};
}

} // namespace qd::node
