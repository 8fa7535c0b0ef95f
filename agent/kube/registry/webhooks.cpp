// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/registry/webhooks.h"

#include "agent/kube/kinds/webhooks.h"
#include "agent/kube/registry/conversion.h"
#include "agent/kube/registry/webhook_client.h"
#include "shared/async/run_all.h"
#include "shared/formats/kube/status.h"

namespace qd::kube::registry {
namespace {

Task<> callWebhook(Inputs in, Webhook hook, bool mayMutate, Review *review)
{
    if (!selectsObject(in.state, hook, *review))
        co_return {};
    const State *state = &in.state;
    QD_CO_TRY_ASSIGN(
        object, co_await convertJson(state, in.key.kind, review->object, hook.version));
    QD_CO_TRY_ASSIGN(
        previous, co_await convertJson(state, in.key.kind, review->previous, hook.version));
    Review sent{review->key, review->operation, review->options, *object, *previous};
    const auto response = co_await postReview(
        state, objectAt(hook.json, "clientConfig"), reviewRequest(hook, sent),
        integerAt(hook.json, "timeoutSeconds"));
    if (response) {
        QD_CO_TRY(applyReviewResponse(hook, *response, mayMutate, sent));
        review->warnings += sent.warnings;
        if (sent.object == *object)
            co_return {};
        QD_CO_TRY_ASSIGN(
            mutated,
            co_await convertJson(state, in.key.kind, sent.object, review->options.version));
        review->object = *mutated;
        co_return {};
    }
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
