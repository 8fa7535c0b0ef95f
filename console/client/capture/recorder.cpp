// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/capture/recorder.h"

#include "console/client/kube/discovery.h"
#include "console/client/session/remote_subscription.h"
#include "shared/formats/kube/json.h"
#include "shared/os/libc/libc.h"
#include "shared/protocol/api/catalog.h"

#include <QCborArray>
#include <QDeadlineTimer>

namespace qd::capture {
namespace {

using namespace std::chrono_literals;
using Kind = Capture::Kind;

constexpr auto kMaxSnapshotWait = 10s;
constexpr qsizetype kLargeSnapshotRows = 10'000;
constexpr qsizetype kMaxNodeHistories = 50;

// An allow list: the store, the audit log, access, ConfigMaps and Secrets are not on it.
constexpr const char *kRecordedCollections[] = {
    "nodes",          "units",           "raft",
    "quorum",         "events",          "fleetTasks",
    "containers",     "images",          "overlayNodes",
    "subnetLeases",   "nodeUpdates",     "releases",
    "updateChannels", "updateGroups",    "updateInstances",
    "rebootQueues",   "versionHistory",  "nodeUsage",
    "podGroups",      "health",          "ingressSettings",
    "ingressRoutes",  "tlsCertificates", "incidents",
    "states",         "nodeStates"};
constexpr const char *kRecordedKinds[] = {
    "Namespace",
    "Pod",
    "Service",
    "Deployment",
    "ReplicaSet",
    "ReplicationController",
    "DaemonSet",
    "StatefulSet",
    "Job",
    "Event",
    "CronJob/batch",
    "Ingress/networking.k8s.io",
    "PersistentVolumeClaim"};
// They tell which application an object belongs to, and its state. Others may hold secrets.
constexpr const char *kRecordedAnnotations[] = {"deployment.kubernetes.io/revision",
                                                "app.quarterdeck/owner",
                                                "app.quarterdeck/source",
                                                "app.quarterdeck/stopped",
                                                "meta.helm.sh/release-name",
                                                "meta.helm.sh/release-namespace"};

kube::Resource recordedType(const QString &kind)
{
    if (const kube::Resource *const builtIn = kubeclient::findBuiltIn(kind))
        return *builtIn;
    const QString name = kind.section(u'/', 0, 0);
    return {
        {},
        name,
        kind.section(u'/', 1),
        name.toLower() + (name.endsWith(u's') ? "es" : "s"),
        {},
        kube::Resource::Namespaced};
}

QString sourceOf(const kube::Resource &type)
{
    return QLatin1String("kube.") + type.plural;
}

QString keyFieldOf(const QString &collection)
{
    static const QHash<QString, QString> fields = [] {
        QHash<QString, QString> all;
        for (const api::CollectionInfo &info : api::catalog().collections)
            all.insert(info.name, info.keyField);
        return all;
    }();
    return fields.value(collection, QStringLiteral("key"));
}

QCborValue redactValue(const QCborValue &value)
{
    if (!value.isArray())
        return value.isMap() ? redact(value.toMap()) : value;
    QCborArray items;
    for (const QCborValue &item : value.toArray())
        items.append(redactValue(item));
    return items;
}

QCborValue filterStrings(const QCborValue &value, Recorder::TextFilter filter)
{
    if (value.isArray()) {
        QCborArray items;
        for (const QCborValue &item : value.toArray())
            items.append(filterStrings(item, filter));
        return items;
    }
    if (!value.isMap())
        return value.isString() ? filter(value.toString()) : value;
    const QCborMap fields = value.toMap();
    QCborMap filtered;
    for (const auto &field : fields)
        filtered.insert(QCborValue(field.first), filterStrings(field.second, filter));
    return filtered;
}

Capture::Rows
encodeRows(const QString &source, const QList<QCborMap> &rows, const QStringList &removed)
{
    const bool isKube = source.startsWith(QLatin1String("kube."));
    const bool isRedacted = isKube || source == QLatin1String("containers");
    const QString field = keyFieldOf(source);
    Capture::Rows encoded;
    for (const QString &key : removed)
        encoded.insert(key, {});
    for (const QCborMap &row : rows) {
        encoded.insert(
            isKube ? kubeclient::keyOf(row.toJsonObject())
                   : row.value(field).toVariant().toString(),
            (isRedacted ? redact(row) : row).toCborValue().toCbor());
    }
    return encoded;
}

} // namespace

QCborMap redact(QCborMap row)
{
    const QLatin1String annotations("annotations");
    const QCborMap all = row.take(annotations).toMap();
    for (const char *field : {"env", "command", "args", "httpHeaders", "managedFields"})
        row.remove(QLatin1String(field));
    QCborMap kept;
    for (const auto &field : std::as_const(row))
        kept.insert(QCborValue(field.first), redactValue(field.second));
    for (const char *name : kRecordedAnnotations) {
        if (const QCborValue value = all.value(QLatin1String(name)); value.isString())
            kept[annotations][QLatin1String(name)] = value;
    }
    return kept;
}

Recorder::Recorder(session::Client &client, const Clock &clock, TextFilter filter)
    : m_client(client)
    , m_clock(clock)
    , m_filter(filter)
    , m_kube(kubeclient::sessionTransport(client))
{
    m_worker.setMaxThreadCount(1);
    connect(&client, &session::Client::stateChanged, this, &Recorder::recordSession);
    recordSession();
}

Recorder::~Recorder()
{
    m_worker.clear();
}

void Recorder::record(
    const QString &source, Kind kind, const QList<QCborMap> &rows, const QStringList &removed)
{
    m_awaited.remove(source);
    if (onRows && !rows.isEmpty())
        onRows(source);
    if (!m_usesKube && !rows.isEmpty() && source == QLatin1String("podGroups"))
        startKube();
    m_worker.start([this, time = m_clock.wallUs() / 1000, source, kind, pending = rows,
                    removed]() mutable {
        const bool isLarge = pending.size() >= kLargeSnapshotRows;
        for (qsizetype i = 0; m_filter && source != kRepliesSource && i < pending.size(); ++i)
            pending[i] = filterStrings(pending[i], m_filter).toMap();
        m_capture.add(time, source, kind, encodeRows(source, std::exchange(pending, {}), removed));
        const bool isFull = m_capture.historyBytes() > kMaxHistoryBytes;
        if (isFull)
            m_capture.trim();
        if (isLarge || isFull)
            libc::releaseFreeMemory();
    });
}

void Recorder::recordSession()
{
    const bool connected = m_client.state() == session::Client::State::Connected;
    const QCborMap welcome = m_client.welcome();
    if (welcome.isEmpty()) // never connected
        return;
    QCborMap row{{QStringLiteral("connected"), connected}};
    for (const QLatin1String field : {QLatin1String("cluster"), QLatin1String("node")})
        row.insert(field, welcome.value(field));
    record(kSessionSource, Kind::Reset, {row});
    if (connected && m_usesKube)
        startKube();
}

void Recorder::startKube()
{
    m_usesKube = true;
    for (const char *kind : kRecordedKinds)
        probe(recordedType(kind));
}

void Recorder::tap(const QString &collection, session::Subscription &subscription)
{
    using session::Subscription;
    m_tapped.insert(collection);
    m_awaited.insert(collection);
    connect(&subscription, &Subscription::reset, this, [=, this](const QList<QCborMap> &rows) {
        record(collection, Kind::Reset, rows);
    });
    connect(
        &subscription, &Subscription::changed, this,
        [=, this](const QList<QCborMap> &rows, const QStringList &removed) {
            record(collection, Kind::Delta, rows, removed);
        });
    connect(&subscription, &Subscription::failed, this, [=, this] {
        record(collection, Kind::Missing);
    });
    if (auto *const remote = qobject_cast<session::RemoteSubscription *>(&subscription)) {
        connect(remote, &session::RemoteSubscription::pageReceived, this, [=, this] {
            remote->disconnect(this);
            m_oversized.insert(collection);
            record(collection, Kind::Missing);
        });
    }
}

void Recorder::start()
{
    if (std::exchange(m_started, true))
        return;
    for (const char *collection : kRecordedCollections) {
        if (!m_tapped.contains(collection))
            tap(collection, *m_subscriptions.emplace_back(m_client.subscribe(collection)));
    }
}

void Recorder::recordObjects(
    const kube::Resource &type, Kind kind, const QList<QJsonObject> &objects,
    const QList<QJsonObject> &removed)
{
    QList<QCborMap> rows;
    for (const QJsonObject &object : objects)
        rows.append(QCborMap::fromJsonObject(object));
    QStringList keys;
    for (const QJsonObject &object : removed)
        keys.append(kubeclient::keyOf(object));
    record(sourceOf(type), kind, rows, keys);
}

/// An informer keeps every object, so a kind is watched only if one page holds all of it.
void Recorder::probe(const kube::Resource &type)
{
    if (m_informers.contains(type.plural))
        return;
    kubeclient::Request request{.path = type.path()};
    request.add("limit", QString::number(kMaxWatchedObjects));
    m_awaited.insert(sourceOf(type));
    m_kube.send(request).spawn(this, [this, type](const Result<kubeclient::Written> &page) {
        if (m_informers.contains(type.plural))
            return;
        if (page && kube::stringAt(page->object, "metadata.continue").isEmpty())
            watch(type);
        else
            record(sourceOf(type), Kind::Missing);
    });
}

void Recorder::watch(const kube::Resource &type)
{
    using kubeclient::Informer;
    auto &slot = m_informers[type.plural];
    slot = std::make_unique<Informer>(m_kube, type, kubeclient::Query());
    const Informer *const informer = slot.get();
    connect(informer, &Informer::stateChanged, this, [=, this] {
        // While the connection is lost, the whole capture is shown as stale.
        if (informer->state() == Informer::State::Live)
            recordObjects(type, Kind::Reset, informer->objects().values());
        else if (m_client.state() == session::Client::State::Connected)
            record(sourceOf(type), Kind::Missing);
    });
    connect(
        informer, &Informer::changed, this,
        [=, this](const auto &added, const auto &modified, const auto &removed) {
            if (informer->objects().size() > kMaxWatchedObjects) {
                record(sourceOf(type), Kind::Missing);
                m_informers.erase(QString(type.plural));
            } else if (informer->state() == Informer::State::Live) {
                recordObjects(type, Kind::Delta, added + modified, removed);
            }
        });
}

/// The agents keep an hour of metrics, so one reply per chart is enough.
Task<> Recorder::recordReplies()
{
    m_worker.waitForDone();
    const QStringList nodes = m_capture.at("nodes", m_capture.end()).rows.keys();
    QList<std::pair<QString, QCborMap>> requests{{"metrics.cluster", {}}, {"metrics.nodes", {}}};
    for (const QString &node : nodes.mid(0, kMaxNodeHistories))
        requests.emplaceBack("metrics.history", QCborMap{{QStringLiteral("node"), node}});
    QList<QFuture<Result<QCborMap>>> calls;
    for (const auto &request : requests)
        calls.append(m_client.call(request.first, request.second, {.deadlineMs = 3'000}));
    QList<QCborMap> rows;
    for (qsizetype i = 0; i < calls.size(); ++i) {
        const auto reply = co_await fromFuture(calls[i]);
        if (reply)
            rows.append(QCborMap{
                {QStringLiteral("key"), replyKey(requests[i].first, requests[i].second)},
                {QStringLiteral("reply"), *reply}});
    }
    record(kRepliesSource, Kind::Reset, rows);
    co_return {};
}

Task<Capture> Recorder::snapshot()
{
    if (m_client.welcome().isEmpty())
        co_return fail(code::unreachable, QStringLiteral("Not connected to a cluster"));
    start();
    if (!m_usesKube) {
        const QCborMap params{{QStringLiteral("key"), QStringLiteral("/registry/namespaces")}};
        const auto registry = co_await fromFuture(m_client.call("store.get", params));
        if (registry)
            startKube();
    }
    const auto isConnected = [this] {
        return m_client.state() == session::Client::State::Connected;
    };
    QStringList listed;
    std::vector<std::unique_ptr<session::Subscription>> temporary;
    const QDeadlineTimer deadline(kMaxSnapshotWait);
    while (isConnected() && !deadline.hasExpired()) {
        for (const QString &collection : m_oversized.values()) {
            if (listed.contains(collection))
                continue;
            listed.append(collection);
            tap(collection, *temporary.emplace_back(m_client.subscribe(collection)));
        }
        if (m_awaited.isEmpty())
            break;
        co_await sleepFor(20ms);
    }
    const kubeclient::Query everything;
    for (const char *kind : kRecordedKinds) {
        const kube::Resource type = recordedType(kind);
        if (!m_usesKube || m_informers.contains(type.plural) || !isConnected())
            continue;
        const auto listing = co_await m_kube.list(type, everything);
        if (listing)
            recordObjects(type, Kind::Reset, listing->items);
        listed.append(sourceOf(type));
    }
    if (isConnected())
        ignore(co_await recordReplies());
    record(kSessionSource, Kind::Delta); // extends the capture to the present
    m_worker.waitForDone();
    const Capture capture = m_capture;
    for (const QString &source : std::as_const(listed)) // no watch keeps these current
        record(source, Kind::Missing);
    co_return capture;
}

} // namespace qd::capture
