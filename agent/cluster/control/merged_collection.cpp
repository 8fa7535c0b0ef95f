// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/control/merged_collection.h"

#include "agent/cluster/control/collection_relay.h"

namespace qd::control {
namespace {

constexpr int kMemberTickMs = 1'000;
/// A node without the collection gets it only through an upgrade or a restart.
constexpr int kUnsupportedRetryTicks = 10;

QByteArray markedStale(const QByteArray &row)
{
    QCborMap fields = QCborValue::fromCbor(row).toMap();
    fields.insert(QLatin1String("stale"), true);
    return fields.toCborValue().toCbor();
}

} // namespace

QString NodeFailure::text() const
{
    // These errors already name the node.
    return error.code == code::nodeUnreachable ? error.text()
                                               : nodeName + QLatin1String(": ") + error.text();
}

MergedCollection::MergedCollection(Source source)
    : m_source(std::move(source))
{
    if (m_source.local) {
        const rpc::LiveCollection *const local = m_source.local->get();
        copyRows(m_local, *local, false);
        connect(local, &LiveCollection::advanced, this, [this, local] {
            copyRows(m_local, *local, false);
        });
    }
    m_settleTimer.setSingleShot(true);
    connect(&m_settleTimer, &QTimer::timeout, this, [this] {
        m_isSettled = true;
        Q_EMIT settled();
    });
    m_settleTimer.start(kMaxWaitMs);
    connect(&m_memberTimer, &QTimer::timeout, this, &MergedCollection::followMembers);
    m_memberTimer.start(kMemberTickMs);
    followMembers();
}

MergedCollection::~MergedCollection() = default;

void MergedCollection::followMembers()
{
    QSet<QString> others;
    for (const Member &member : m_source.nodes.members())
        others.insert(member.nodeId);
    others.remove(m_source.nodes.self());
    for (auto it = m_remote.begin(); it != m_remote.end();) {
        if (others.contains(it->first)) {
            ++it;
            continue;
        }
        for (const QString &key : std::as_const(it->second.keys))
            removeRow(key);
        it = m_remote.erase(it);
    }
    // All feeds exist before the first subscription, which may fail at once.
    for (const QString &nodeId : std::as_const(others))
        m_remote.try_emplace(nodeId);
    for (auto &[nodeId, feed] : m_remote) {
        if (!feed.relay || (feed.retryTicks > 0 && --feed.retryTicks == 0))
            subscribe(nodeId, feed);
    }
    settleIfComplete();
}

void MergedCollection::subscribe(const QString &nodeId, Feed &feed)
{
    feed.relay = std::make_unique<CollectionRelay>(
        m_source.nodes.links(), nodeId, m_source.collection, QCborMap(), m_source.keyField);
    const auto copy = [this, &feed] { copyRows(feed, *feed.relay, !feed.relay->isCurrent()); };
    connect(feed.relay.get(), &CollectionRelay::currentChanged, this, copy);
    connect(feed.relay.get(), &LiveCollection::advanced, this, copy);
    // After its first snapshot, the relay reconnects by itself.
    feed.relay->start([this, &feed](const Result<void> &started) {
        feed.hasAnswered = true;
        feed.error = started ? std::nullopt : std::optional(started.error());
        if (!started)
            feed.retryTicks =
                started.error().code == code::unsupported ? kUnsupportedRetryTicks : 1;
        settleIfComplete();
    });
}

void MergedCollection::copyRows(Feed &feed, const rpc::LiveCollection &from, bool isStale)
{
    for (const QString &key : std::as_const(feed.keys)) {
        if (!from.contains(key))
            removeRow(key);
    }
    for (auto row = from.rows().begin(); row != from.rows().end(); ++row)
        setRow(row.key(), isStale ? markedStale(row.value()) : row.value());
    feed.keys = from.keys();
}

void MergedCollection::settleIfComplete()
{
    const auto hasAnswered = [](const auto &entry) { return entry.second.hasAnswered; };
    if (!m_isSettled && std::ranges::all_of(m_remote, hasAnswered))
        m_settleTimer.start(0);
}

QList<NodeFailure> MergedCollection::failures() const
{
    QList<NodeFailure> failures;
    for (const Member &member : m_source.nodes.members()) {
        if (member.nodeId == m_source.nodes.self() && !m_source.local)
            failures.append({member.nodeId, member.name, m_source.local.error()});
        const auto entry = m_remote.find(member.nodeId);
        if (entry == m_remote.end() || entry->second.relay->isCurrent())
            continue;
        const QString silence = entry->second.hasAnswered
                                    ? QStringLiteral("The connection to %1 was lost")
                                    : QStringLiteral("%1 did not respond in time");
        const Error unreachable{code::nodeUnreachable, silence.arg(member.name), {}, nullptr};
        failures.append({member.nodeId, member.name, entry->second.error.value_or(unreachable)});
    }
    return failures;
}

QByteArrayList MergedCollection::rowsOf(const QString &nodeId) const
{
    const auto entry = m_remote.find(nodeId);
    const Feed *const feed = nodeId == m_source.nodes.self() ? &m_local
                             : entry != m_remote.end()       ? &entry->second
                                                             : nullptr;
    QByteArrayList result;
    for (const QString &key : feed ? feed->keys : QStringList()) {
        if (contains(key))
            result.append(rows().value(key));
    }
    return result;
}

} // namespace qd::control
