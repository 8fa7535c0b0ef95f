// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/membership/survey.h"

#include "agent/cluster/membership/recovery.h"
#include "shared/async/run_all.h"
#include "shared/net/rpc/dial.h"
#include "shared/net/security/pki_folder.h"
#include "shared/net/security/trust.h"
#include "shared/net/security/verify.h"
#include "shared/protocol/api/methods/membership.h"
#include "shared/protocol/api/methods/recovery.h"

namespace qd::recovery {
namespace {

constexpr int kQueryMs = 8'000;

template <class Reply>
Task<Reply> query(rpc::Connection *connection, api::Method<api::NoParameters, Reply> method)
{
    auto calling = fromCallback<QCborMap>(
        [&](const auto &done) { connection->call(method.name, {}, kQueryMs, done); });
    QD_CO_TRY_ASSIGN(reply, co_await calling);
    co_return api::fromCbor<Reply>(*reply);
}

Task<MemberReport> queryMember(node::MemberInfo member, security::Credentials credentials)
{
    rpc::Target target;
    target.address = member.address;
    target.port = member.controlPort;
    target.timeoutMs = kQueryMs;
    target.tls = security::clientTls(credentials, security::alpnControl);
    target.client = QStringLiteral("quarterdeckd recover");
    target.verify = [credentials](const QSslSocket &socket) -> Result<void> {
        QD_TRY(security::verifyServer(socket.peerCertificateChain(), credentials));
        return {};
    };
    // Deleted later, with the connection, because the task resumes inside their callbacks.
    const QScopedPointer<QObject, QScopedPointerDeleteLater> context(new QObject);
    auto dialling = fromCallback<rpc::Dialled>(
        [&](const auto &done) { rpc::dial(target, context.get(), done); });
    QD_CO_TRY_ASSIGN(dialled, co_await dialling);
    QObject::connect(context.get(), &QObject::destroyed, [connection = dialled->connection] {});
    QD_CO_TRY_ASSIGN(status, co_await query(dialled->connection.get(), api::kRaftLocal));
    QD_CO_TRY_ASSIGN(last, co_await query(dialled->connection.get(), api::kRaftLastEntry));
    MemberReport report;
    if (node::idFromText(status->raftId) != member.id)
        report.failure = QStringLiteral("another member has its address");
    report.hasLeader = !status->leader.isEmpty();
    report.lastTerm = raft::Term(last->term);
    report.lastIndex = raft::Index(last->index);
    co_return report;
}

MemberReport reportOf(const node::MemberInfo &member, const Result<MemberReport> &response)
{
    MemberReport report = response.value_or(MemberReport());
    report.id = member.id;
    report.name = member.name.isEmpty() ? node::idText(member.id) : member.name;
    report.address = member.address;
    if (!response) {
        report.failure = response.error().text();
        report.hasRemovedUs = response.error().detail.value("reason") == security::reason::revoked;
    }
    return report;
}

/// A member that is refused, or refuses this node, is running and may well be part of a quorum.
/// Only a machine that now belongs to another cluster is known to be lost.
bool isInconclusive(const Error &error)
{
    const QString reason = error.detail.value("reason");
    return error.code == code::denied && reason != security::reason::revoked &&
           reason != security::reason::otherAuthority;
}

} // namespace

Task<Survey>
surveyMembers(node::NodePaths paths, node::NodeIdentity identity, QMap<QString, QString> found)
{
    QD_CO_TRY_ASSIGN(log, node::readLogSummary(paths));
    if (!raft::isMember(log->membership, identity.self.id))
        co_return fail(
            code::conflict, "this node's log does not list it as a member. To start from a backup, "
                            "use `quarterdeckd run --force-new-cluster`");
    QD_CO_TRY_ASSIGN(credentials, security::PkiFolder(paths.pki()).node());
    QList<node::MemberInfo> members = node::membersOf(log->membership);
    for (node::MemberInfo &member : members)
        member.address = found.value(member.machineId, member.address);
    std::vector<Task<MemberReport>> queries;
    queries.reserve(size_t(members.size()));
    for (const node::MemberInfo &member : members)
        queries.push_back(queryMember(member, *credentials));
    auto all = runAll(std::move(queries));
    QD_CO_TRY_ASSIGN(responses, co_await all);
    Survey survey{log->membership, {}, {}};
    for (qsizetype i = 0; i < members.size(); ++i) {
        const Result<MemberReport> &response = responses->at(i);
        const MemberReport report = reportOf(members[i], response);
        if (report.id == identity.self.id)
            survey.self = report;
        else if (!response && isInconclusive(response.error()))
            co_return fail(
                response.error().during(report.name + " is running, but cannot be queried"));
        else
            survey.others.append(report);
    }
    survey.self.failure.clear();
    survey.self.lastTerm = log->lastTerm;
    survey.self.lastIndex = log->lastIndex;
    co_return survey;
}

} // namespace qd::recovery
