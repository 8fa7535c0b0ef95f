// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/overlay/registry.h"

namespace qd::network {
namespace {

constexpr QLatin1String kRecordDirectory("/_qd/network/nodes");

bool isAtOrBelow(const QString &key, const QString &directory)
{
    return key == directory || directory == u"/" || key.startsWith(directory + u'/');
}

} // namespace

Registry::Registry(
    store::StoreClient &store, const Clock &clock, QString prefix, std::function<void()> changed)
    : m_store(store)
    , m_clock(clock)
    , m_prefix(std::move(prefix))
    , m_changed(std::move(changed))
    , m_networkMirror(store, {.key = m_prefix}, callbacksFor(m_prefix))
    , m_recordMirror(store, {.key = kRecordDirectory}, callbacksFor(kRecordDirectory))
{
}

store::Mirror::Callbacks Registry::callbacksFor(const QString &root)
{
    const auto reset = [this, root](const store::Node *listing) {
        removeBelow(root);
        if (listing)
            put(*listing);
        m_changed();
    };
    const auto changed = [this, root](const store::Event &event) {
        if (store::isRemoval(event))
            removeBelow(isAtOrBelow(root, event.node.key) ? root : event.node.key);
        else
            put(event.node);
        m_changed();
    };
    return {reset, changed, {}};
}

Task<> Registry::load(bool quorum)
{
    for (store::Mirror *mirror : {&m_networkMirror, &m_recordMirror}) {
        if (mirror->isReady())
            continue;
        store::GetRequest request = mirror->listRequest();
        request.quorum = quorum;
        auto read =
            fromCallback<store::Event>([&](const auto &done) { m_store.get(request, done); });
        const auto listing = co_await read;
        constexpr int keyNotFound = 100;
        if (!listing && listing.error().code != store::etcdErrorCode(keyNotFound))
            co_return fail(listing.error().during("Cannot read " + request.key));
        mirror->startFrom(listing);
    }
    co_return {};
}

bool Registry::includes(const store::Event &write) const
{
    const bool isRecord = isAtOrBelow(write.node.key, kRecordDirectory);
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
    } else if (
        node.key == m_prefix || node.key == m_prefix + "/subnets" || node.key == kRecordDirectory) {
        for (const store::Node &child : node.children)
            put(child);
    }
}

void Registry::removeBelow(const QString &key)
{
    if (isAtOrBelow(configKey(), key))
        m_config.reset();
    m_leases.removeIf(
        [&](QMap<Subnet, Lease>::iterator it) { return isAtOrBelow(leaseKey(it.key()), key); });
    m_records.removeIf([&](QMap<QString, StoredRecord>::iterator it) {
        return isAtOrBelow(recordKey(it.key()), key);
    });
}

} // namespace qd::network
