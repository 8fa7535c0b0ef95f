// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/addresses/allocator.h"

#include "agent/cluster/control/event_sink.h"
#include "agent/cluster/control/interfaces.h"
#include "agent/kube/nodes/mesh_members.h"
#include "agent/network/overlay/engine/flannel_options.h"
#include "agent/network/overlay/engine/network_config.h"
#include "agent/operations/addresses/engine/allocation.h"
#include "agent/operations/addresses/engine/pool_site.h"
#include "agent/operations/addresses/engine/services.h"
#include "shared/base/invalid.h"

namespace qd::addresses {
namespace {

constexpr char kClaimDirectory[] = "/_qd/operations/shared/address-claims";
constexpr char kGrantDirectory[] = "/_qd/operations/shared/address-grants";
constexpr int kAllocationDelayMs = 20;

Result<void> checkApart(const Pool &pool, const network::Subnet &subnet, const QString &name)
{
    return require(
        !pool.overlaps({subnet.address, Ipv4(subnet.address + subnet.size() - 1)}),
        "The ranges overlap the " + name + " network " + subnet.text());
}

bool needsMode(const kube::State &state, const QString &mode)
{
    return state.find(kube::systemNamespaceKey()) && kube::poolModeOf(state) != mode;
}

} // namespace

Allocator::Allocator(const operations::Context &context, const operations::Records<Table> &table)
    : m_context(context)
    , m_table(table)
    , m_store(context.agent.store)
    , m_claims(m_store, kClaimDirectory)
    , m_grants(m_store, kGrantDirectory)
    , m_controller(
          context.runtime, {.name = "addresses",
                            .scope = operations::Scope::LeaderWithPods,
                            .records = {&m_table, &m_claims, &m_grants},
                            .isRelevant =
                                [this](const kube::Change &change) {
                                    return m_table.indexOf() != 0 &&
                                           concernsAddresses(m_context.kubernetes.state(), change);
                                },
                            .delayMs = kAllocationDelayMs,
                            .step = std::bind_front(&Allocator::decide, this)})
{
}

Task<Table> Allocator::edit(Decide change)
{
    Table before;
    Table after;
    const store::KeyEdit apply = [&](const Result<QByteArray> &stored) -> Result<QByteArray> {
        QD_TRY_ASSIGN(table, parseTable(stored.value_or(QByteArray())));
        after = before = *table;
        QD_TRY(change(after));
        return formatTable(after);
    };
    auto editing = store::editKey(m_store, kTableKey, apply);
    QD_CO_TRY(co_await editing);
    recordChanges(before, after);
    co_return after;
}

Task<Table> Allocator::setPool(api::AddressPoolSet settings)
{
    auto pool = parsePool(settings);
    QD_CO_TRY(pool);
    QD_CO_TRY(co_await checkRanges(*pool));
    followSite(*pool, kube::nodes::meshMembers(m_store));
    const Decide change = [&pool](Table &table) { return addresses::setPool(table, *pool); };
    QD_CO_TRY_ASSIGN(table, co_await edit(change));
    QD_CO_TRY(co_await publishMode(table->mode())); // before the user's next Service
    co_return table;
}

Task<Table> Allocator::removePool(api::AddressPoolRemove request)
{
    return edit([request = std::move(request)](Table &table) {
        return addresses::removePool(table, request);
    });
}

Task<Table> Allocator::setApi(std::optional<QString> request)
{
    return edit([this, request = std::move(request)](Table &table) -> Result<void> {
        QList<Allocation> requests;
        if (request)
            requests.append(Allocation{kApiOwner, *request});
        for (const Allocation &each : std::as_const(table.allocations)) {
            if (each.owner != kApiOwner)
                requests.append(
                    {each.owner, each.request, each.nodes, each.port, {}, {}, each.message});
        }
        allocate(table, requests, nodeAddresses(table));
        const Allocation *own = table.find(kApiOwner);
        if (own && own->address.isEmpty())
            return fail(code::conflict, own->message + ". See qdctl address pool list");
        return {};
    });
}

Task<> Allocator::checkRanges(Pool pool)
{
    const QString key = network::kDefaultPrefix + "/config";
    const auto stored = co_await store::quorumGet(m_store, key);
    if (!isOkOrKeyNotFound(stored))
        co_return fail(stored.error());
    if (const auto pods = network::parseNetworkConfig(stored ? stored->node.value : QByteArray()))
        QD_CO_TRY(checkApart(pool, pods->network, "pod"));
    for (const QString &address : nodeAddresses())
        QD_CO_TRY(require(!pool.contains(address), address + " is the address of a node"));
    QD_CO_TRY(checkOnMesh(pool, kube::nodes::meshMembers(m_store)));
    co_return checkApart(pool, m_context.kubernetes.state().serviceRange(), "Service");
}

QSet<QString> Allocator::nodeAddresses(const Table &table) const
{
    QSet<QString> all{m_context.agent.workloads.nodeIp};
    for (const control::Member &member : m_context.agent.membership.members())
        all.insert(member.address);
    // A worker writes its own status, which therefore must not take an address from its owner.
    for (const auto &[key, node] : m_context.kubernetes.state().all(kube::Kind::Node)) {
        const QString reported =
            kube::stringAt(kube::objectsAt(node->json, "status.addresses").value(0), "address");
        if (std::ranges::count(table.allocations, reported, &Allocation::address) == 0)
            all.insert(reported);
    }
    return all;
}

void Allocator::decide(operations::Step &step)
{
    const Result<Table> stored = m_table.get(); // health reports an error
    if (!stored || (m_table.indexOf() == 0 && m_claims.all().isEmpty()))
        return;
    Table table = *stored;
    const MeshMembers members = kube::nodes::meshMembers(m_store);
    for (Pool &pool : table.pools)
        followSite(pool, members);
    QList<Allocation> requests;
    if (const Allocation *own = table.find(kApiOwner))
        requests.append(Allocation{own->owner, own->request});
    for (const auto &[owner, claim] : m_claims.all().asKeyValueRange())
        requests.append(parseClaim(owner, claim));
    requests += serviceRequests(m_context.kubernetes.state(), table);
    allocate(table, requests, nodeAddresses());
    if (formatTable(table) != formatTable(*stored))
        step.act("table", replace(*stored, table, m_table.indexOf()));
    else
        publish(step, table);
}

Task<> Allocator::replace(Table before, Table after, quint64 index)
{
    const auto write = store::ifUnchanged(store::putRequest(kTableKey, formatTable(after)), index);
    QD_CO_TRY(co_await store::write(m_store, write));
    recordChanges(before, after);
    co_return {};
}

void Allocator::publish(operations::Step &step, const Table &table)
{
    QMap<QString, QByteArray> grants;
    for (const Allocation &each : table.allocations) {
        if (!each.isService() && !each.address.isEmpty())
            grants.insert(each.owner, each.address.toLatin1());
    }
    // One at a time, and removals first, because their addresses may have new owners.
    for (const QString &owner : m_grants.all().keys()) {
        if (!grants.contains(owner))
            return step.act(owner, m_grants.remove(owner));
    }
    for (const auto &[owner, address] : grants.asKeyValueRange()) {
        if (m_grants.all().value(owner) != address)
            return step.act(
                owner,
                operations::commit(m_store, store::putRequest(m_grants.keyOf(owner), address)));
    }
    const kube::State &state = m_context.kubernetes.state();
    if (needsMode(state, table.mode()))
        return step.act("mode", publishMode(table.mode()));
    for (const auto &[key, service] : state.all(kube::Kind::Service)) {
        const auto update = [table, owner = ownerOf(key), nowMs = step.wallMs](QJsonObject &json) {
            setServiceStatus(json, table.find(owner), nowMs);
            return Result<void>();
        };
        if (QJsonObject json = service->json; update(json) && json != service->json)
            step.act(ownerOf(key), publishStatus(service, update));
    }
}

Task<> Allocator::publishMode(QString mode)
{
    if (!needsMode(m_context.kubernetes.state(), mode))
        co_return {};
    auto writing = m_context.kubernetes.api.mutate(
        kube::systemNamespaceKey(), {}, [mode](QJsonObject &object) -> Result<void> {
            const QJsonValue value =
                mode.isEmpty() ? QJsonValue(QJsonValue::Undefined) : QJsonValue(mode);
            kube::setEntry(object, "metadata.annotations", kube::kPoolModeAnnotation, value);
            return {};
        });
    QD_CO_TRY(co_await writing);
    co_return {};
}

Task<> Allocator::publishStatus(kube::ObjectPtr service, kube::Mutation update)
{
    QD_CO_TRY(co_await m_context.kubernetes.api.mutate(service->key, service->uid, update));
    co_return {};
}

void Allocator::recordChanges(const Table &before, const Table &after)
{
    const auto recordMissing =
        [this](const Table &from, const Table &other, const char *kind, const char *verb) {
            for (const Allocation &each : from.allocations) {
                const Allocation *same = other.find(each.owner);
                if (each.address.isEmpty() || (same && same->address == each.address))
                    continue;
                m_context.agent.events.record(
                    {.severity = ClusterEvent::Severity::Info,
                     .kind = kind,
                     .subject = each.owner,
                     .message = each.owner + verb + each.address});
            }
        };
    recordMissing(before, after, "address.released", " released ");
    recordMissing(after, before, "address.assigned", " was assigned ");
}

} // namespace qd::addresses
