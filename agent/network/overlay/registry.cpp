// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/overlay/registry.h"

#include "agent/store/client/operations.h"

namespace qd::network {
namespace {

constexpr QLatin1String kRecordDirectory("/_qd/network/nodes");

} // namespace

Registry::Registry(
    store::StoreClient &store, const Clock &clock, QString prefix, std::function<void()> changed)
    : m_store(store)
    , m_clock(clock)
    , m_prefix(std::move(prefix))
    , m_changed(std::move(changed))
    , m_networkMirror(store, m_prefix, handlers())
    , m_recordMirror(store, kRecordDirectory, handlers())
{
}

store::KeyMirror::Handlers Registry::handlers()
{
    return {
        std::bind_front(&Registry::put, this), std::bind_front(&Registry::removeBelow, this),
        m_changed};
}

Task<> Registry::load(bool quorum)
{
    for (store::Mirror *mirror : {&m_networkMirror, &m_recordMirror}) {
        if (mirror->isReady())
            continue;
        store::GetRequest request = mirror->listRequest();
        request.quorum = quorum;
        const auto listing = co_await store::get(m_store, request);
        if (!isOkOrKeyNotFound(listing))
            co_return fail(listing.error().during("Cannot read " + request.key));
        mirror->startFrom(listing);
    }
    co_return {};
}

bool Registry::includes(const store::Event &write) const
{
    const bool isRecord = store::isAtOrBelow(write.node.key, kRecordDirectory);
    return (isRecord ? m_recordMirror : m_networkMirror).index() >= write.node.modifiedIndex;
}

std::optional<Lease> Registry::leaseOf(const QString &nodeId) const
{
    const auto stored = m_records.constFind(nodeId);
    if (stored == m_records.cend())
        return std::nullopt;
    const auto lease = m_leases.constFind(stored->record.subnet);
    if (lease == m_leases.cend() || lease->holder.publicIp != stored->record.publicIp)
        return std::nullopt;
    return *lease;
}

QString Registry::configKey() const
{
    return m_prefix + QStringLiteral("/config");
}

QString Registry::leaseKey(const Subnet &subnet) const
{
    return m_prefix + QStringLiteral("/subnets/") + subnet.text('-');
}

QString Registry::recordKey(const QString &nodeId)
{
    return QString(kRecordDirectory) + u'/' + nodeId;
}

void Registry::put(const store::Node &node)
{
    const QString name = node.key.section(u'/', -1);
    if (node.key == configKey()) {
        m_config = node.value;
    } else if (node.key == recordKey(name)) {
        if (const auto record = parseNodeRecord(node.value))
            m_records.insert(name, {*record, node.modifiedIndex});
    } else if (const auto subnet = parseLeaseName(name); subnet && node.key == leaseKey(*subnet)) {
        Lease lease{
            *subnet, parseLeaseValue(node.value).value_or(LeaseHolder()), node.createdIndex,
            node.modifiedIndex};
        if (node.ttl)
            lease.expiresMs = m_clock.monotonicMs() + *node.ttl * 1000;
        lease.expirationUs = node.expirationUs;
        m_leases.insert(*subnet, lease);
    }
}

void Registry::removeBelow(const QString &key)
{
    if (store::isAtOrBelow(configKey(), key))
        m_config.reset();
    m_leases.removeIf([&](QMap<Subnet, Lease>::iterator it) {
        return store::isAtOrBelow(leaseKey(it.key()), key);
    });
    m_records.removeIf([&](QMap<QString, StoredRecord>::iterator it) {
        return store::isAtOrBelow(recordKey(it.key()), key);
    });
}

} // namespace qd::network
