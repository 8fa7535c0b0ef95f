// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/balancer/etcd_keys.h"

#include "shared/base/nesting_limits.h"
#include "shared/net/http/exchange.h"
#include "shared/net/http/url.h"
#include "shared/os/text_file.h"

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

/// One request to the current endpoint. `done` runs from the event loop and may destroy the call.
class EtcdKeys::Call {
public:
    Call(
        const EtcdKeys &client, const QByteArray &method, const QString &key,
        const QByteArray &query, int readMs, const std::function<void(Result<Reply>)> &done)
    {
        const QUrl &url = client.m_endpoints[client.m_current];
        const auto finish = [this, done, place = url.toString()](const Result<void> &how) {
            QTimer::singleShot(
                0, m_exchange.get(),
                [done, reply = how ? Result<Reply>(m_reply) : fail(how.error().during(place))] {
                    done(reply);
                });
        };
        http::Exchange::Ears ears{.end = finish};
        ears.head = [this](const http::AnswerReader::Head &head) {
            static const QRegularExpression index(R"((?im)^X-Etcd-Index:\s*(\d+))");
            m_reply.status = head.status;
            m_reply.index = index.match(QString::fromLatin1(head.fields)).captured(1).toULongLong();
        };
        ears.part = [this, finish](const QByteArray &part) {
            if (m_reply.body.append(part).size() <= kMaxEtcdListingBytes)
                return;
            m_exchange->pause();
            finish(fail(sizeLimitError(kMaxEtcdListingBytes)));
        };
        const bool isPut = method == "PUT";
        const QByteArray body = isPut ? query : QByteArray();
        const QByteArray request =
            method + " /v2/keys" + http::percentEncodedPath(key.toUtf8()) +
            (isPut ? "" : '?' + query) +
            " HTTP/1.1\r\nHost: " + url.authority(QUrl::FullyEncoded).toLatin1() + "\r\n" +
            client.m_authorization +
            "Content-Type: application/x-www-form-urlencoded\r\nContent-Length: " +
            QByteArray::number(body.size()) + "\r\n\r\n" + body;
        http::Exchange::Place place{url.host(), quint16(url.port(2379))};
        if (url.scheme() == u"https")
            place.tls = client.m_tls;
        m_exchange.reset(new http::Exchange(
            place, request, {kEtcdDialMs, kEtcdReplyMs, readMs}, std::move(ears)));
    }

private:
    Reply m_reply;
    std::unique_ptr<http::Exchange> m_exchange;
};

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
            return fail(
                code::badInput,
                QStringLiteral("invalid etcd endpoint \"%1\"; expected http://HOST:PORT")
                    .arg(each));
        out.m_endpoints.append(url);
    }
    const auto tls = http::clientTls(setup.tls);
    if (!tls)
        return fail(tls.error());
    out.m_tls = *tls;
    if (!setup.credentials.isEmpty())
        out.m_authorization =
            "Authorization: Basic " + setup.credentials.toUtf8().toBase64() + "\r\n";
    return out;
}

/// All requests of this client can safely be repeated.
Task<EtcdKeys::Reply> EtcdKeys::send(QByteArray method, QString key, QByteArray query)
{
    for (qsizetype left = m_endpoints.size();;) {
        const qsizetype used = m_current;
        std::unique_ptr<Call> call;
        auto sent = fromCallback<Reply>([&](auto done) {
            call = std::make_unique<Call>(*this, method, key, query, kEtcdReplyMs, done);
        });
        auto reply = co_await sent;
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
    const auto reply = co_await send("GET", key, "quorum=true&recursive=true");
    if (!reply)
        co_return fail(reply.error());
    Listing out{{}, reply->status == 200, reply->index};
    if (!out.exists) {
        const Error why = etcdRefusal(reply->status, reply->body);
        co_return why.code == code::notFound ? Result<Listing>(out) : fail(why);
    }
    if (const auto shallow = checkJsonNesting(reply->body); !shallow)
        co_return fail(shallow.error());
    const QJsonValue node = QJsonDocument::fromJson(reply->body)["node"];
    if (!node.isObject())
        co_return fail(code::corrupt, "cannot decode etcd's response");
    collectValues(node.toObject(), out.values);
    co_return out;
}

Task<> EtcdKeys::nextChange(QStringList keys, quint64 index)
{
    const QByteArray query = "wait=true&recursive=true&waitIndex=" + QByteArray::number(index + 1);
    std::vector<std::unique_ptr<Call>> calls;
    auto first = fromCallback<Reply>([&](auto done) {
        for (const QString &key : keys)
            calls.push_back(std::make_unique<Call>(*this, "GET", key, query, kEtcdWatchMs, done));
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
    co_return reply.map([](const Reply &) {});
}

Task<> EtcdKeys::remove(QString key)
{
    const auto reply = co_await send("DELETE", key, "recursive=true");
    if (reply && reply->status >= 300)
        co_return fail(etcdRefusal(reply->status, reply->body));
    co_return reply.map([](const Reply &) {});
}

} // namespace qd::balancer
