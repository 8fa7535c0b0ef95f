// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/kube_tokens.h"

#include "agent/cluster/access/service.h"
#include "agent/kube/scheduling/engine/fit.h"
#include "agent/kube/server/token_issuer.h"
#include "agent/node/workers/remote_store.h"
#include "shared/async/async.h"
#include "shared/net/rpc/serve.h"
#include "shared/protocol/api/methods/kube.h"

namespace qd::node {
namespace {

constexpr int kPodTokenDeadlineMs = 10'000;

/// The name of the pod's node if that is this machine; otherwise empty.
QString nodeOfPodOn(const kube::State &state, const kube::Key &key, const QString &machineId)
{
    const kube::ObjectPtr pod = state.find(key);
    const kube::ObjectPtr node = pod ? state.find({kube::Kind::Node, {}, pod->nodeName}) : nullptr;
    const bool isThere =
        node && !machineId.isEmpty() && kube::scheduling::machineIdOf(node->json) == machineId;
    return isThere ? pod->nodeName : QString();
}

Task<QByteArray> signPodToken(
    kube::Context context, std::shared_ptr<kube::server::TokenIssuer> tokens, QString machineId,
    kube::PodTokenRequest request)
{
    auto deciding = kube::server::decideFromCache<kube::server::TokenClaims>(&context.cache, [&] {
        const QString nodeName = machineId == context.machineId
                                     ? context.nodeName
                                     : nodeOfPodOn(context.state(), request.pod, machineId);
        return kube::server::claimsForPod(
            context.state(), nodeName, request, context.nowMs() / 1000);
    });
    QD_CO_TRY_ASSIGN(claims, co_await deciding);
    co_return tokens->mint(*claims);
}

/// Uses the connection of the worker's store.
Task<QByteArray> requestPodToken(const workers::RemoteStore *store, kube::PodTokenRequest request)
{
    const auto connection = store ? store->connection() : nullptr;
    if (!connection)
        co_return fail(code::unreachable, "this worker is not connected to a voter");
    const api::PodTokenRequest parameters{
        request.pod.ns, request.pod.name, request.uid, request.spec.audience, request.spec.seconds};
    auto calling = fromCallback<QCborMap>([&](const auto &done) {
        connection->call(
            api::kWorkerPodToken.name, api::toMap(parameters), kPodTokenDeadlineMs, done);
    });
    QD_CO_TRY_ASSIGN(reply, co_await calling);
    co_return api::fromCbor<api::PodToken>(*reply).map(&api::PodToken::token);
}

} // namespace

kube::kubelet::TokenSource startPodTokens(
    const kube::Context &context, const control::FeatureContext &agent, access::Service *access)
{
    if (!access)
        return std::bind_front(
            requestPodToken, dynamic_cast<const workers::RemoteStore *>(&agent.store));
    const auto tokens =
        std::make_shared<kube::server::TokenIssuer>([access] { return access->installedCa(); });
    rpc::serve(agent.methods, api::kWorkerPodToken, [context, tokens](const auto &call) {
        const kube::PodTokenRequest request{
            {kube::Kind::Pod, call->podNamespace, call->podName},
            call->podUid,
            {call->audience, call->seconds}};
        signPodToken(context, tokens, call.caller().identity.nodeId, request)
            .spawn(&context.cache, [call](const Result<QByteArray> &token) {
                call.reply(token.map([](const QByteArray &text) { return api::PodToken{text}; }));
            });
    });
    return std::bind_front(signPodToken, context, tokens, context.machineId);
}

} // namespace qd::node
