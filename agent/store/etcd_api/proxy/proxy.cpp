// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/store/etcd_api/proxy/proxy.h"

#include "agent/store/etcd_api/event_json.h"
#include "agent/store/etcd_api/plain_answers.h"
#include "agent/store/etcd_api/protection.h"
#include "shared/base/json_text.h"
#include "shared/base/log.h"
#include "shared/net/http/client.h"
#include "shared/net/http/fetch.h"
#include "shared/net/http/url.h"

#include <QPointer>
#include <array>

namespace qd::etcd {

using http::Answer;
using http::Method;
using http::Request;

namespace {

constexpr int kImpatientMs = 1'000; ///< while no member is known
constexpr int kTellMs = 5'000;      ///< for a member to say who the members are
constexpr qsizetype kMaxMemberResponseBytes = 64 << 20;
const QByteArray kJson = QByteArrayLiteral("Content-Type: application/json\r\n");

QByteArray targetOf(const Request &request)
{
    QByteArray out = request.path.toByteArray();
    if (!request.query.isEmpty())
        out.append('?').append(request.query);
    return out;
}

QByteArray hostOf(const Endpoint &member)
{
    const QByteArray url = member.url().toUtf8();
    return url.sliced(url.indexOf("://") + 3);
}

/// Fields that concern this connection, or the page that the proxy itself has let in.
bool endsHere(const QByteArray &name)
{
    static constexpr std::array<const char *, 12> kNames{"host",
                                                         "connection",
                                                         "keep-alive",
                                                         "transfer-encoding",
                                                         "content-length",
                                                         "expect",
                                                         "te",
                                                         "upgrade",
                                                         "x-forwarded-for",
                                                         "origin",
                                                         "referer",
                                                         "sec-fetch-site"};
    return std::any_of(
        kNames.begin(), kNames.end(), [&name](const char *each) { return name == each; });
}

/// For whom it is asked: who asks here, after those for whom it was asked so far.
QByteArray forwardedFor(const Request &request)
{
    QByteArrayList all;
    for (const http::Field &field : request.fields) {
        if (field.name.compare("x-forwarded-for", Qt::CaseInsensitive) == 0)
            all.append(field.value.toByteArray());
    }
    if (request.client != nullptr)
        all.append(request.client->address());
    return "X-Forwarded-For: " + all.join(", ") + "\r\n";
}

/// The fields to send to a member, except Host and Content-Length.
QByteArray forwardedFields(const Request &request)
{
    QByteArray out = forwardedFor(request);
    for (const http::Field &field : request.fields) {
        if (!endsHere(field.name.toByteArray().toLower()))
            out.append(field.name).append(": ").append(field.value).append("\r\n");
    }
    return out.append("Connection: close\r\n");
}

} // namespace

/// One request under way. It lives as long as its client waits.
struct Proxy::Call {
    QByteArray methodName;
    QByteArray target;
    QByteArray fields;
    std::optional<QByteArray> body;
    Method method = Method::Other;
    Answer answer;
    QList<Endpoint> left; ///< members that may still be asked
    qsizetype asked = 0;
    std::unique_ptr<http::Exchange> exchange;
    bool streams = false; ///< the head has gone out
    http::Response whole; ///< of an answer whose length is known
    /// Set if the member must remove secrets: the response to send if it does not confirm that.
    std::optional<http::Response> ifUnfiltered;

    /// Ends the call if the response may hold secrets that the caller must not see.
    bool rejectUnfiltered(const http::AnswerReader::Head &head)
    {
        const QByteArray confirmation = kFilterHeader.toByteArray().toLower() + ':';
        if (!ifUnfiltered || head.status != 200 ||
            ('\n' + head.fields.toLower()).contains(QByteArray('\n' + confirmation)))
            return false;
        exchange.release()->deleteLater();
        answer.send(*ifUnfiltered);
        return true;
    }
};

Result<QList<Endpoint>> clientEndpoints(QByteArrayView membersJson)
{
    const QJsonDocument document = QJsonDocument::fromJson(membersJson.toByteArray());
    const QJsonValue members = document.object().value(QLatin1String("members"));
    if (!members.isArray())
        return fail(code::badInput, QStringLiteral("the response lists no members"));
    QList<Endpoint> out;
    const QJsonArray all = members.toArray();
    for (const QJsonValue &member : all) {
        const QJsonArray urls = member.toObject().value(QLatin1String("clientURLs")).toArray();
        for (const QJsonValue &url : urls) {
            const auto endpoint = endpointFromUrl(url.toString());
            if (endpoint)
                out.append(*endpoint);
        }
    }
    return out;
}

Proxy::Proxy(const Setup &setup, const QList<Endpoint> &first)
    : m_setup(setup)
    , m_sites(setup.cors, setup.hosts)
    , m_first(first)
    , m_director(setup.failureMs)
    , m_announcement(setup.machine, setup.record, setup.refreshMs)
    , m_server([this](const Request &request, const Answer &answer) { handle(request, answer); })
{
}

Proxy::~Proxy() = default;

Result<void> Proxy::start()
{
    for (const http::Place &place : std::as_const(m_setup.listen)) {
        if (const auto listening = m_server.listen(place, m_setup.tls); !listening)
            return listening;
        qCInfo(lcEtcd).noquote() << "proxy: listening for client requests on"
                                 << place.address.toString() + QLatin1Char(':') +
                                        QString::number(place.port);
    }
    refresh();
    return {};
}

void Proxy::refresh()
{
    ask(m_director.all() + m_first);
}

/// One after the other, until one tells.
void Proxy::ask(QList<Endpoint> whom)
{
    if (whom.isEmpty()) {
        m_refresh.start(m_director.all().isEmpty() ? kImpatientMs : m_setup.refreshMs);
        return;
    }
    const Endpoint one = whom.takeFirst();
    const auto done = [this, one, whom](const Result<http::Response> &response) {
        const auto members =
            response.and_then([](const auto &r) { return clientEndpoints(r.body); });
        if (!members || members->isEmpty())
            return ask(whom);
        learnt(*members);
        announce(one, !m_announced);
    };
    const QByteArray request =
        http::formatRequest("GET", "/v2/members", hostOf(one), "Connection: close\r\n");
    m_asking.cancel();
    m_asking = fetch(one, request).spawn(this, done);
}

/// What comes of it matters to nobody who waits: with the next look at the members it is said
/// again.
void Proxy::announce(const Endpoint &member, bool isFirst)
{
    if (m_setup.machine.isEmpty() || m_announcing.isRunning())
        return;
    const auto done = [this, member, isFirst](const Result<http::Response> &response) {
        const int status = response ? response->status : 0;
        m_announced = status == 200 || status == 201;
        if (status == 404 && !isFirst)
            return announce(member, true);
        if (!m_announced)
            qCDebug(lcEtcd) << "proxy: cannot register with the cluster:" << status;
    };
    const QByteArray host = hostOf(member);
    const QByteArray request = isFirst ? m_announcement.first(host) : m_announcement.again(host);
    m_announcing = fetch(member, request).spawn(this, done);
}

Task<http::Response> Proxy::fetch(const Endpoint &member, const QByteArray &request) const
{
    return http::fetch(
        placeOf(member), request, {m_setup.dialMs, m_setup.writeMs, kTellMs},
        kMaxMemberResponseBytes);
}

http::Exchange::Place Proxy::placeOf(const Endpoint &member) const
{
    http::Exchange::Place out{member.host, member.port};
    if (member.isHttps())
        out.tls = m_setup.memberTls;
    return out;
}

void Proxy::learnt(const QList<Endpoint> &members)
{
    QStringList before = urlsOf(m_director.all());
    QStringList now = urlsOf(members);
    before.sort();
    now.sort();
    if (before != now) {
        m_director.set(members, m_random);
        qCInfo(lcEtcd).noquote() << "proxy: cluster members:" << now.join(QLatin1Char(' '));
        Q_EMIT membersChanged();
    }
    m_refresh.start(m_setup.refreshMs);
}

void Proxy::handle(const Request &request, const Answer &answer)
{
    if (!m_sites.admits(request, answer))
        return;
    const bool gets = request.method == Method::Get;
    if (gets && request.path == QByteArrayView("/v2/config/local/proxy")) {
        const QStringList urls = urlsOf(m_director.available(m_clock.monotonicMs()));
        const QJsonObject shown{{QStringLiteral("endpoints"), QJsonArray::fromStringList(urls)}};
        return answer.send({200, kJson, compactJson(shown) + '\n'});
    }
    if (m_setup.readOnly && !gets)
        return answer.send({501, {}, {}});
    const auto call = std::make_shared<Call>();
    call->answer = answer;
    if (!authorize(request, *call))
        return;
    call->left = m_director.available(m_clock.monotonicMs());
    if (call->left.isEmpty())
        return answer.send({503, kJson, messageJson("proxy: zero endpoints currently available")});
    call->method = request.method;
    call->methodName = request.methodName.toByteArray();
    call->target = targetOf(request);
    call->fields = forwardedFields(request);
    if (!request.body.isEmpty() || request.method == Method::Put || request.method == Method::Post)
        call->body.emplace().append(request.body);
    if (call->ifUnfiltered)
        call->fields.prepend(kFilterHeader.toByteArray() + ": true\r\n");
    answer.hold(call);
    pass(call);
}

/// The member sees only the proxy, so the proxy checks its own callers. False: it has responded.
bool Proxy::authorize(const Request &request, Call &call) const
{
    const Protection protection = requestProtection(request);
    if (protection == Protection::None || http::isPrivileged(m_setup.access, request))
        return true;
    const QByteArray path = http::percentDecoded(request.path).value_or(QByteArray());
    const http::Response denial = denialResponse(request, isKeysPath(http::cleanedPath(path)));
    if (protection == Protection::Filtered) {
        call.ifUnfiltered = denial;
        return true;
    }
    call.answer.send(denial);
    return false;
}

void Proxy::pass(const std::shared_ptr<Call> &call)
{
    if (!call->left.isEmpty())
        return passTo(call, call->left.takeFirst());
    call->answer.send(
        {502, kJson,
         messageJson(
             "proxy: unable to get response from " + QByteArray::number(call->asked) +
             " endpoint(s)")});
}

void Proxy::passTo(const std::shared_ptr<Call> &call, const Endpoint &member)
{
    ++call->asked;
    const std::weak_ptr<Call> held = call; // the answer holds it, and lets go when the client does
    http::Exchange::Ears ears;
    ears.head = [held](const http::AnswerReader::Head &head) {
        const auto of = held.lock();
        if (!of || of->rejectUnfiltered(head))
            return;
        of->whole.status = head.status;
        of->whole.fields = head.fields;
        // The length that HEAD is told is of a body which does not come.
        const bool isKnown = head.length >= 0 && of->method != Method::Head;
        of->streams = !isKnown && head.status != 204;
        if (of->streams)
            of->answer.begin(head.status, head.fields);
    };
    ears.part = [held](const QByteArray &part) {
        const auto of = held.lock();
        if (of && !of->streams)
            of->whole.body.append(part);
        if (!of || !of->streams || of->answer.part(part))
            return;
        // At the pace of who reads: the member waits, too.
        of->exchange->pause();
        of->answer.whenRoom([held] {
            if (const auto waiting = held.lock(); waiting && waiting->exchange)
                waiting->exchange->resume();
        });
    };
    ears.end = [held, member, self = QPointer<Proxy>(this)](const Result<void> &how) {
        const auto of = held.lock();
        if (!of || !self)
            return;
        const bool isHandedOver = of->exchange && of->exchange->isHandedOver();
        if (of->exchange)
            of->exchange.release()->deleteLater();
        if (how)
            return of->streams ? of->answer.end() : of->answer.send(of->whole);
        if (of->whole.status != 0 && of->streams)
            return of->answer.abort();
        self->m_director.failed(member, self->m_clock.monotonicMs());
        of->whole = {0, {}, {}};
        if (isHandedOver && !http::onlyReads(of->method))
            of->left.clear(); // it may have been done: the next one would do it once more
        self->pass(of);
    };
    call->exchange = std::make_unique<http::Exchange>(
        placeOf(member),
        http::formatRequest(
            call->methodName, call->target, hostOf(member), call->fields, call->body),
        http::Exchange::Times{m_setup.dialMs, m_setup.writeMs, m_setup.readMs}, std::move(ears));
}

} // namespace qd::etcd
