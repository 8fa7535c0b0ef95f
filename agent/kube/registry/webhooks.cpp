// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/registry/webhooks.h"

#include "agent/kube/kinds/webhooks.h"
#include "agent/kube/registry/conversion.h"
#include "agent/kube/registry/policies.h"
#include "agent/kube/registry/webhook_client.h"
#include "shared/async/run_all.h"
#include "shared/formats/kube/status.h"

namespace qd::kube::registry {
namespace {

Task<>
callWebhook(const State *state, cel::Session *session, Webhook hook, bool mayMutate, Review *review)
{
    if (!selectsObject(*state, hook.json, *review))
        co_return {};
    QD_CO_TRY_ASSIGN(converted, co_await convertReview(state, *review, hook.version));
    Review sent = *converted;
    const bool failsOpen = stringAt(hook.json, "failurePolicy") == u"Ignore";
    if (const auto conditions = objectsAt(hook.json, "matchConditions"); !conditions.isEmpty()) {
        const auto matches = ReviewScope(*state, *session, sent, hook.version).matches(conditions);
        if (!matches && !failsOpen)
            co_return fail(forbiddenError(sent.key, matches.error().text()));
        if (!matches.value_or(false))
            co_return {};
    }
    const auto response = co_await postReview(
        state, objectAt(hook.json, "clientConfig"), reviewRequest(hook, sent),
        integerAt(hook.json, "timeoutSeconds"));
    if (response) {
        QD_CO_TRY(applyReviewResponse(hook, *response, mayMutate, sent));
        review->warnings += sent.warnings;
        if (sent.object == converted->object)
            co_return {};
        QD_CO_TRY_ASSIGN(
            mutated,
            co_await convertJson(state, sent.key.kind, sent.object, review->options.version));
        review->object = *mutated;
        co_return {};
    }
    if (failsOpen)
        co_return {};
    co_return fail(statusError(
        500, "InternalError",
        "Internal error occurred: failed calling webhook \"" + hook.name() +
            "\": " + response.error().text()));
}

Task<> callMutatingWebhooks(const State *state, cel::Session *session, Review *review)
{
    const bool mayMutate = review->subresource.isEmpty();
    const QList<Webhook> hooks = webhooksFor(*state, kinds::kMutatingWebhooks, *review);
    QList<QJsonObject> results;
    for (const Webhook &hook : hooks) {
        QD_CO_TRY(co_await callWebhook(state, session, hook, mayMutate, review));
        results.append(review->object);
    }
    for (const Webhook &hook : hooks) {
        if (results.takeFirst() != review->object &&
            stringAt(hook.json, "reinvocationPolicy") == u"IfNeeded") {
            QD_CO_TRY(co_await callWebhook(state, session, hook, mayMutate, review));
        }
    }
    co_return {};
}

Task<> validateReview(const State *state, cel::Session *session, Review *review)
{
    QD_CO_TRY(co_await runPolicies(state, session, review));
    std::vector<Task<>> calls;
    for (const Webhook &hook : webhooksFor(*state, kinds::kValidatingWebhooks, *review))
        calls.push_back(callWebhook(state, session, hook, false, review));
    auto all = runAllOrFail(std::move(calls));
    QD_CO_TRY(co_await all);
    co_return {};
}

} // namespace

bool needsReview(const State &state, const Review &review)
{
    return !webhooksFor(state, kinds::kMutatingWebhooks, review).isEmpty() ||
           !webhooksFor(state, kinds::kValidatingWebhooks, review).isEmpty() ||
           !policiesFor(state, review).isEmpty();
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
    cel::Session session;
    QD_CO_TRY(co_await callMutatingWebhooks(&in.state, &session, &review));
    in.mutated = review.object;
    QD_CO_TRY(decideObject(false));
    QD_CO_TRY(co_await validateReview(&in.state, &session, &review));
    review.object = *in.mutated;
    co_return review;
}

Task<QStringList> reviewAction(const State *state, Review review)
{
    Q_ASSERT(!review.subresource.isEmpty());
    cel::Session session;
    QD_CO_TRY(co_await callMutatingWebhooks(state, &session, &review));
    QD_CO_TRY(co_await validateReview(state, &session, &review));
    co_return review.warnings;
}

} // namespace qd::kube::registry
