// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/balancer/etcd_keys.h"

#include "shared/base/invalid.h"
#include "shared/base/nesting_limits.h"
#include "shared/net/http/fetch.h"
#include "shared/net/http/url.h"

#include <QJsonArray>
#include <QJsonDocument>
#include <QRegularExpression>

namespace qd::balancer {
namespace {

constexpr int kEtcdDialMs = 3'000;
constexpr int kEtcdReplyMs = 15'000;
constexpr int kEtcdWatchMs = 60'000;

void collectValues(const QJsonObject &node, KeyValues &out)
{
    if (!node["dir"].toBool())
        out.insert(node["key"].toString(), node["value"].toString());
    for (const auto &child : node["nodes"].toArray())
        collectValues(child.toObject(), out);
}

quint64 etcdIndexOf(const http::Response &response)
{
    static const QRegularExpression index(R"((?im)^X-Etcd-Index:\s*(\d+))");
    return index.match(QString::fromLatin1(response.fields)).captured(1).toULongLong();
}

Error etcdRefusal(int status, const QByteArray &body)
{
    const QJsonObject object = QJsonDocument::fromJson(body).object();
    const int number = object["errorCode"].toInt();
    if (number == 0)
        return fail(
                   code::io, QStringLiteral("etcd returned status %1: ").arg(status) +
                                 QString::fromUtf8(body.left(200).trimmed()))
            .value();
    return fail(
               number == 100 ? code::notFound : code::io,
               QStringLiteral("%1: %2 (%3)")
                   .arg(
                       QString::number(number), object["message"].toString(),
                       object["cause"].toString()))
        .value();
}

} // namespace

Result<EtcdKeys> EtcdKeys::create(const Setup &setup)
{
    QString given = setup.endpoints.join(u',');
    for (const char *variable : {"ETCDCTL_ENDPOINTS", "ETCDCTL_PEERS"}) {
        if (given.isEmpty())
            given = qEnvironmentVariable(variable);
    }
    if (given.isEmpty())
        given = "127.0.0.1:2379,127.0.0.1:4001";
    EtcdKeys out;
    for (const QString &each : given.split(u',')) {
        const QUrl url(
            each.contains("://") ? each.trimmed() : setup.scheme + "://" + each.trimmed(),
            QUrl::StrictMode);
        if ((url.scheme() != u"http" && url.scheme() != u"https") || url.host().isEmpty() ||
            url.path().size() > 1 || !url.userInfo().isEmpty())
            return invalid(QStringLiteral("invalid etcd endpoint \"%1\"; expected http://HOST:PORT")
                               .arg(each));
        out.m_endpoints.append(url);
    }
    QD_TRY_ASSIGN(tls, http::clientTls(setup.tls));
    out.m_tls = *tls;
    if (!setup.credentials.isEmpty())
        out.m_authorization =
            "Authorization: Basic " + setup.credentials.toUtf8().toBase64() + "\r\n";
    return out;
}

/// One request to the current endpoint.
Task<http::Response> EtcdKeys::call(QByteArray method, QString key, QByteArray query, int readMs)
{
    const QUrl url = m_endpoints[m_current];
    http::Exchange::Place place{url.host(), quint16(url.port(2379))};
    if (url.scheme() == u"https")
        place.tls = m_tls;
    const bool isPut = method == "PUT";
    const QByteArray request = http::formatRequest(
        method, "/v2/keys" + http::percentEncodedPath(key.toUtf8()) + (isPut ? "" : '?' + query),
        url.authority(QUrl::FullyEncoded).toLatin1(),
        m_authorization + "Content-Type: application/x-www-form-urlencoded\r\n",
        isPut ? query : QByteArray());
    auto sent =
        http::fetch(place, request, {kEtcdDialMs, kEtcdReplyMs, readMs}, kMaxEtcdListingBytes);
    auto response = co_await sent;
    if (!response)
        co_return fail(response.error().during(url.toString()));
    co_return response;
}

/// All requests of this client can safely be repeated.
Task<http::Response> EtcdKeys::send(QByteArray method, QString key, QByteArray query)
{
    for (qsizetype left = m_endpoints.size();;) {
        const qsizetype used = m_current;
        auto reply = co_await call(method, key, query, kEtcdReplyMs);
        if (reply && reply->status >= 500)
            reply = fail(etcdRefusal(reply->status, reply->body));
        if (!reply)
            m_current = (used + 1) % m_endpoints.size();
        if (reply || --left == 0)
            co_return reply;
    }
}

Task<EtcdKeys::Listing> EtcdKeys::list(QString key)
{
    QD_CO_TRY_ASSIGN(reply, co_await send("GET", key, "quorum=true&recursive=true"));
    Listing out{{}, reply->status == 200, etcdIndexOf(*reply)};
    if (!out.exists) {
        const Error why = etcdRefusal(reply->status, reply->body);
        co_return why.code == code::notFound ? Result<Listing>(out) : fail(why);
    }
    QD_CO_TRY(checkJsonNesting(reply->body));
    const QJsonValue node = QJsonDocument::fromJson(reply->body)["node"];
    if (!node.isObject())
        co_return fail(code::corrupt, "cannot decode etcd's response");
    collectValues(node.toObject(), out.values);
    co_return out;
}

Task<> EtcdKeys::nextChange(QStringList keys, quint64 index)
{
    const QByteArray query = "wait=true&recursive=true&waitIndex=" + QByteArray::number(index + 1);
    QObject scope; // cancels the remaining calls
    auto first = fromCallback<http::Response>([&](auto done) {
        for (const QString &key : keys)
            call("GET", key, query, kEtcdWatchMs).spawn(&scope, done);
    });
    const auto reply = co_await first;
    if (!reply && reply.error().code != code::deadline)
        co_return fail(reply.error());
    if (reply && reply->status > 400) // 400: the index has left the event history
        co_return fail(etcdRefusal(reply->status, reply->body));
    co_return {};
}

Task<> EtcdKeys::set(QString key, QByteArray value, int ttlSeconds)
{
    const QByteArray form = "value=" + value.toPercentEncoding() +
                            (ttlSeconds > 0 ? "&ttl=" + QByteArray::number(ttlSeconds) : "");
    const auto reply = co_await send("PUT", key, form);
    if (reply && reply->status >= 300)
        co_return fail(etcdRefusal(reply->status, reply->body));
    co_return reply.map([](const http::Response &) {});
}

Task<> EtcdKeys::remove(QString key)
{
    const auto reply = co_await send("DELETE", key, "recursive=true");
    if (reply && reply->status >= 300)
        co_return fail(etcdRefusal(reply->status, reply->body));
    co_return reply.map([](const http::Response &) {});
}

} // namespace qd::balancer
