// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/registry/policies.h"

#include "agent/kube/registry/conversion.h"
#include "shared/base/log.h"

namespace qd::kube::registry {
namespace {

Task<QJsonArray> loadParams(const State *state, BoundPolicy bound, Key key)
{
    QD_CO_TRY_ASSIGN(stored, paramsFor(*state, bound, key));
    QJsonArray params;
    if (!*stored) {
        params.append(QJsonValue::Null);
        co_return params;
    }
    const QString version =
        stringAt(bound.policy->json, "spec.paramKind.apiVersion").section(u'/', -1);
    QD_CO_TRY_ASSIGN(converted, co_await convertAll(state, **stored, version));
    for (const ObjectPtr &object : *converted) {
        const auto custom = kinds::findVersion(*state, object->key.kind, version);
        params.append(custom ? custom->show(*object) : object->json);
    }
    co_return params;
}

} // namespace

Task<Review> convertReview(const State *state, Review review, QString version)
{
    QD_CO_TRY_ASSIGN(object, co_await convertJson(state, review.key.kind, review.object, version));
    QD_CO_TRY_ASSIGN(
        previous, co_await convertJson(state, review.key.kind, review.previous, version));
    review.object = *object;
    review.previous = *previous;
    review.warnings.clear();
    co_return review;
}

Task<> runPolicies(const State *state, cel::Session *session, Review *review)
{
    PolicyVerdict verdict;
    std::map<QString, ReviewScope> scopes;
    const QList<BoundPolicy> policies = policiesFor(*state, *review);
    for (const BoundPolicy &bound : policies) {
        if (!selectsObject(*state, bound, *review))
            continue;
        if (!scopes.contains(bound.version)) {
            QD_CO_TRY_ASSIGN(converted, co_await convertReview(state, *review, bound.version));
            scopes.try_emplace(bound.version, *state, *session, *converted, bound.version);
        }
        const auto params = co_await loadParams(state, bound, review->key);
        applyPolicy(bound, review->key, params, scopes.at(bound.version), verdict);
    }
    const Key &key = review->key;
    for (const QString &line : std::as_const(verdict.auditLines))
        qCInfo(lcNode) << (review->options.dryRun ? "Policy audit (dry run):" : "Policy audit:")
                       << qPrintable(review->operation)
                       << resourceOf(key.kind).path(key.ns, key.name) << "by"
                       << review->options.user.name << line;
    review->warnings += verdict.warnings;
    co_return verdict.admitted;
}

} // namespace qd::kube::registry
