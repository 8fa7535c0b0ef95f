// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/role_changes.h"

#include "agent/cluster/control/control_service.h"
#include "agent/fleet/service.h"
#include "agent/node/setup/worker_setup.h"
#include "agent/store/raft/membership.h"
#include "shared/base/host_port.h"
#include "shared/base/log.h"
#include "shared/base/release.h"

namespace qd::node {
namespace {

/// Joining as a voter can wait 20 s for a leader.
constexpr int kRoleChangeMs = 30'000;

} // namespace

RoleChanges::RoleChanges(
    Config config, const MemberInfo &self, control::ControlService &control,
    access::WorkerAccess &workers, fleet::Service &fleet)
    : m_config(std::move(config))
    , m_control(control)
    , m_workers(workers)
    , m_fleet(fleet)
{
    m_config.machineId = self.machineId;
    m_config.name = self.name;
    m_config.address = self.address;
    control.membership().setPromoter([this](const QString &nodeId) { return promote(nodeId); });
    rpc::serve(control.methods(), api::kNodeDemote, [this](const auto &call) {
        demote(call->nodeId).spawn(this, call);
    });
    rpc::serve(control.methods(), api::kWorkerBecomeVoter, [](const auto &call) {
        call.reply(fail(code::badInput, QStringLiteral("It is already a voter.")));
    });
    rpc::serve(control.methods(), api::kMemberBecomeWorker, [this](const auto &call) {
        becomeWorker().spawn(this, call);
    });
}

Task<> RoleChanges::callNode(QString nodeId, QString method, QCborMap params)
{
    auto calling = fromCallback<QCborMap>([&](const auto &done) {
        m_control.links().call(nodeId, method, params, kRoleChangeMs, done);
    });
    const auto answer = co_await calling;
    if (answer)
        co_return {};
    Error error = answer.error();
    if (error.code == code::unreachable) // the caller's own connection is fine
        error.code = code::nodeUnreachable;
    co_return fail(error.during(QStringLiteral("Cannot change the node's role")));
}

Task<> RoleChanges::promote(QString nodeId)
{
    auto minting = fromCallback<QString>([this](const auto &done) {
        m_control.admission().makeToken(QStringLiteral("node"), {}, done);
    });
    QD_CO_TRY_ASSIGN(token, co_await minting);
    const QCborMap invitation = api::toMap(
        api::VoterInvitation{*token, formatHostPort(m_config.address, m_control.port())});
    auto joined = co_await callNode(nodeId, api::kWorkerBecomeVoter.name, invitation);
    // Also after a success, which the worker can report without having used the token.
    auto revoking = fromCallback<void>(
        [&](const auto &done) { m_control.admission().revokeToken(*token, done); });
    if (const auto revoked = co_await revoking; !revoked) {
        qCWarning(lcNode).noquote()
            << "cannot revoke the voter token of worker" << nodeId << "-" << revoked.error().text();
    }
    // The worker joins before it responds, so the members show the outcome of a lost response.
    const QList<control::Member> members = m_control.membership().voters().members();
    if (!joined && (joined.error().code != code::unknownOutcome ||
                    std::ranges::count(members, nodeId, &control::Member::nodeId) == 0))
        co_return joined;
    qCInfo(lcNode).noquote() << "worker" << nodeId << "is becoming a voter";
    co_return co_await m_control.membership().erase(nodeId);
}

Task<> RoleChanges::demote(QString nodeId)
{
    control::WorkerDirectory &directory = m_control.membership();
    const QList<control::Member> members = directory.voters().members();
    const auto node = std::ranges::find(members, nodeId, &control::Member::nodeId);
    if (directory.isWorker(nodeId))
        co_return fail(code::badInput, QStringLiteral("It is already a worker."));
    if (node == members.end())
        co_return fail(code::notFound, QStringLiteral("Unknown node %1.").arg(nodeId));
    if (node->learner)
        co_return fail(code::conflict, QStringLiteral("It is still catching up. Try again later."));
    if (std::ranges::count(members, false, &control::Member::learner) < 2)
        co_return fail(code::badInput, QStringLiteral("The last voter cannot be demoted."));
    auto result = co_await callNode(nodeId, api::kMemberBecomeWorker.name, QCborMap());
    // Until this voter knows the record, the removal would make the node look deleted.
    if (result) {
        const auto record = co_await directory.read(nodeId);
        result = record.map([](const auto &) {});
    }
    QD_CO_TRY(result);
    auto removal =
        fromCallback<void>([&](const auto &done) { directory.voters().remove(nodeId, done); });
    result = co_await removal;
    // After any other failure the removal may still commit, and the node needs its record then.
    if (!result && result.error().code == raft::kQuorumLost)
        ignore(co_await directory.erase(nodeId));
    co_return result;
}

/// The node remains a voter until its removal from Raft is committed.
Task<> RoleChanges::becomeWorker()
{
    QD_CO_TRY(co_await m_fleet.prepareRoleChange());
    // An earlier role change may have left a record with another key.
    QD_CO_TRY(co_await m_control.membership().erase(m_config.machineId));
    QD_CO_TRY_ASSIGN(request, makeWorkerRequest(m_config));
    auto reply = co_await m_workers.enroll(*request, thisRelease());
    QD_CO_TRY(reply);
    reply->voters.removeIf(
        [this](const api::Voter &voter) { return voter.machineId == m_config.machineId; });
    co_return saveJoinedWorker(m_config.paths, *request, *reply).map([](const auto &) {});
}

} // namespace qd::node
