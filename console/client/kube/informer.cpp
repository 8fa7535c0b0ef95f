// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/kube/informer.h"

#include "shared/formats/kube/json.h"
#include "shared/formats/kube/status.h"
#include "shared/os/text_file.h"

#include <QPointer>

namespace qd::kubeclient {
namespace {

constexpr int kMinRetryMs = 100;
constexpr int kMaxRetryMs = 5'000;

QString versionOf(const QJsonObject &object)
{
    return kube::stringAt(object, "metadata.resourceVersion");
}

bool isFinal(const Error &error)
{
    if (!error.code.startsWith(QLatin1String("kube.")))
        return error.code == code::denied || error.code == code::notFound ||
               error.code == code::unsupported;
    const int status = kube::httpCodeOf(error);
    return status / 100 == 4 && status != 408 && status != 410 && status != 429;
}

/// The difference between two states of a collection.
struct Delta {
    QList<QJsonObject> added;
    QList<QJsonObject> modified;
    QList<QJsonObject> removed;

    /// An empty object is one that does not exist.
    void note(const QJsonObject &before, const QJsonObject &after)
    {
        if (before.isEmpty() != after.isEmpty())
            after.isEmpty() ? removed.append(before) : added.append(after);
        else if (
            versionOf(before) != versionOf(after) || before[kCellsField] != after[kCellsField] ||
            (versionOf(after).isEmpty() && before != after))
            modified.append(after);
    }
    bool isEmpty() const { return added.isEmpty() && modified.isEmpty() && removed.isEmpty(); }
};

} // namespace

QString keyOf(const QJsonObject &object)
{
    const QJsonObject metadata = object.value(QLatin1String("metadata")).toObject();
    return metadata.value(QLatin1String("namespace")).toString() + u'/' +
           metadata.value(QLatin1String("name")).toString();
}

Informer::Informer(Client client, kube::Resource type, Query query, QObject *parent)
    : QObject(parent)
    , m_client(std::move(client))
    , m_query(std::move(query))
    , m_type(std::move(type))
{
    m_retryTimer.start(0);
}

Informer::~Informer() = default;

Task<Listing> Informer::fetch()
{
    const QStringList keys = m_objects.keys();
    m_unlisted = QSet<QString>(keys.begin(), keys.end());
    return m_client.list(m_type, m_query, [this](const auto &items) { takePage(items); });
}

void Informer::startParts()
{
    for (const QString &ns : m_query.ns.split(u',', Qt::SkipEmptyParts)) {
        Query query = m_query;
        query.ns = ns;
        Informer *const part =
            m_parts.emplace_back(std::make_unique<Informer>(m_client, m_type, query)).get();
        part->m_isPolling = m_isPolling;
        connect(part, &Informer::stateChanged, this, &Informer::mergeStates);
        connect(part, &Informer::listed, this, [this, part] {
            m_columns = part->m_columns;
            m_isPolling = part->m_isPolling;
            Q_EMIT listed();
        });
        connect(
            part, &Informer::changed, this,
            [this](const auto &added, const auto &modified, const auto &removed) {
                for (const QJsonObject &object : removed + modified)
                    m_objects.take(keyOf(object));
                for (const QJsonObject &object : added + modified)
                    m_objects.insert(keyOf(object), object);
                Q_EMIT changed(added, modified, removed);
            });
    }
}

void Informer::mergeStates()
{
    for (const State state : {State::Loading, State::Stale, State::Failed, State::Live}) {
        if (const auto part = std::ranges::find(m_parts, state, &Informer::m_state);
            part != m_parts.end()) {
            m_failures = (*part)->m_failures;
            return setState(state, (*part)->m_error);
        }
    }
}

void Informer::list()
{
    if (m_query.ns.contains(u',') && m_type.has(kube::Resource::Namespaced))
        return startParts();
    fetch().spawn(this, [this](const Result<Listing> &listing) {
        listing ? takeListing(*listing) : retry(listing.error());
    });
}

void Informer::takePage(const QList<QJsonObject> &items)
{
    Delta delta;
    for (const QJsonObject &object : items) {
        const QString key = keyOf(object);
        delta.note(m_objects.value(key), object);
        m_objects.insert(key, object);
        m_unlisted.remove(key);
    }
    if (!delta.isEmpty())
        Q_EMIT changed(delta.added, delta.modified, {});
}

void Informer::takeListing(const Listing &listing)
{
    Delta delta;
    for (const QString &key : std::exchange(m_unlisted, {}))
        delta.removed.append(m_objects.take(key));
    m_columns = listing.columns;
    m_hasListing = true;
    if (m_isPolling) {
        m_failures = 0;
        m_retryTimer.start(std::chrono::seconds(kPollSeconds));
    } else {
        m_version = listing.resourceVersion;
        watch();
    }
    const QPointer self(this);
    if (!delta.isEmpty())
        Q_EMIT changed(delta.added, delta.modified, delta.removed);
    if (self)
        Q_EMIT listed();
    if (self)
        setState(State::Live);
}

void Informer::watch()
{
    Request request = pageRequest(m_type, m_query, 0, {});
    request.isOpenEnded = true;
    request.add("watch", "true");
    request.add("allowWatchBookmarks", m_query.asTable ? "" : "true");
    request.add("resourceVersion", m_version);
    m_partialEvent.clear();
    m_watch = m_client.transport().open(request);
    connect(m_watch.get(), &Stream::opened, this, [this] {
        m_failures = 0;
        setState(State::Live);
    });
    connect(m_watch.get(), &Stream::received, this, &Informer::takeEvents);
    connect(m_watch.get(), &Stream::ended, this, &Informer::takeEndOfWatch);
}

void Informer::takeEndOfWatch(const Error &error)
{
    if (m_query.asTable && !m_query.metadataOnly) {
        m_version.clear(); // a watch ends when its kind is redefined, which may change the columns
        m_isPolling =
            kube::hasReason(error, "Forbidden") || kube::hasReason(error, "MethodNotAllowed");
    }
    error.code.isEmpty() || m_isPolling ? m_retryTimer.start(kMinRetryMs) : retry(error);
}

void Informer::takeEvents(const QByteArray &bytes)
{
    const qsizetype lastNewline = bytes.lastIndexOf('\n');
    m_partialEvent += bytes.left(lastNewline + 1);
    QByteArrayList lines =
        lastNewline < 0 ? QByteArrayList() : std::exchange(m_partialEvent, {}).split('\n');
    m_partialEvent += bytes.mid(lastNewline + 1);
    lines.removeIf([](const QByteArray &line) { return line.trimmed().isEmpty(); });
    const QPointer self(this);
    std::optional<Error> failure = applyEvents(lines);
    if (self && m_partialEvent.size() > kMaxResponseBytes)
        failure = sizeLimitError(kMaxResponseBytes).during(QStringLiteral("Invalid watch event"));
    if (self && failure)
        retry(*failure);
}

std::optional<Error> Informer::applyEvents(const QByteArrayList &lines)
{
    std::optional<Error> failure;
    QMap<QString, QJsonObject> before; // of the objects that the batch touches
    for (const QByteArray &line : lines) {
        const auto event = kube::parseJsonObject(line);
        const QString type = event ? event->value("type").toString() : QString();
        QJsonObject object = event ? event->value("object").toObject() : QJsonObject();
        if (m_query.asTable && kube::stringAt(object, "apiVersion") == u"meta.k8s.io/v1")
            object = itemsOf(object, m_type).value(0);
        if (type == QLatin1String("ERROR") || object.isEmpty()) {
            failure = object.isEmpty() ? fail(code::io, "Invalid watch event").value()
                                       : kube::fromStatus(object);
            m_version.clear();
            break;
        }
        m_version = versionOf(object);
        if (type == QLatin1String("BOOKMARK"))
            continue;
        const QString key = keyOf(object);
        const QJsonObject old = m_objects.take(key);
        if (!before.contains(key))
            before.insert(key, old);
        if (type != QLatin1String("DELETED"))
            m_objects.insert(key, object);
    }
    Delta delta;
    for (auto entry = before.cbegin(); entry != before.cend(); ++entry)
        delta.note(entry.value(), m_objects.value(entry.key()));
    if (!delta.isEmpty())
        Q_EMIT changed(delta.added, delta.modified, delta.removed);
    return failure;
}

void Informer::clear()
{
    if (!m_objects.isEmpty())
        Q_EMIT changed({}, {}, std::exchange(m_objects, {}).values());
}

void Informer::retry(const Error &error)
{
    // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): `error` may belong to the watch
    const Error reason = error;
    m_watch.reset();
    const int status = kube::httpCodeOf(reason);
    if (status == 410)
        m_version.clear();
    const bool mayHaveExpired = status == 401 && m_hasListing && m_failures == 0;
    if (isFinal(reason) && !mayHaveExpired) {
        m_failures = 0;
        const QPointer self(this);
        clear();
        if (self)
            setState(State::Failed, reason);
        return;
    }
    m_retryTimer.start(std::min(kMaxRetryMs, kMinRetryMs << std::min(m_failures++, 8)));
    if (!m_hasListing) { // a part of a listing is no state to show
        const QPointer self(this);
        clear();
        if (!self)
            return;
    }
    setState(m_hasListing ? State::Stale : State::Failed, reason);
}

void Informer::setState(State state, const Error &error)
{
    if (state == m_state && error.text() == m_error.text())
        return;
    m_state = state;
    m_error = error;
    Q_EMIT stateChanged();
}

} // namespace qd::kubeclient
