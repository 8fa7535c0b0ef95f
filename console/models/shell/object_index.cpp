// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/shell/object_index.h"

#include "console/client/api/cluster_api.h"
#include "console/client/kube/client.h"
#include "console/client/kube/discovery.h"
#include "console/models/common/fuzzy_match.h"
#include "shared/protocol/api/methods/containers.h"
#include "shared/protocol/api/methods/images.h"
#include "shared/protocol/api/methods/releases.h"

#include <QRegularExpression>

namespace qd::models {
namespace {

/// Keeps the best results, and builds only those that are good enough so far.
class BestMatches {
public:
    BestMatches(const QString &query, int limit)
        : m_matcher(query)
        , m_limit(limit)
    {
    }

    template <class Describe>
    void offer(const QString &name, Describe describe)
    {
        const int score = m_matcher.score(name);
        if (score < 0 || m_limit <= 0 || (m_scores.size() == m_limit && score <= m_scores.last()))
            return;
        const qsizetype at =
            std::upper_bound(m_scores.cbegin(), m_scores.cend(), score, std::greater<>()) -
            m_scores.cbegin();
        QVariantMap result = describe();
        result.insert({{"name", name}, {"score", score}});
        m_scores.insert(at, score);
        m_results.insert(at, result);
        if (m_scores.size() > m_limit) {
            m_scores.removeLast();
            m_results.removeLast();
        }
    }
    QVariantList results() const { return m_results; }

private:
    FuzzyMatcher m_matcher;
    int m_limit;
    QList<int> m_scores;
    QVariantList m_results;
};

/// The keys and containers behind Kubernetes objects, which are found only by their prefix.
bool isInternalName(const QString &name)
{
    static const QRegularExpression uuid("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}");
    return name.startsWith(u"/registry/") ||
           (name.size() > 36 && name[0] != u'/' && name.contains(uuid));
}

QVariantMap describeTableRow(const QString &kind, const QString &key, const QString &detail)
{
    return {{"kind", kind},      {"type", kind},  {"key", key},
            {"node", QString()}, {"rowKey", key}, {"detail", detail}};
}

} // namespace

void ObjectIndex::setClient(session::Client *client)
{
    m_client = client;
    reload();
}

void ObjectIndex::setActive(bool active)
{
    if (std::exchange(m_active, active) != active)
        reload();
}

void ObjectIndex::reload()
{
    m_requests = std::make_unique<QObject>();
    m_sources.clear();
    m_pending.clear();
    m_incomplete.clear();
    m_storeRequests = 0;
    m_storePages = 0;
    if (m_active && m_client) {
        subscribe(api::kContainers.name, "container", "id", "name");
        subscribe(api::kImages.name, "image", "id", "name");
        subscribe(api::kUpdateChannels.name, "channel", "name", "name");
        subscribe(api::kUpdateGroups.name, "updateGroup", "name", "name");
        subscribe(api::kReleases.name, "release", "id", "version");
        listKubernetes();
        m_sources["key"].kind = "key";
        listStore("/", "");
    }
    Q_EMIT changed();
}

void ObjectIndex::finishLoading(const QString &type, bool complete)
{
    m_pending.removeOne(type);
    if (!complete && !m_incomplete.contains(type))
        m_incomplete.append(type);
    Q_EMIT changed();
}

void ObjectIndex::subscribe(
    const char *collection, const char *kind, const char *keyField, const char *name)
{
    m_sources[kind].kind = kind;
    m_pending.append(kind);
    const auto update = [=, this](const QList<QCborMap> &rows, const QStringList &removedKeys) {
        auto &objects = m_sources[kind].objects;
        for (const QString &key : removedKeys)
            objects.remove(key);
        for (const QCborMap &row : rows) {
            const auto text = [&row](const char *field) {
                return row.value(QLatin1String(field)).toString();
            };
            const QString node = text("node");
            const QString detail =
                node.isEmpty() ? text("board") : session()->nodes()->nameOfNode(node);
            objects.insert(text(keyField), {text(name), text(name), node, detail});
        }
        finishLoading(kind, true);
    };
    session::Subscription *rows = m_client->subscribe(QLatin1String(collection)).release();
    rows->setParent(m_requests.get());
    connect(rows, &session::Subscription::changed, this, update);
    connect(rows, &session::Subscription::reset, this, [=, this](const QList<QCborMap> &all) {
        m_sources[kind].objects.clear();
        update(all, {});
    });
    connect(rows, &session::Subscription::failed, this, [=, this] { finishLoading(kind, false); });
}

void ObjectIndex::listKubernetes()
{
    const auto transport = kubeclient::sessionTransport(*m_client);
    if (!transport)
        return;
    const kubeclient::Client client(transport);
    for (const char *name :
         {"Deployment", "StatefulSet", "DaemonSet", "Job", "ReplicaSet", "ReplicationController",
          "Pod", "Service", "ConfigMap"}) {
        const kube::Resource *type = kubeclient::findBuiltIn(name);
        if (!type)
            continue;
        m_pending.append(name);
        const auto take = [=, this](const Result<kubeclient::Listing> &listing) {
            Source &source = m_sources[name];
            source.kind = "kube";
            for (const QJsonObject &item : listing ? listing->items : QList<QJsonObject>()) {
                const QJsonObject metadata = item.value("metadata").toObject();
                const QString ns = metadata.value("namespace").toString();
                const QString own = metadata.value("name").toString();
                const QString path = u'/' + ns + u'/' + own;
                source.objects.insert(name + path, {own, type->plural + path, {}, ns});
            }
            // notFound: the Kubernetes API is off or lacks the kind, so there is nothing to find.
            finishLoading(
                name, listing || listing.error().code == code::notFound ||
                          listing.error().code == u"kube.NotFound");
        };
        client.list(*type, {}).spawn(m_requests.get(), take);
    }
}

void ObjectIndex::listStore(const QString &directory, const QString &after)
{
    if (++m_storeRequests > kMaxStoreRequests) {
        if (!m_incomplete.contains("key"))
            m_incomplete.append("key");
        return;
    }
    ++m_storePages;
    const auto take = [=, this](const Result<session::StoreAnswer> &page) {
        for (const StoreEntry &entry : page ? page->children : QList<StoreEntry>()) {
            m_sources["key"].objects.insert(entry.key, {entry.key, entry.key, {}, {}});
            if (entry.dir)
                listStore(entry.key, "");
        }
        if (page && page->more && !page->children.isEmpty())
            listStore(directory, page->children.last().key);
        --m_storePages;
        finishLoading("key", bool(page));
    };
    fromFuture(session::ClusterApi(*m_client).storeGet({directory, false, true, false, after}))
        .spawn(m_requests.get(), take);
}

int ObjectIndex::score(const QString &query, const QString &text) const
{
    return FuzzyMatcher(query).score(text);
}

QVariantList ObjectIndex::search(const QString &query, const QStringList &kinds, int limit) const
{
    if (!session())
        return {};
    const auto wanted = [&kinds](const QString &kind) {
        return kinds.isEmpty() || kinds.contains(kind);
    };
    BestMatches best(query, limit);
    const NodesModel &nodes = *session()->nodes();
    if (wanted("node"))
        nodes.forEach([&](const Node &node) {
            best.offer(nodes.nameOfNode(node.id), [&] {
                return describeTableRow("node", node.id, node.address);
            });
        });
    if (wanted("unit"))
        session()->units()->forEach([&](const Unit &unit) {
            best.offer(
                unit.name, [&] { return describeTableRow("unit", unit.name, unit.machineName); });
        });
    for (const auto &entry : m_sources) {
        const Source &source = entry.second;
        if (!wanted(source.kind))
            continue;
        for (auto object = source.objects.cbegin(); object != source.objects.cend(); ++object) {
            if (isInternalName(object->name) &&
                !(query.size() > 3 && object->name.startsWith(query.left(4))))
                continue;
            best.offer(object->name, [&] {
                return QVariantMap{{"kind", source.kind},    {"type", entry.first},
                                   {"key", object->key},     {"node", object->node},
                                   {"rowKey", object.key()}, {"detail", object->detail}};
            });
        }
    }
    return best.results();
}

} // namespace qd::models
