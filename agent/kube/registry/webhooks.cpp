// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/registry/webhooks.h"

#include "agent/kube/kinds/webhooks.h"
#include "shared/async/run_all.h"
#include "shared/async/timeout.h"
#include "shared/formats/kube/status.h"
#include "shared/net/http/fetch.h"

#include <QUuid>

namespace qd::kube::registry {
namespace {

constexpr qsizetype kMaxWebhookResponseBytes = 4 << 20;

Task<QJsonObject> postReview(Inputs in, Webhook hook, Review review)
{
    QD_CO_TRY_ASSIGN(address, addressOf(in.state, hook, in.random));
    QSslConfiguration tls = QSslConfiguration::defaultConfiguration();
    if (const QString bundle = stringAt(hook.json, "clientConfig.caBundle"); !bundle.isEmpty())
        tls.setCaCertificates(QSslCertificate::fromData(QByteArray::fromBase64(bundle.toLatin1())));
    const qint64 seconds = integerAt(hook.json, "timeoutSeconds");
    const QString uid = QUuid::createUuid().toString(QUuid::WithoutBraces);
    const QByteArray path = address->url.path(QUrl::FullyEncoded).toLatin1();
    const QByteArray request = http::formatRequest(
        "POST", (path.isEmpty() ? "/" : path) + "?timeout=" + QByteArray::number(seconds) + 's',
        address->serverName.toLatin1(),
        "Content-Type: application/json\r\nAccept: application/json\r\nConnection: close\r\n",
        toCompactJson(reviewRequest(hook, review, uid)));
    const http::Exchange::Place place{
        address->url.host(), quint16(address->url.port(443)), tls, address->serverName};
    auto exchange = withTimeout(
        http::fetch(place, request, {0, 0, 0}, kMaxWebhookResponseBytes),
        std::chrono::seconds(seconds));
    QD_CO_TRY_ASSIGN(response, co_await exchange);
    if (response->status / 100 != 2)
        co_return fail(
            code::io, QStringLiteral("it responded with the status %1").arg(response->status));
    co_return parseReviewResponse(response->body, uid);
}

Task<> callWebhook(Inputs in, Webhook hook, bool mayMutate, Review *review)
{
    if (!selectsObject(in.state, hook, *review))
        co_return {};
    const auto response = co_await postReview(in, hook, *review);
    if (response)
        co_return applyReviewResponse(hook, *response, mayMutate, *review);
    if (stringAt(hook.json, "failurePolicy") == u"Ignore")
        co_return {};
    co_return fail(statusError(
        500, "InternalError",
        "Internal error occurred: failed calling webhook \"" + hook.name() +
            "\": " + response.error().text()));
}

Task<> callMutatingWebhooks(Inputs in, Review *review)
{
    const QList<Webhook> hooks = webhooksFor(in.state, kinds::kMutatingWebhooks, *review);
    QList<QJsonObject> results;
    for (const Webhook &hook : hooks) {
        QD_CO_TRY(co_await callWebhook(in, hook, true, review));
        results.append(review->object);
    }
    for (const Webhook &hook : hooks) {
        if (results.takeFirst() != review->object &&
            stringAt(hook.json, "reinvocationPolicy") == u"IfNeeded") {
            QD_CO_TRY(co_await callWebhook(in, hook, true, review));
        }
    }
    co_return {};
}

} // namespace

bool hasWebhooks(const State &state, const Review &review)
{
    return !webhooksFor(state, kinds::kMutatingWebhooks, review).isEmpty() ||
           !webhooksFor(state, kinds::kValidatingWebhooks, review).isEmpty();
}

Task<Review> runWebhooks(Inputs in, DecideWrite decide, Review review)
{
    const auto decideObject = [&](bool proposesOnly) {
        in.proposesOnly = proposesOnly;
        return decide(in).map([&](const Decision &decision) {
            if (review.operation != u"DELETE")
                review.object = decision.object;
        });
    };
    review.previous = in.current ? in.current->json : QJsonObject();
    QD_CO_TRY(decideObject(true));
    QD_CO_TRY(co_await callMutatingWebhooks(in, &review));
    in.mutated = review.object;
    QD_CO_TRY(decideObject(false));
    std::vector<Task<>> calls;
    for (const Webhook &hook : webhooksFor(in.state, kinds::kValidatingWebhooks, review))
        calls.push_back(callWebhook(in, hook, false, &review));
    auto all = runAllOrFail(std::move(calls));
    QD_CO_TRY(co_await all);
    review.object = *in.mutated;
    co_return review;
}

} // namespace qd::kube::registry
