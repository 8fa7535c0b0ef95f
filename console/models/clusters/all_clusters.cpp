// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/clusters/all_clusters.h"

#include "console/client/kube/informer.h"
#include "console/models/common/object_summary.h"
#include "shared/protocol/model/cluster_event.h"

namespace qd::models {
namespace {

std::vector<Column<ClusterRow>> clusterColumns()
{
    return {{fieldText<&ClusterRow::state>},   {fieldText<&ClusterRow::name>},
            {fieldText<&ClusterRow::cluster>}, {fieldText<&ClusterRow::node>},
            {fieldText<&ClusterRow::detail>},  ageColumn<&ClusterRow::since, ClusterRow>()};
}

/// The key is empty for a row that is not listed.
ClusterRow clusterRowOf(const QString &section, const QCborMap &map)
{
    if (section == QLatin1String("nodes")) {
        const Node node = codec::fromCbor<Node>(map).value_or(Node());
        const bool isCordoned =
            node.state == Node::State::Ready && node.cordon != Node::Cordon::None;
        return {
            .key = node.id,
            .object = node.id,
            .name = shownName(node.name, node.id),
            .state = stateOf(node),
            .tone = isCordoned ? Tone::Warn : toneOf(node.state),
            .node = node.name,
            .detail = QStringList{node.address, nameOf(node.role), node.version}.join("  ·  ")};
    }
    if (section == QLatin1String("units")) {
        const Unit unit = codec::fromCbor<Unit>(map).value_or(Unit());
        return {
            unit.name,
            {},
            unit.name,
            unit.name,
            stateOf(unit),
            toneOf(unit),
            unit.global ? AllClustersTable::tr("all nodes") : unit.machineName,
            unit.description,
            unit.since};
    }
    if (section == QLatin1String("pods")) {
        const ObjectRow pod = ObjectSummary::rowOf(map.toJsonObject());
        const QString path = pod.ns + u'/' + pod.name;
        return {path,     {},       "pods/" + path, path,       pod.state,
                pod.tone, pod.node, pod.contents,   pod.created};
    }
    const ClusterEvent event = codec::fromCbor<ClusterEvent>(map).value_or(ClusterEvent());
    if (event.severity == ClusterEvent::Severity::Info)
        return {};
    const auto tone = event.severity == ClusterEvent::Severity::Error ? Tone::Bad : Tone::Warn;
    return {event.id, {},         event.subject, event.subject, event.kind,
            tone,     event.node, event.message, event.time};
}

} // namespace

struct AllClustersTable::Feed : QObject {
    ConsoleSession *session = nullptr;
    QString cluster;
    QString gap;
    QSet<QString> keys;
    bool isInterrupted = false;
    std::unique_ptr<QObject> source;
};

AllClustersTable::AllClustersTable(QObject *parent)
    : LiveTableModel(&ClusterRow::key, QLatin1String("key"), clusterColumns(), parent)
{
}

AllClustersTable::~AllClustersTable() = default;

void AllClustersTable::setClusters(Clusters *clusters)
{
    if (m_clusters)
        m_clusters->disconnect(this);
    m_clusters = clusters;
    if (clusters)
        connect(clusters, &Clusters::sessionsChanged, this, &AllClustersTable::reload);
    reload();
}

void AllClustersTable::setSection(const QString &section)
{
    if (std::exchange(m_section, section) != section)
        reload();
}

void AllClustersTable::reload()
{
    m_feeds.clear();
    attach(nullptr);
    if (m_clusters && !m_section.isEmpty()) {
        auto merged = std::make_unique<session::Subscription>();
        m_merged = merged.get();
        attach(std::move(merged));
        Q_EMIT m_merged->reset({});
        for (ConsoleSession *session : m_clusters->sessions()) {
            if (session->client() && !session->isRecorded() && !session->isKubernetesOnly())
                addFeed(*session);
        }
    }
    updateStaleness();
    Q_EMIT changed();
    Q_EMIT gapsChanged();
}

void AllClustersTable::addFeed(ConsoleSession &session)
{
    using session::Subscription;
    Feed &feed = *m_feeds.emplace_back(std::make_unique<Feed>());
    feed.session = &session;
    feed.cluster = session.profile();
    feed.gap = tr("Waiting for %1…").arg(feed.cluster);
    connect(session.staleness(), &StalenessModel::changed, &feed, [this] { updateStaleness(); });
    connect(&session, &ConsoleSession::clientChanged, &feed, [&feed] { feed.source.reset(); });
    if (m_section == QLatin1String("pods"))
        return watchPods(feed, session);
    auto rows = session.client()->subscribe(m_section == "problems" ? "events" : m_section);
    connect(rows.get(), &Subscription::reset, &feed, [this, &feed](const QList<QCborMap> &all) {
        publish(feed, all, {}, true);
        setGap(feed, {});
    });
    connect(
        rows.get(), &Subscription::changed, &feed,
        [this, &feed](const QList<QCborMap> &some, const QStringList &removed) {
            publish(feed, some, removed, false);
        });
    connect(rows.get(), &Subscription::failed, &feed, [this, &feed](const Error &error) {
        publish(feed, {}, {}, true);
        setGap(feed, tr("%1 is not included: %2").arg(feed.cluster, error.text()));
    });
    feed.source = std::move(rows);
}

void AllClustersTable::watchPods(Feed &feed, ConsoleSession &session)
{
    using kubeclient::Informer;
    auto informer = std::make_unique<Informer>(
        kubeclient::Client(kubeclient::sessionTransport(*session.client())),
        kube::resourceOf(kube::Kind::Pod), kubeclient::Query());
    connect(
        informer.get(), &Informer::changed, &feed,
        [this, &feed](const auto &added, const auto &modified, const auto &removed) {
            QList<QCborMap> rows;
            for (const QJsonObject &pod : added + modified)
                rows.append(QCborMap::fromJsonObject(pod));
            QStringList keys;
            for (const QJsonObject &pod : removed)
                keys.append(kubeclient::keyOf(pod));
            publish(feed, rows, keys, false);
        });
    connect(informer.get(), &Informer::stateChanged, &feed, [this, &feed, pods = informer.get()] {
        feed.isInterrupted = pods->state() == Informer::State::Stale;
        updateStaleness();
        setGap(
            feed, pods->state() == Informer::State::Failed
                      ? tr("%1 is not included: %2").arg(feed.cluster, pods->error().text())
                      : QString());
    });
    feed.source = std::move(informer);
}

void AllClustersTable::publish(
    Feed &feed, const QList<QCborMap> &rows, QStringList removed, bool isReset)
{
    const QString prefix = feed.cluster + u'/';
    QSet<QString> gone = isReset ? std::exchange(feed.keys, {}) : QSet<QString>();
    QList<QCborMap> converted;
    for (const QCborMap &map : rows) {
        ClusterRow row = clusterRowOf(m_section, map);
        if (row.key.isEmpty())
            continue;
        feed.keys.insert(row.key);
        gone.remove(row.key);
        row.key.prepend(prefix);
        row.cluster = feed.cluster;
        converted.append(codec::toCbor(row));
    }
    removed += gone.values();
    for (QString &key : removed) {
        feed.keys.remove(key);
        key.prepend(prefix);
    }
    Q_EMIT m_merged->changed(converted, removed);
}

void AllClustersTable::setGap(Feed &feed, const QString &gap)
{
    flush(); // so that the table is not briefly complete and empty
    feed.gap = gap;
    Q_EMIT gapsChanged();
}

QStringList AllClustersTable::gaps() const
{
    QStringList all;
    for (const auto &feed : m_feeds) {
        if (!feed->gap.isEmpty())
            all.append(feed->gap);
    }
    return all;
}

/// A stale cluster is presented to the table as a silent node that reports all of its rows.
void AllClustersTable::updateStaleness()
{
    session::Staleness merged;
    m_staleClusters.clear();
    for (const auto &feed : m_feeds) {
        const session::Staleness &staleness = feed->session->staleness()->value();
        if (staleness.isTotal() || feed->isInterrupted) {
            m_staleClusters.insert(feed->cluster);
            merged.status.silentNodes.append({feed->cluster, staleness.seconds});
        }
        for (const SilentNode &silent : staleness.status.silentNodes) {
            const QString node = feed->session->nodes()->nameOfNode(silent.nodeId);
            if (!node.isEmpty() && m_section != QLatin1String("problems"))
                merged.status.silentNodes.append({feed->cluster + u'/' + node, silent.seconds});
        }
    }
    setStaleness(merged);
}

QString AllClustersTable::reporterOf(const ClusterRow &row) const
{
    return m_staleClusters.contains(row.cluster) ? row.cluster : row.cluster + u'/' + row.node;
}

void AllClustersTable::open(const QString &key)
{
    static const QHash<QString, QString> kinds{
        {"nodes", "node"}, {"units", "unit"}, {"pods", "kube"}, {"problems", "events"}};
    const ClusterRow *const row = find(key);
    ConsoleSession *const session = row ? m_clusters->find(row->cluster) : nullptr;
    if (!session)
        return;
    const QString kind = kinds.value(m_section); // switching clusters empties this table
    const QString object = row->object;
    m_clusters->setCurrent(session);
    Q_EMIT session->showObject(kind, object, {});
}

} // namespace qd::models
