// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/server/api_services.h"
#include "agent/kube/server/engine/forwarding.h"
#include "agent/kube/server/engine/link_rewriter.h"
#include "agent/kube/server/handlers.h"
#include "shared/base/host_port.h"
#include "shared/formats/kube/status.h"

#include <QPointer>

namespace qd::kube::server {
namespace {

constexpr http::Exchange::Times kRelayTimes{10'000, 60'000, 3'600'000};

Error unreachableServiceError(const Error &cause)
{
    return statusError(503, "ServiceUnavailable", "error trying to reach service: " + cause.text());
}

/// Passes on a response as it arrives. The client's Answer owns it.
class Relay : public QObject {
public:
    /// A redirect or a link to an absolute path gets the `prefix`.
    Relay(
        http::Answer answer, QByteArray prefix, const http::Exchange::Place &place,
        const QByteArray &request)
        : m_answer(std::move(answer))
        , m_prefix(std::move(prefix))
        , m_exchange(
              place, request, kRelayTimes,
              {std::bind_front(&Relay::begin, this), std::bind_front(&Relay::pass, this),
               std::bind_front(&Relay::end, this)})
    {
    }

private:
    void begin(const http::AnswerReader::Head &head)
    {
        if (head.status < 200 || head.status > 599)
            return end(fail(code::badInput, "invalid HTTP status"));
        QByteArray fields;
        for (QByteArray line : head.fields.split('\n')) {
            if (constexpr QByteArrayView name = "location: /"; line.toLower().startsWith(name))
                line.insert(name.size() - 1, m_prefix);
            // A bare line break could smuggle in a length, and with it a forged response.
            if (!line.isEmpty() && line.indexOf('\r') != line.size() - 1)
                return end(fail(code::badInput, "invalid HTTP header"));
            fields += line + (line.isEmpty() ? "" : "\n");
        }
        m_hasBegun = true;
        if (const QByteArray lower = '\n' + fields.toLower();
            !m_prefix.isEmpty() && head.status != 206 &&
            lower.contains("\ncontent-type: text/html") && !lower.contains("\ncontent-encoding:"))
            m_links.emplace(m_prefix);
        if (head.status == 204 || head.status == 304)
            m_answer.send({head.status, fields, {}});
        else
            m_answer.begin(head.status, fields);
    }

    void pass(const QByteArray &bytes)
    {
        if (const QByteArray out = m_links ? m_links->feed(bytes) : bytes;
            out.isEmpty() || m_answer.part(out))
            return;
        m_exchange.pause();
        m_answer.whenRoom([exchange = QPointer(&m_exchange)] {
            if (exchange)
                exchange->resume();
        });
    }

    void end(const Result<void> &outcome)
    {
        if (const QByteArray rest = m_links ? m_links->finish() : QByteArray(); !rest.isEmpty())
            m_answer.part(rest);
        if (outcome)
            m_answer.end();
        else if (m_hasBegun)
            m_answer.abort();
        else
            m_answer.send(jsonResponse(503, toStatus(unreachableServiceError(outcome.error()))));
    }

    http::Answer m_answer;
    QByteArray m_prefix;
    std::optional<LinkRewriter> m_links;
    bool m_hasBegun = false;
    http::Exchange m_exchange;
};

QByteArray queryPartOf(const Call &call)
{
    return call.rawQuery.isEmpty() ? QByteArray() : '?' + call.rawQuery;
}

/// Sends the request on without the `prefix` of its path.
Result<void> relay(
    const Call &call, const http::Exchange::Place &place, const QByteArray &prefix,
    const QByteArray &identity)
{
    QD_TRY_ASSIGN(fields, forwardedFields(call.headers));
    const QByteArray request = http::formatRequest(
        call.methodName, '/' + call.path.mid(prefix.size() + 1) + queryPartOf(call),
        formatHostPort(place.host, place.port).toLatin1(), *fields + identity, call.body);
    call.answer.hold(std::shared_ptr<Relay>(
        new Relay(call.answer, prefix, place, request), std::mem_fn(&Relay::deleteLater)));
    return {};
}

} // namespace

Task<> serveProxy(const Context &context, CallPtr call)
{
    QD_CO_TRY(co_await syncCache(context.cache));
    SystemRandom random;
    QD_CO_TRY_ASSIGN(target, proxyTargetOf(context.state(), call->route, random));
    const QByteArray prefix = proxyPrefixOf(call->path, call->route);
    const bool isRead = call->method == http::Method::Get || call->method == http::Method::Head;
    if (prefix == call->path && isRead) { // for the page's relative links
        call->answer.send({301, "Location: proxy/" + queryPartOf(*call) + "\r\n", {}});
        co_return {};
    }
    if (call->header("Accept").contains("text/html")) // a compressed page would keep its links
        std::erase_if(call->headers, [](const auto &each) {
            return each.first.toLower() == "accept-encoding";
        });
    http::Exchange::Place place{target->address, target->port};
    if (target->usesTls) // as in Kubernetes: nothing says which CA a pod uses
        place.tls.emplace(QSslConfiguration::defaultConfiguration())
            .setPeerVerifyMode(QSslSocket::VerifyNone);
    co_return relay(*call, place, prefix, {});
}

Task<> serveAggregated(
    const Context &context, CallPtr call, ObjectPtr apiService, security::Authority authority)
{
    // Every client's discovery would otherwise wait for a server that hangs.
    if (const QJsonObject available = findCondition(apiService->json, "Available");
        stringAt(available, "status") == u"False")
        co_return fail(statusError(503, "ServiceUnavailable", stringAt(available, "message")));
    QD_CO_TRY_ASSIGN(
        place, extensionServerOf(context.state(), *apiService, authority)
                   .map_error(unreachableServiceError));
    QD_CO_TRY_ASSIGN(identity, identityFields(call->user));
    co_return relay(*call, *place, {}, *identity);
}

} // namespace qd::kube::server
