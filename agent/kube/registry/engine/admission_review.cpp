// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/registry/engine/admission_review.h"

#include "agent/kube/kinds/admission_policy.h"
#include "agent/kube/kinds/custom_resources.h"
#include "agent/kube/kinds/webhooks.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/status.h"

namespace qd::kube::registry {
namespace {

/// The version of the request, followed by the equivalent ones.
QStringList equivalentVersions(const State &state, const Review &review)
{
    const Resource &resource = resourceOf(review.key.kind);
    if (!resource.has(Resource::Custom))
        return {resource.version};
    const auto requested = kinds::findVersion(state, review.key.kind, review.options.version);
    if (!requested)
        return {};
    QStringList names{requested->name()};
    for (const kinds::CustomVersion &version : kinds::servedVersions(requested->definition))
        names.append(version.name());
    return names;
}

QString subresourceOf(const Review &review)
{
    const WriteOptions &options = review.options;
    if (options.approval)
        return "approval";
    return options.status      ? "status"
           : options.ephemeral ? "ephemeralcontainers"
                               : review.subresource;
}

bool matchesWebhookRule(const QJsonObject &rule, const Review &review, const QString &version)
{
    const Resource &resource = resourceOf(review.key.kind);
    const auto fits = [](const QString &pattern, const QString &value) {
        return pattern == u"*" || pattern == value;
    };
    const auto lists = [&](const char *name, const QString &value) {
        return arrayAt(rule, name).contains(value) || arrayAt(rule, name).contains("*");
    };
    return lists("apiGroups", resource.group) && lists("operations", review.operation) &&
           lists("apiVersions", version) &&
           (!rule.contains(u"resourceNames") ||
            arrayAt(rule, "resourceNames").contains(review.key.name)) &&
           fits(
               stringAt(rule, "scope"),
               resource.has(Resource::Namespaced) ? "Namespaced" : "Cluster") &&
           std::ranges::any_of(stringsAt(rule, "resources"), [&](const QString &name) {
               return fits(name.section(u'/', 0, 0), resource.plural) &&
                      fits(name.section(u'/', 1), subresourceOf(review));
           });
}

} // namespace

RuleMatcher::RuleMatcher(const State &state, const Review &review)
    : m_review(review)
    , m_versions(equivalentVersions(state, review))
{
}

std::optional<QString> RuleMatcher::match(const QJsonObject &owner, const char *rules) const
{
    for (const QString &version :
         m_versions.mid(0, stringAt(owner, "matchPolicy") == u"Exact" ? 1 : -1)) {
        for (const QJsonObject &rule : objectsAt(owner, rules)) {
            if (matchesWebhookRule(rule, m_review, version))
                return version;
        }
    }
    return std::nullopt;
}

QList<Webhook> webhooksFor(const State &state, Kind configurations, const Review &review)
{
    // A broken webhook must not prevent its own removal, nor that of a policy that protects it.
    if (state.all(configurations).empty() || review.key.kind == kinds::kMutatingWebhooks ||
        review.key.kind == kinds::kValidatingWebhooks ||
        review.key.kind == kinds::kAdmissionPolicy ||
        review.key.kind == kinds::kAdmissionPolicyBinding)
        return {};
    const RuleMatcher matcher(state, review);
    QList<Webhook> hooks;
    for (const auto &entry : state.all(configurations)) {
        for (const QJsonObject &hook : objectsAt(entry.second->json, "webhooks")) {
            if (const auto version = matcher.match(hook, "rules"))
                hooks.append({hook, *version});
        }
    }
    return hooks;
}

bool selectsObject(const State &state, const QJsonObject &owner, const Review &review)
{
    const auto selects = [&](const char *field, const QJsonObject &object) {
        return !object.isEmpty() && Selector::fromLabelSelector(objectAt(owner, field))
                                        .value_or(Selector())
                                        .matches(stringMapAt(object, "metadata.labels"));
    };
    if (!selects("objectSelector", review.object) && !selects("objectSelector", review.previous))
        return false;
    if (review.key.kind == Kind::Namespace)
        return selects(
            "namespaceSelector", review.object.isEmpty() ? review.previous : review.object);
    const ObjectPtr ns = state.find({Kind::Namespace, {}, review.key.ns});
    return !ns || selects("namespaceSelector", ns->json);
}

QJsonObject reviewRequest(const Webhook &hook, const Review &review)
{
    Resource resource = resourceOf(review.key.kind);
    resource.version = hook.version;
    const auto named = [&](const QString &field, const QString &value, const QString &version) {
        return QJsonObject{{"group", resource.group}, {"version", version}, {field, value}};
    };
    const auto shown = [&](QJsonObject object) -> QJsonValue {
        if (object.isEmpty())
            return QJsonValue::Null;
        if (review.subresource.isEmpty())
            object.insert(u"apiVersion", resource.apiVersion());
        return object;
    };
    const WriteOptions &options = review.options;
    const QString requested = options.version.isEmpty() ? hook.version : options.version;
    const Requester user =
        options.user.name.isEmpty()
            ? Requester{"system:kube-controller-manager", {"system:authenticated"}}
            : options.user;
    const QString subresource = subresourceOf(review);
    const QString verb = review.operation.left(1) + review.operation.mid(1).toLower();
    QJsonObject request{
        {"kind", named("kind", resource.kindName, hook.version)},
        {"resource", named("resource", resource.plural, hook.version)},
        {"subResource", subresource},
        {"requestKind", named("kind", resource.kindName, requested)},
        {"requestResource", named("resource", resource.plural, requested)},
        {"requestSubResource", subresource},
        {"name", review.key.name},
        {"namespace", review.key.kind == Kind::Namespace ? review.key.name : review.key.ns},
        {"operation", review.operation},
        {"userInfo",
         QJsonObject{{"username", user.name}, {"groups", QJsonArray::fromStringList(user.groups)}}},
        {"object", shown(review.object)},
        {"oldObject", shown(review.previous)},
        {"dryRun", options.dryRun},
        {"options", QJsonObject{{"apiVersion", "meta.k8s.io/v1"}, {"kind", verb + "Options"}}}};
    if (!user.uid.isEmpty())
        setAt(request, "userInfo.uid", user.uid);
    for (auto it = user.extra.begin(); it != user.extra.end(); ++it)
        setEntry(request, "userInfo.extra", it.key(), QJsonArray::fromStringList(*it));
    if (!review.subresource.isEmpty()) {
        const QString apiVersion = stringAt(review.object, "apiVersion");
        const QJsonObject kind{
            {"group", apiVersion.section(u'/', -2, -2)},
            {"version", apiVersion.section(u'/', -1)},
            {"kind", stringAt(review.object, "kind")}};
        request.insert(u"kind", kind);
        request.insert(u"requestKind", kind);
    }
    if (review.operation == u"CONNECT")
        request.insert(u"options", QJsonValue::Null);
    const bool speaksV1 = arrayAt(hook.json, "admissionReviewVersions").contains("v1");
    return {
        {"apiVersion", speaksV1 ? "admission.k8s.io/v1" : "admission.k8s.io/v1beta1"},
        {"kind", "AdmissionReview"},
        {"request", request}};
}

Result<QJsonObject> parseReviewResponse(const QByteArray &body, const QString &uid)
{
    QD_TRY_ASSIGN(review, parseJsonObject(body));
    if (stringAt(*review, "response.uid") != uid)
        return fail(code::badInput, "expected response.uid=\"" + uid + u'"');
    return objectAt(*review, "response");
}

Result<void> applyReviewResponse(
    const Webhook &hook, const QJsonObject &response, bool mayMutate, Review &review)
{
    const QString subject = "admission webhook \"" + hook.name() + "\" ";
    review.warnings += stringsAt(response, "warnings");
    if (!boolAt(response, "allowed")) {
        const QJsonObject status = objectAt(response, "status");
        const QString why = valueAt(status, "message").toString(stringAt(status, "reason"));
        return fail(statusError(
            int(std::clamp<qint64>(integerAt(status, "code"), 400, 599)),
            stringAt(status, "reason"),
            subject + "denied the request" + (why.isEmpty() ? " without explanation" : ": " + why),
            objectAt(status, "details")));
    }
    const QByteArray text = QByteArray::fromBase64(stringAt(response, "patch").toLatin1());
    if (text.isEmpty() || text == "null" || text == "[]")
        return {};
    if (!mayMutate || review.object.isEmpty())
        return fail(statusError(500, "InternalError", subject + "may not return a patch"));
    auto patched = schema::parseJsonValue(text).and_then([&](const QJsonValue &patch) {
        return schema::applyPatch(review.key.kind, PatchType::Json, review.object, patch);
    });
    if (!patched)
        return fail(statusError(
            500, "InternalError",
            subject + "returned an invalid patch: " + patched.error().text()));
    setAt(*patched, "metadata.uid", valueAt(review.object, "metadata.uid"));
    review.object = *patched;
    return {};
}

} // namespace qd::kube::registry
