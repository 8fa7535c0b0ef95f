// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kinds/webhooks.h"
#include "agent/kube/kinds/definition.h"
#include "agent/kube/kinds/expressions.h"

#include <QUrl>

namespace qd::kube::kinds {
namespace {

using admission::Field;

constexpr const char *kMutatingFields = R"(
@admissionregistration
MutatingWebhookConfiguration kind: 1 metadata ObjectMeta;
  2 webhooks []MutatingWebhook keys=name merge;
MutatingWebhook: 1 name string !; 2 clientConfig WebhookClientConfig !;
  3 rules []RuleWithOperations; 4 failurePolicy *string =Fail; 9 matchPolicy *string =Equivalent;
  5 namespaceSelector *LabelSelector ={}; 11 objectSelector *LabelSelector ={};
  6 sideEffects *string !; 7 timeoutSeconds *int32 =10; 8 admissionReviewVersions []string !;
  10 reinvocationPolicy *string =Never; 12 matchConditions []MatchCondition keys=name merge;
WebhookClientConfig: 3 url *string; 1 service *ServiceReference; 2 caBundle bytes;
RuleWithOperations: 1 operations []string; 2 - Rule;
MatchCondition: 1 name string !; 2 expression string !;
ServiceReference: 1 namespace string !; 2 name string !; 3 path *string; 4 port *int32 =443;
Rule: 1 apiGroups []string; 2 apiVersions []string; 3 resources []string; 4 scope *string =*;
)";

constexpr const char *kValidatingFields = R"(
@admissionregistration
ValidatingWebhookConfiguration kind: 1 metadata ObjectMeta;
  2 webhooks []ValidatingWebhook keys=name merge;
ValidatingWebhook: 1 name string !; 2 clientConfig WebhookClientConfig !;
  3 rules []RuleWithOperations; 4 failurePolicy *string =Fail; 9 matchPolicy *string =Equivalent;
  5 namespaceSelector *LabelSelector ={}; 10 objectSelector *LabelSelector ={};
  6 sideEffects *string !; 7 timeoutSeconds *int32 =10; 8 admissionReviewVersions []string !;
  11 matchConditions []MatchCondition keys=name merge;
)";

void validateWebhooks(const Field &configuration, const QJsonObject &previous)
{
    checkWebhookConditions(configuration, previous);
    QSet<QString> names;
    for (const Field &hook : configuration["webhooks"].elements()) {
        const Field name = hook["name"];
        if (name.require() && name.text().count(u'.') < 2)
            name.invalid("should be a domain with at least three segments separated by dots");
        name.expectDnsSubdomain();
        name.expectUnique(names);
        checkWebhookClient(hook["clientConfig"]);
        std::ranges::for_each(hook["rules"].elements(), checkWebhookRule);
        hook["failurePolicy"].expectOneOf({"Fail", "Ignore"});
        hook["matchPolicy"].expectOneOf({"Equivalent", "Exact"});
        hook["reinvocationPolicy"].expectOneOf({"IfNeeded", "Never"});
        if (hook["sideEffects"].require())
            hook["sideEffects"].expectOneOf({"None", "NoneOnDryRun"});
        hook["timeoutSeconds"].expectBetween(1, 30);
        admission::checkLabelSelector(hook["namespaceSelector"]);
        admission::checkLabelSelector(hook["objectSelector"]);
        checkReviewVersions(hook["admissionReviewVersions"]);
    }
}

Kind defineWebhooks(const QString &kindName, const char *fields)
{
    return define({
        .resource =
            {.kindName = kindName,
             .group = "admissionregistration.k8s.io",
             .plural = kindName.toLower() + u's',
             .traits = Resource::Generation},
        .fields = fields,
        .validate = validateWebhooks,
        .columns = "Name,Webhooks#,Age",
        .cells =
            [](const Object &object, const QString &age, qint64) {
                return QJsonArray{object.key.name, arrayAt(object.json, "webhooks").size(), age};
            },
    });
}

} // namespace

void checkWebhookRule(const Field &rule)
{
    for (const char *list : {"operations", "apiGroups", "apiVersions", "resources"})
        rule[list].require();
    for (const Field &list : {rule["operations"], rule["apiGroups"], rule["apiVersions"]}) {
        if (const QJsonArray items = list.value().toArray();
            items.size() > 1 && items.contains("*"))
            list.invalid("if '*' is present, must not specify other items");
    }
    for (const char *list : {"apiVersions", "resources"})
        std::ranges::for_each(rule[list].elements(), &Field::require);
    rule["scope"].expectOneOf({"*", "Cluster", "Namespaced"});
    for (const Field &operation : rule["operations"].elements())
        operation.expectOneOf({"*", "CONNECT", "CREATE", "DELETE", "UPDATE"});
    for (const Field &resource : rule["resources"].elements()) {
        const QString part = resource.text().section(u'/', 1);
        if (part == u"scale")
            resource.warn("ignored: scaling is reviewed as an update of the object");
        else if (part == u"binding" || part == u"finalize" || part == u"token")
            resource.warn("ignored: this subresource is not reviewed");
    }
}

void checkWebhookClient(const Field &client)
{
    const Field service = client["service"];
    if (service.isPresent() == client["url"].isPresent())
        return client.missing("exactly one of url or service is required");
    if (service.isPresent()) {
        for (const Field &name : {service["namespace"], service["name"]}) {
            name.require();
            name.expectDnsLabel();
        }
        service["port"].expectPort();
        if (!service["path"].isEmpty())
            service["path"].expectAbsolutePath();
        return;
    }
    const QUrl url(client["url"].text(), QUrl::StrictMode);
    if (!url.isValid() || url.scheme() != u"https" || url.host().isEmpty() || url.hasQuery() ||
        url.hasFragment() || !url.userInfo().isEmpty())
        client["url"].invalid("desired format: https://host[/path]");
}

void checkReviewVersions(const Field &list)
{
    const QJsonArray versions = list.value().toArray();
    if (!versions.contains("v1") && !versions.contains("v1beta1"))
        list.missing("must specify one of v1, v1beta1");
    QSet<QString> seen;
    for (const Field &version : list.elements())
        version.expectUnique(seen);
}

const Kind kMutatingWebhooks = defineWebhooks("MutatingWebhookConfiguration", kMutatingFields);
const Kind kValidatingWebhooks =
    defineWebhooks("ValidatingWebhookConfiguration", kValidatingFields);

} // namespace qd::kube::kinds
