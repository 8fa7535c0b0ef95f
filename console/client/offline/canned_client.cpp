// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/offline/canned_client.h"

#include "shared/protocol/api/json_lines.h"

#include <QDateTime>
#include <QPromise>
#include <QTimer>

namespace qd::demo {
namespace {

QCborValue resolveTime(const QCborValue &value)
{
    if (const QCborValue ago = value[QLatin1String("$isoSecondsAgo")]; ago.isInteger())
        return QDateTime::currentDateTimeUtc().addSecs(-ago.toInteger()).toString(Qt::ISODate);
    const QCborValue seconds = value[QLatin1String("$secondsFromNow")];
    return seconds.isInteger() ? QDateTime::currentMSecsSinceEpoch() + seconds.toInteger() * 1000
                               : value;
}

/// What a stream sends: the reply's `text`, and then its `lines` as JSON lines.
QByteArray streamedBytes(const QCborMap &reply)
{
    QByteArray bytes = reply.value(QLatin1String("text")).toString().toUtf8();
    const QCborArray lines = reply.value(QLatin1String("lines")).toArray();
    for (const QCborValue &line : lines)
        bytes += api::jsonLineOf(line.toMap());
    return bytes;
}

/// Whether each field of `wanted` has the same value in `fields`.
bool hasFields(const QCborMap &fields, const QCborMap &wanted, bool allowMissing)
{
    for (const auto &field : wanted) {
        const QCborValue value = fields.value(field.first.toString());
        if (value.isUndefined() ? !allowMissing : value != QCborValue(field.second))
            return false;
    }
    return true;
}

} // namespace

CannedClient::CannedClient(DataSet data, QObject *parent)
    : session::Client(parent)
    , m_dataSet(std::move(data))
{
}

QCborMap CannedClient::welcome() const
{
    return {
        {QStringLiteral("cluster"),
         QCborMap{{QStringLiteral("name"), m_dataSet.fixture("clusterName")}}},
        {QStringLiteral("node"), QCborMap{{QStringLiteral("name"), m_nodeName}}},
        {QStringLiteral("role"), m_role},
        {QStringLiteral("certificate"), m_dataSet.fixture("ownCertificate")}};
}

void CannedClient::setState(State state)
{
    m_state = state;
    Q_EMIT stateChanged(state);
}

void CannedClient::connectAgain(const QString &nodeName)
{
    m_nodeName = nodeName;
    setState(State::Connected);
}

std::optional<Error> CannedClient::denial() const
{
    if (m_dataSet.variant() != QLatin1String("failing"))
        return std::nullopt;
    return Error{code::denied, QStringLiteral("The role viewer may not read this."), {}, nullptr};
}

std::optional<Error> CannedClient::takeFailure(const QString &name)
{
    if (auto error = denial())
        return error;
    if (m_failures.contains(name))
        return m_failures.take(name);
    return std::nullopt;
}

QFuture<Result<QCborMap>> CannedClient::call(
    const QString &method, const QCborMap &params, const session::CallOptions &options)
{
    recordCall((method + u' ' + params.value(QLatin1String("name")).toString()).trimmed());
    auto promise = std::make_shared<QPromise<Result<QCborMap>>>();
    promise->start();
    if (!isLoading()) {
        QTimer::singleShot(
            0, &m_pending, [promise, result = respond(method, params, options.node)] {
                promise->addResult(result);
                promise->finish();
            });
    }
    return promise->future();
}

Result<QCborMap>
CannedClient::respond(const QString &method, const QCborMap &params, const QString &nodeId)
{
    m_lastRequests.insert(method, params);
    if (const auto error = takeFailure(method))
        return fail(*error);
    if (m_state != State::Connected)
        return fail(code::unreachable, QStringLiteral("There is no connection to the cluster."));
    if (m_dataSet.replies(method).isEmpty())
        return answer(method, params, nodeId);
    QD_TRY_ASSIGN(match, matchCase(method, params));
    return match->value(QLatin1String("reply")).toMap();
}

Result<QCborMap> CannedClient::answer(const QString &method, const QCborMap &, const QString &)
{
    return fail(code::unsupported, QStringLiteral("The demo knows no %1.").arg(method));
}

Result<QCborMap> CannedClient::matchCase(const QString &method, const QCborMap &params) const
{
    const QCborArray cases = m_dataSet.replies(method);
    for (const QCborValue &candidate : cases) {
        if (!hasFields(params, candidate[QLatin1String("when")].toMap(), false))
            continue;
        const QCborValue match = transformTree(
            candidate, [&](const QCborValue &value) { return fillIn(value, params); });
        if (const QCborValue error = match[QLatin1String("error")]; error.isMap())
            return fail(
                error[QLatin1String("code")].toString(),
                error[QLatin1String("message")].toString());
        return match.toMap();
    }
    return fail(
        code::notFound, QStringLiteral("No demo reply of %1 matches the request.").arg(method));
}

QCborValue CannedClient::fillIn(const QCborValue &value, const QCborMap &params) const
{
    if (value.isString())
        return substitute(value.toString(), params);
    const QCborValue collection = value[QLatin1String("$rows")];
    if (!collection.isString())
        return resolveTime(value);
    QCborArray items;
    for (const QCborMap &row : rows(collection.toString(), params).value_or(QList<QCborMap>()))
        items.append(row);
    return items;
}

Result<QList<QCborMap>> CannedClient::rows(const QString &collection, const QCborMap &params) const
{
    const QCborArray all = m_dataSet.rows(collection);
    QList<QCborMap> matching;
    for (const QCborValue &row : all) {
        if (hasFields(row.toMap(), params, true))
            matching.append(transformTree(row, resolveTime).toMap());
    }
    return matching;
}

std::unique_ptr<session::Subscription>
CannedClient::subscribe(const QString &collection, const QCborMap &params)
{
    auto subscription = std::make_unique<CannedSubscription>();
    CannedSubscription *const raw = subscription.get();
    raw->collection = collection;
    raw->params = params;
    m_subscriptions.removeIf([](const auto &entry) { return entry.isNull(); });
    m_subscriptions.append(raw);
    if (const auto error = takeFailure(collection)) {
        QTimer::singleShot(0, raw, [raw, error = *error] { Q_EMIT raw->failed(error); });
    } else if (!isLoading()) {
        QTimer::singleShot(0, raw, [client = QPointer(this), raw] {
            if (!client)
                return;
            if (const auto snapshot = client->rows(raw->collection, raw->params))
                Q_EMIT raw->reset(*snapshot);
            else
                Q_EMIT raw->failed(snapshot.error());
        });
    }
    return subscription;
}

std::unique_ptr<session::ByteStream> CannedClient::open(
    const QString &method, const QCborMap &params, const session::CallOptions &options)
{
    auto stream = std::make_unique<CannedStream>();
    stream->method = method;
    m_streams.removeAll(nullptr);
    m_streams.prepend(stream.get());
    if (isLoading())
        return stream;
    QTimer::singleShot(
        0, stream.get(),
        [raw = QPointer(stream.get()), reply = respond(method, params, options.node)] {
            if (reply) {
                Q_EMIT raw->opened();
                Q_EMIT raw->received(streamedBytes(*reply));
            }
            if (raw && !(reply && reply->value(QLatin1String("keepOpen")).toBool()))
                Q_EMIT raw->ended(reply ? Error{} : reply.error());
        });
    return stream;
}

CannedStream *CannedClient::stream(const QString &method) const
{
    for (const auto &stream : m_streams) {
        if (stream && stream->method == method)
            return stream;
    }
    return nullptr;
}

bool CannedClient::isSubscribed(const QString &collection) const
{
    return std::any_of(m_subscriptions.begin(), m_subscriptions.end(), [&](const auto &entry) {
        return entry && entry->collection == collection;
    });
}

void CannedClient::publish(
    const QString &collection, const QList<QCborMap> &changed, const QStringList &removed)
{
    const auto subscriptions = m_subscriptions; // a receiver may subscribe or unsubscribe
    for (const auto &subscription : subscriptions) {
        if (subscription && subscription->collection == collection)
            Q_EMIT subscription->changed(changed, removed);
    }
    Q_EMIT published(collection);
}

void CannedClient::publishAll(const QString &collection, const QStringList &removed)
{
    const auto subscriptions = m_subscriptions;
    for (const auto &subscription : subscriptions) {
        if (!subscription || subscription->collection != collection)
            continue;
        if (const auto current = rows(collection, subscription->params))
            Q_EMIT subscription->changed(*current, removed);
    }
    Q_EMIT published(collection);
}

} // namespace qd::demo
