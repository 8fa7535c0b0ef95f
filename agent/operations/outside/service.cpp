// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/outside/service.h"

#include "agent/cluster/config/outside_addresses.h"
#include "agent/network/mesh/engine/members.h"
#include "agent/operations/outside/record.h"
#include "agent/store/client/operations.h"
#include "shared/base/invalid.h"
#include "shared/net/rpc/serve.h"
#include "shared/protocol/model/etcd_error.h"

#include <QCoreApplication>
#include <QHostAddress>

namespace qd::outside {
namespace {

constexpr std::chrono::milliseconds kPublishRetry{500};
/// A client tries each of them before it gives up on a node.
constexpr qsizetype kMaxDirectAddresses = 3;

/// A record that is missing or unreadable is empty, so that clients use the other addresses.
template <class Record>
Record readRecord(const store::StoreClient &store, const QString &key, api::RecordFormat format)
{
    const auto stored = store.getLocal({.key = key});
    return stored ? format.decode<Record>(stored->node.value).value_or(Record()) : Record();
}

/// IPv4 comes first.
QStringList interfaceAddresses(const api::MeshMember &member)
{
    QStringList addresses;
    for (const QString &local : member.local) {
        if (const QHostAddress ip(local.section(u'/', 0, 0));
            ip.isGlobal() && ip.scopeId().isEmpty())
            addresses.append(ip.toString());
    }
    std::ranges::stable_partition(addresses, [](const QString &ip) { return !ip.contains(u':'); });
    return addresses.mid(0, kMaxDirectAddresses);
}

Task<> publishOnce(store::StoreClient &store, QString key, api::OutsideAddresses record)
{
    const auto stored = co_await store::quorumGet(store, key);
    if (!isOkOrKeyNotFound(stored))
        co_return fail(stored.error());
    const QByteArray wanted = record.hosts.isEmpty() ? QByteArray() : kRecordFormat.encode(record);
    if (wanted == (stored ? stored->node.value : QByteArray()))
        co_return {};
    const auto request =
        wanted.isEmpty() ? store::deleteRequest(key) : store::putRequest(key, wanted);
    QD_CO_TRY(co_await store::write(store, request));
    co_return {};
}

/// Waits for a quorum.
Task<> publish(store::StoreClient &store, QString key, api::OutsideAddresses record)
{
    co_await yield();
    for (;;) {
        const auto published = co_await publishOnce(store, key, record);
        if (published)
            co_return {};
        co_await sleepFor(kPublishRetry);
    }
}

Result<api::OutsideAddresses> save(const node::NodePaths &paths, const QStringList &hosts)
{
    QD_TRY_ASSIGN(checked, node::checkOutsideAddresses(hosts));
    // What the agent will read when it restarts, so also a check that it can.
    QStringList rest;
    QD_TRY_ASSIGN(
        next, node::loadConfig(
                  QCoreApplication::arguments().mid(2), QProcessEnvironment::systemEnvironment(),
                  &rest, node::defaultConfig()));
    QD_TRY(require(
        next->outsideAddresses.isEmpty(),
        "The node has the setting outside-address, which takes precedence. Change it there"));
    QD_TRY(node::saveOutsideAddresses(paths, *checked));
    return api::OutsideAddresses{*checked};
}

} // namespace

api::NodeAddresses addressesOf(const store::StoreClient &store, const control::Member &member)
{
    const auto own =
        readRecord<api::OutsideAddresses>(store, recordKey(member.nodeId), kRecordFormat);
    const auto peer =
        readRecord<api::MeshMember>(store, mesh::memberKey(member.nodeId), mesh::kMemberFormat);
    const bool onMesh = !peer.address.isEmpty() && peer.address == member.address;
    return {
        .nodeId = member.nodeId,
        .name = member.name,
        .address = member.address,
        .controlPort = member.controlPort,
        .worker = member.worker,
        .onMesh = onMesh,
        // A worker can write anything, and these end up in commands and URLs.
        .outside = node::checkOutsideAddresses(own.hosts).value_or(QStringList()),
        .direct = onMesh ? interfaceAddresses(peer) : QStringList{member.address}};
}

control::Feature start(const control::FeatureContext &context, const node::Config &config)
{
    rpc::serve(context.methods, api::kNodeAddresses, [context](const auto &call) {
        QList<api::NodeAddresses> nodes;
        const QList<control::Member> members = context.membership.members();
        for (const control::Member &member : members) {
            if (member.nodeId == context.machineId)
                nodes.prepend(addressesOf(context.store, member));
            else if (!member.worker || !call->votersOnly)
                nodes.append(addressesOf(context.store, member));
        }
        call.reply(api::Items<api::NodeAddresses>{nodes});
    });
    rpc::serve(context.methods, api::kNodeOutsideSet, [paths = config.paths](const auto &call) {
        call.reply(save(paths, call->hosts));
    });
    auto feature = std::make_unique<QObject>();
    publish(context.store, recordKey(context.machineId), {config.outsideAddresses})
        .spawn(feature.get(), [](const Result<void> &) {});
    return feature;
}

} // namespace qd::outside
