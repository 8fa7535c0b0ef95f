// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/registry/engine/policy_review.h"

#include "agent/kube/kinds/admission_policy.h"
#include "shared/base/invalid.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/status.h"

namespace qd::kube::registry {
namespace {

constexpr qint64 kStepsPerViolation = 30;
constexpr qsizetype kMaxPolicyNotes = 50;
constexpr qsizetype kMaxPolicyNoteLength = 10 << 10;

void addPolicyNote(QStringList &notes, const QString &text)
{
    if (notes.size() < kMaxPolicyNotes)
        notes.append(text.left(kMaxPolicyNoteLength).simplified());
}

struct PolicyRun {
    const BoundPolicy &bound;
    const Key &key;
    ReviewScope &scope;
    PolicyVerdict &verdict;
    const QJsonObject spec = objectAt(bound.policy->json, "spec");
    const bool failsClosed = stringAt(spec, "failurePolicy") != u"Ignore";
    const QString subject = "ValidatingAdmissionPolicy '" + bound.policy->key.name +
                            "' with binding '" + bound.binding->key.name + u'\'';

    void deny(const QString &why, const QString &reason = "Invalid") const
    {
        if (!verdict.admitted)
            return;
        const QString message = subject + " denied request: " + why;
        const QJsonObject status = toStatus(forbiddenError(key, message));
        QJsonObject details = objectAt(status, "details");
        details.insert(u"causes", QJsonArray{QJsonObject{{"message", message}}});
        const int httpCode = reason == u"Invalid" ? 422 : reason == u"Forbidden" ? 403 : 413;
        verdict.admitted =
            fail(statusError(httpCode, reason, stringAt(status, "message"), details));
    }

    void reportViolation(const QString &why, const QString &reason = "Invalid") const
    {
        for (const QString &action : stringsAt(bound.binding->json, "spec.validationActions")) {
            if (action == u"Deny")
                deny(why, reason);
            else
                addPolicyNote(
                    action == u"Warn" ? verdict.warnings : verdict.auditLines,
                    "Validation failed for " + subject + ": " + why);
        }
    }

    void reportError(const Error &error) const
    {
        scope.spend(kStepsPerViolation);
        if (failsClosed)
            reportViolation(error.text());
    }

    void validate(const QJsonObject &validation) const
    {
        const QString expression = stringAt(validation, "expression");
        const auto value = scope.evaluate(expression);
        if (!value)
            return reportError(value.error());
        if (value->isTrue())
            return;
        QString message = scope.evaluateMessage(stringAt(validation, "messageExpression"));
        if (message.isEmpty())
            message = valueAt(validation, "message")
                          .toString("failed expression: " + expression.trimmed());
        scope.spend(kStepsPerViolation + message.size() / cel::kCharactersPerStep);
        reportViolation(message.trimmed(), valueAt(validation, "reason").toString("Invalid"));
    }

    void annotate(const QJsonObject &annotation) const
    {
        const auto value = scope.evaluate(stringAt(annotation, "valueExpression"));
        if (!value && failsClosed)
            deny(value.error().text());
        if (value && !value->text.isEmpty())
            addPolicyNote(
                verdict.auditLines, bound.policy->key.name + u'/' + stringAt(annotation, "key") +
                                        ": " + value->text.left(kMaxPolicyNoteLength));
    }

    void run(const QJsonValue &params) const
    {
        scope.enterPolicy(params, objectsAt(spec, "variables"));
        const auto matches = scope.matches(objectsAt(spec, "matchConditions"));
        if (!matches)
            return reportError(matches.error());
        if (!*matches)
            return;
        for (const QJsonObject &validation : objectsAt(spec, "validations"))
            validate(validation);
        for (const QJsonObject &annotation : objectsAt(spec, "auditAnnotations"))
            annotate(annotation);
    }
};

} // namespace

QList<BoundPolicy> policiesFor(const State &state, const Review &review)
{
    // A broken policy must not prevent its own removal.
    if (state.all(kinds::kAdmissionPolicyBinding).empty() ||
        review.key.kind == kinds::kAdmissionPolicy ||
        review.key.kind == kinds::kAdmissionPolicyBinding)
        return {};
    const RuleMatcher matcher(state, review);
    QList<BoundPolicy> found;
    for (const auto &entry : state.all(kinds::kAdmissionPolicyBinding)) {
        const ObjectPtr &binding = entry.second;
        const ObjectPtr policy =
            state.find({kinds::kAdmissionPolicy, {}, stringAt(binding->json, "spec.policyName")});
        if (!policy)
            continue;
        const QJsonObject constraints = objectAt(policy->json, "spec.matchConstraints");
        const QJsonObject narrowed = objectAt(binding->json, "spec.matchResources");
        const auto version = matcher.match(constraints, "resourceRules");
        if (version && !matcher.match(constraints, "excludeResourceRules") &&
            !matcher.match(narrowed, "excludeResourceRules") &&
            (!narrowed.contains(u"resourceRules") || matcher.match(narrowed, "resourceRules")))
            found.append({policy, binding, *version});
    }
    std::ranges::stable_sort(
        found, {}, [](const BoundPolicy &each) { return each.policy->key.name; });
    return found;
}

bool selectsObject(const State &state, const BoundPolicy &bound, const Review &review)
{
    return selectsObject(state, objectAt(bound.policy->json, "spec.matchConstraints"), review) &&
           selectsObject(state, objectAt(bound.binding->json, "spec.matchResources"), review);
}

Result<std::optional<std::vector<ObjectPtr>>>
paramsFor(const State &state, const BoundPolicy &bound, const Key &key)
{
    const QJsonObject paramKind = objectAt(bound.policy->json, "spec.paramKind");
    if (paramKind.isEmpty())
        return std::nullopt;
    const auto kind = kinds::paramKindOf(state, bound.policy->json);
    if (!kind)
        return invalid(
            "failed to find resource referenced by paramKind: '" +
            stringAt(paramKind, "apiVersion") + ", Kind=" + stringAt(paramKind, "kind") + u'\'');
    const QJsonObject reference = objectAt(bound.binding->json, "spec.paramRef");
    if (reference.isEmpty())
        return std::nullopt;
    const bool isNamespaced = resourceOf(*kind).has(Resource::Namespaced);
    const QString ns = valueAt(reference, "namespace").toString(isNamespaced ? key.ns : QString());
    if (isNamespaced == ns.isEmpty())
        return invalid(
            isNamespaced
                ? "cannot use namespaced paramRef in policy binding that matches cluster-scoped "
                  "resources"
                : "paramRef.namespace must not be provided for a cluster-scoped `paramKind`");
    std::vector<ObjectPtr> params;
    if (reference.contains(u"selector")) {
        QD_TRY_ASSIGN(selector, Selector::fromLabelSelector(objectAt(reference, "selector")));
        params = state.inNamespace(*kind, ns);
        std::erase_if(
            params, [&](const ObjectPtr &each) { return !selector->matches(each->labels); });
    } else if (const ObjectPtr named = state.find({*kind, ns, stringAt(reference, "name")})) {
        params.push_back(named);
    }
    if (params.empty() && stringAt(reference, "parameterNotFoundAction") == u"Deny")
        return invalid("no params found for policy binding with `Deny` parameterNotFoundAction");
    return params;
}

void applyPolicy(
    const BoundPolicy &bound, const Key &key, const Result<QJsonArray> &params, ReviewScope &scope,
    PolicyVerdict &verdict)
{
    const PolicyRun policy{bound, key, scope, verdict};
    if (!params && policy.failsClosed)
        policy.deny("failed to configure binding: " + params.error().text());
    for (const QJsonValue each : params.value_or(QJsonArray())) {
        if (scope.isExhausted())
            return policy.reportError(
                {code::limit, "validation failed due to running out of cost budget, no further "
                              "validation rules will be run"});
        policy.run(each);
    }
}

} // namespace qd::kube::registry
