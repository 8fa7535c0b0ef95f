// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/store/etcd_api/v3/unary.h"

#include <algorithm>

namespace qd::etcd::v3 {

using auth::Access;

namespace {

/// A call between its request and its response.
struct Pending {
    std::weak_ptr<Context> context;
    CallPtr call;
    std::optional<http::Change> change = {};

    void audit(grpc::Code outcome)
    {
        const auto alive = change ? context.lock() : nullptr;
        if (!alive || !alive->audit)
            return;
        change->status = httpStatus(outcome);
        alive->audit(*change);
    }
    void refuse(const Error &error)
    {
        audit(grpc::statusOf(toStatus(error)));
        call->finish(error);
    }
    template <class Response>
    void reply(Response &response)
    {
        const auto alive = context.lock();
        if (!alive)
            return;
        const qint64 revision = response.header.revision;
        response.header =
            alive->header(revision != 0 ? revision : alive->keyspace->status().revision);
        audit(grpc::Code::Ok);
        call->send(response);
        call->finish();
    }
};
using PendingPtr = std::shared_ptr<Pending>;

/// Runs `then` if the caller is permitted. `action` names a change in the audit log; null for a
/// read.
void admit(
    const ContextPtr &context, const CallPtr &call, const char *action, Needs needs,
    std::function<void(Context &, const PendingPtr &)> then)
{
    auto pending = std::make_shared<Pending>(Pending{context, call});
    if (action != nullptr)
        pending->change = context->guard.describe(*call, action, needs);
    auto decide = [pending = std::move(pending), needs = std::move(needs),
                   then = std::move(then)](const Result<void> &ready) {
        const auto alive = pending->context.lock();
        if (!alive)
            return;
        const Result<void> allowed = ready ? alive->guard.check(*pending->call, needs) : ready;
        allowed ? then(*alive, pending) : pending->refuse(allowed.error());
    };
    const Access access = action != nullptr ? Access::Write : Access::Read;
    if (context->guard.isReady(access))
        return decide({});
    context->guard.whenReady(access, std::move(decide));
}

void execute(
    const ContextPtr &context, const CallPtr &call, const char *action, Needs needs,
    kv::Request request)
{
    admit(
        context, call, action, std::move(needs),
        [request = std::move(request)](Context &alive, const PendingPtr &pending) mutable {
            alive.keyspace->execute(std::move(request), [pending](Result<kv::Response> response) {
                if (!response)
                    return pending->refuse(response.error());
                std::visit([&pending](auto &typed) { pending->reply(typed); }, *response);
            });
        });
}

/// Ends the call if the message is malformed.
template <class Message>
std::optional<Message> parse(const CallPtr &call, const QByteArray &bytes)
{
    auto message = call->read<Message>(bytes);
    if (message)
        return std::move(*message);
    call->finish(message.error());
    return std::nullopt;
}

template <class Message>
void forward(
    const ContextPtr &context, const CallPtr &call, const QByteArray &bytes, const char *action)
{
    if (auto message = parse<Message>(call, bytes)) {
        kv::Request request = std::move(*message);
        Needs needs{accessesOf(request), std::is_same_v<Message, kv::CompactionRequest>};
        execute(context, call, action, std::move(needs), std::move(request));
    }
}

/// Looks up a lease for an admitted caller, and passes on what access to its keys would need.
void inspectLease(
    const ContextPtr &context, const CallPtr &call, const kv::LeaseTimeToLiveRequest &request,
    Access access,
    const std::function<
        void(const ContextPtr &, const Needs &, const kv::LeaseTimeToLiveResponse &)> &then)
{
    admit(
        context, call, nullptr, {},
        [request, access, then](Context &alive, const PendingPtr &pending) {
            alive.keyspace->call(
                request, [access, then, pending](const Result<kv::LeaseTimeToLiveResponse> &lease) {
                    if (!lease)
                        return pending->refuse(lease.error());
                    Needs needs;
                    for (const QByteArray &key : lease->keys)
                        needs.keys.push_back(KeyAccess::of(key, {}, access));
                    if (const auto still = pending->context.lock())
                        then(still, needs, *lease);
                });
        });
}

std::vector<kv::AlarmMember> activeAlarms(const Context &context)
{
    const ClusterInfo::RaftFigures figures = context.cluster.raftFigures();
    std::vector<quint64> full = figures.fullMembers;
    if (context.keyspace->status().noSpace &&
        std::count(full.begin(), full.end(), context.cluster.self()) == 0)
        full.push_back(context.cluster.self());
    std::vector<kv::AlarmMember> out;
    out.reserve(full.size() + figures.corruptMembers.size());
    for (const quint64 id : full)
        out.push_back({id, kv::AlarmType::NoSpace});
    for (const quint64 id : figures.corruptMembers)
        out.push_back({id, kv::AlarmType::Corrupt});
    return out;
}

std::vector<QByteArray> utf8List(const QStringList &texts)
{
    std::vector<QByteArray> out;
    for (const QString &text : texts)
        out.push_back(text.toUtf8());
    return out;
}

} // namespace

void range(const ContextPtr &context, const CallPtr &call, const QByteArray &message)
{
    forward<kv::RangeRequest>(context, call, message, nullptr);
}

void put(const ContextPtr &context, const CallPtr &call, const QByteArray &message)
{
    forward<kv::PutRequest>(context, call, message, "v3.put");
}

void deleteRange(const ContextPtr &context, const CallPtr &call, const QByteArray &message)
{
    forward<kv::DeleteRangeRequest>(context, call, message, "v3.delete");
}

void txn(const ContextPtr &context, const CallPtr &call, const QByteArray &message)
{
    auto parsed = parse<kv::TxnRequest>(call, message);
    if (!parsed)
        return;
    kv::Request request = std::move(*parsed);
    Needs needs{accessesOf(request)};
    const bool writes =
        std::any_of(needs.keys.begin(), needs.keys.end(), [](const KeyAccess &keys) {
            return keys.access == Access::Write;
        });
    execute(context, call, writes ? "v3.txn" : nullptr, std::move(needs), std::move(request));
}

void compact(const ContextPtr &context, const CallPtr &call, const QByteArray &message)
{
    forward<kv::CompactionRequest>(context, call, message, "v3.compact");
}

void leaseGrant(const ContextPtr &context, const CallPtr &call, const QByteArray &message)
{
    forward<kv::LeaseGrantRequest>(context, call, message, "v3.lease.grant");
}

void leaseLeases(const ContextPtr &context, const CallPtr &call, const QByteArray &message)
{
    forward<kv::LeaseLeasesRequest>(context, call, message, nullptr);
}

void leaseRevoke(const ContextPtr &context, const CallPtr &call, const QByteArray &message)
{
    const auto request = parse<kv::LeaseRevokeRequest>(call, message);
    if (!request)
        return;
    inspectLease(
        context, call, {request->id, true}, Access::Write,
        [call, revoke = *request](const ContextPtr &alive, const Needs &needs, const auto &) {
            execute(alive, call, "v3.lease.revoke", needs, revoke);
        });
}

void leaseTimeToLive(const ContextPtr &context, const CallPtr &call, const QByteArray &message)
{
    const auto request = parse<kv::LeaseTimeToLiveRequest>(call, message);
    if (!request)
        return;
    inspectLease(
        context, call, *request, Access::Read,
        [call](const ContextPtr &alive, const Needs &needs, const auto &lease) {
            admit(
                alive, call, nullptr, needs,
                [response = lease](Context &, const PendingPtr &pending) mutable {
                    pending->reply(response);
                });
        });
}

void memberList(const ContextPtr &context, const CallPtr &call, const QByteArray &message)
{
    if (!parse<kv::MemberListRequest>(call, message))
        return;
    admit(context, call, nullptr, {}, [](Context &alive, const PendingPtr &pending) {
        kv::MemberListResponse response{alive.header(0)};
        for (const ClusterInfo::Member &member : alive.cluster.members())
            response.members.push_back(
                {member.id, member.name.toUtf8(), utf8List(member.peerUrls),
                 utf8List(member.clientUrls), member.isLearner});
        std::sort(
            response.members.begin(), response.members.end(),
            [](const auto &a, const auto &b) { return a.id < b.id; });
        pending->call->send(response); // as in etcd, without a revision
        pending->call->finish();
    });
}

void status(const ContextPtr &context, const CallPtr &call, const QByteArray &message)
{
    if (!parse<kv::StatusRequest>(call, message))
        return;
    admit(context, call, nullptr, {}, [](Context &alive, const PendingPtr &pending) {
        const ClusterInfo::RaftFigures figures = alive.cluster.raftFigures();
        kv::StatusResponse response;
        response.version = kStatusVersion;
        response.dbSize = response.dbSizeInUse = alive.keyspace->status().bytes;
        response.leader = alive.cluster.leader();
        response.raftIndex = alive.cluster.raftIndex();
        response.raftTerm = alive.cluster.raftTerm();
        response.raftAppliedIndex = figures.applied;
        response.isLearner = figures.learner;
        if (response.leader == 0)
            response.errors.emplace_back("etcdserver: no leader");
        for (const kv::AlarmMember &active : activeAlarms(alive))
            response.errors.emplace_back(
                "memberID:" + QByteArray::number(active.memberId) +
                (active.alarm == kv::AlarmType::NoSpace ? " alarm:NOSPACE " : " alarm:CORRUPT "));
        pending->reply(response);
    });
}

/// An alarm lasts exactly as long as its cause, so it cannot be set or cleared by request.
void alarm(const ContextPtr &context, const CallPtr &call, const QByteArray &message)
{
    using Action = kv::AlarmRequest::Action;
    const auto request = parse<kv::AlarmRequest>(call, message);
    if (!request)
        return;
    const bool disarms = request->action == Action::Deactivate;
    if (!disarms && request->action != Action::Get)
        return call->transport->finish(
            grpc::Code::Unimplemented, QStringLiteral("activating an alarm is not implemented"));
    admit(
        context, call, nullptr, {},
        [disarms, type = request->alarm](Context &alive, const PendingPtr &pending) {
            kv::AlarmResponse response{{}, activeAlarms(alive)};
            std::erase_if(response.alarms, [type](const kv::AlarmMember &active) {
                return type != kv::AlarmType::None && active.alarm != type;
            });
            if (disarms && !response.alarms.empty())
                return pending->refuse(grpc::statusError(
                    grpc::Code::FailedPrecondition,
                    QStringLiteral("the alarm ends when its cause is removed: free space, or "
                                   "replace a corrupt member")));
            pending->reply(response);
        });
}

void authenticate(const ContextPtr &context, const CallPtr &call, const QByteArray &message)
{
    const auto request = parse<kv::AuthenticateRequest>(call, message);
    if (!request)
        return;
    context->guard.authenticate(
        *request, [pending = Pending{context, call}](const Result<QByteArray> &token) mutable {
            kv::AuthenticateResponse response{{}, token.value_or(QByteArray())};
            token ? pending.reply(response) : pending.refuse(token.error());
        });
}

} // namespace qd::etcd::v3
