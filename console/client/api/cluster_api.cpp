// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/api/cluster_api.h"

#include "console/client/api/snapshot.h"
#include "console/client/api/store_reading.h"
#include "console/client/session/calls.h"
#include "shared/protocol/api/methods/fleet.h"

namespace qd::session {
namespace {

std::optional<QString> unlessEmpty(const QString &text)
{
    return text.isEmpty() ? std::nullopt : std::optional(text);
}

StoreAnswer answerOf(const api::StoreChange &change)
{
    return {change.action, change.entry, {}, change.previous, false, change.index};
}

QFuture<Result<Unit>> unitOf(const QFuture<Result<api::UnitReply>> &reply)
{
    return mapResult(reply, &api::UnitReply::unit);
}

} // namespace

QFuture<Result<Listing<Node>>> ClusterApi::nodes() const
{
    return call(m_client, api::kNodeList);
}

QFuture<Result<void>> ClusterApi::nodeRemove(const QString &nodeId) const
{
    return call(m_client, api::kNodeRemove, {nodeId});
}

QFuture<Result<FleetTask>> ClusterApi::fleetPlan(const QString &id, const QString &text) const
{
    return call(m_client, api::kFleetPlan, {id, unlessEmpty(text)});
}

QFuture<Result<FleetTask>> ClusterApi::fleetRebalance() const
{
    return mapResult(
        call(m_client, api::kFleetRebalance, {QStringLiteral("begin")}),
        [](const auto &task) { return task.value_or(FleetTask()); });
}

QFuture<Result<FleetTask>> ClusterApi::fleetCancel(const QString &taskId) const
{
    return call(m_client, api::kFleetCancel, {taskId});
}

QFuture<Result<void>> ClusterApi::raftPromote(const QString &nodeId) const
{
    return call(m_client, api::kRaftPromote, {nodeId});
}

QFuture<Result<QString>> ClusterApi::raftTransfer(const QString &nodeId) const
{
    return mapResult(call(m_client, api::kRaftTransfer, {nodeId}), &api::NodeId::nodeId);
}

QFuture<Result<StoreAnswer>> ClusterApi::storeRead(const StoreGet &request) const
{
    return readEntries(
        m_client, api::toMap(api::StoreRead{request.key, request.recursive, request.quorum}));
}

QFuture<Result<StoreAnswer>> ClusterApi::storeGet(const StoreGet &request) const
{
    return mapResult(
        call(
            m_client, api::kStoreGet,
            {request.key, request.recursive, request.sorted, request.quorum, request.after}),
        [](const api::StoreContents &got) {
            return StoreAnswer{{},       got.entry, got.children, {}, got.more.value_or(false),
                               got.index};
        });
}

QFuture<Result<StoreAnswer>> ClusterApi::storeSet(const StoreWrite &request) const
{
    return mapResult(
        call(m_client, api::kStoreSet, request), [value = request.value](const auto &change) {
            StoreAnswer out = answerOf(change);
            if (!out.entry.dir)
                out.entry.value = value; // the answer has only its beginning
            return out;
        });
}

QFuture<Result<StoreAnswer>> ClusterApi::storeDelete(const StoreWrite &request) const
{
    return mapResult(call(m_client, api::kStoreDelete, request), answerOf);
}

QFuture<Result<StoreHistory>> ClusterApi::storeHistory(const QString &key, bool recursive) const
{
    return readHistory(m_client, key, recursive);
}

std::unique_ptr<ByteStream>
ClusterApi::storeWatch(const QString &key, bool recursive, std::optional<qint64> after) const
{
    return openStream(m_client, api::kStoreWatch, {key, recursive, after});
}

QFuture<Result<Listing<Unit>>> ClusterApi::units() const
{
    return snapshot(m_client, api::kUnits.name).then([](const Result<Snapshot> &all) {
        return decodeSnapshot<Unit>(all);
    });
}

QFuture<Result<Unit>> ClusterApi::unitSubmit(
    const QString &name, const QString &text, bool replace,
    const std::optional<QString> &known) const
{
    return unitOf(call(m_client, api::kUnitSubmit, {name, text, replace, known}));
}

QFuture<Result<Unit>> ClusterApi::unitLoad(const QString &name) const
{
    return unitOf(call(m_client, api::kUnitLoad, {name}));
}

QFuture<Result<Unit>> ClusterApi::unitStart(const QString &name) const
{
    return unitOf(call(m_client, api::kUnitStart, {name}));
}

QFuture<Result<void>> ClusterApi::unitDestroy(const QString &name) const
{
    return call(m_client, api::kUnitDestroy, {name});
}

QFuture<Result<FleetTask>>
ClusterApi::unitRollout(const QString &name, const UnitRollout &how) const
{
    const api::Rollout request{
        name,       how.atOnce,     how.pauseS, how.rollback, unlessEmpty(how.text),
        how.canary, how.minHealthyS};
    return how.canary != 0 ? call(m_client, api::kUnitCanary, request)
                           : call(m_client, api::kUnitRollout, request);
}

QFuture<Result<FleetTask>> ClusterApi::unitPromote(const QString &name) const
{
    return call(m_client, api::kUnitPromote, {name});
}

QFuture<Result<FleetTask>> ClusterApi::unitRollback(const QString &name) const
{
    return call(m_client, api::kUnitRollback, {name});
}

QFuture<Result<UnitSource>> ClusterApi::unitCat(const QString &name) const
{
    return call(m_client, api::kUnitCat, {name});
}

QFuture<Result<Placement>> ClusterApi::unitExplain(const QString &name) const
{
    return call(m_client, api::kUnitExplain, {name});
}

QFuture<Result<QList<UnitDiagnostic>>>
ClusterApi::unitCheck(const QString &name, const QString &text) const
{
    return mapResult(
        call(m_client, api::kUnitCheck, {name, text}), &api::UnitDiagnostics::diagnostics);
}

QFuture<Result<IssuedToken>>
ClusterApi::clusterToken(const QString &kind, const QString &role) const
{
    return call(m_client, api::kClusterToken, {kind, unlessEmpty(role)});
}

} // namespace qd::session
