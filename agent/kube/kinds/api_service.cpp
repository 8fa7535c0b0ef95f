// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kinds/api_service.h"
#include "agent/kube/kinds/custom_resources.h"
#include "agent/kube/kinds/definition.h"

namespace qd::kube::kinds {
namespace {

constexpr const char *kApiServiceFields = R"(
@apiregistration
APIService kind: 1 metadata ObjectMeta; 2 spec APIServiceSpec; 3 status APIServiceStatus;
APIServiceSpec: 1 service *apiregistration.ServiceReference; 2 group string; 3 version string;
  4 insecureSkipTLSVerify bool; 5 caBundle bytes; 7 groupPriorityMinimum int32 !;
  8 versionPriority int32 !;
apiregistration.ServiceReference: 1 namespace string; 2 name string; 3 port *int32 =443;
APIServiceStatus: 1 conditions []APIServiceCondition keys=type merge;
APIServiceCondition: 1 type string !; 2 status string !; 3 lastTransitionTime time;
  4 reason string; 5 message string;
)";

void validateApiService(const admission::Field &object, const QJsonObject &)
{
    const auto spec = object["spec"];
    const QString name = spec["version"].text() + u'.' + spec["group"].text();
    if (object["metadata.name"].text() != name)
        object["metadata.name"].invalid(
            R"(must be `spec.version+"."+spec.group`: ")" + name + u'"');
    spec["group"].require();
    spec["group"].expectDnsSubdomain();
    spec["version"].require();
    spec["version"].expectDnsLabel();
    spec["groupPriorityMinimum"].expectBetween(1, 20'000);
    spec["versionPriority"].expectBetween(1, 1'000);
    const auto insecure = spec["insecureSkipTLSVerify"];
    if (!spec["service"].isPresent()) {
        for (const auto &field : {insecure, spec["caBundle"]}) {
            if (field.isPresent())
                field.forbidden("may not be set for a local API");
        }
        return;
    }
    spec["service.namespace"].require();
    spec["service.name"].require();
    spec["service.port"].expectPort();
    if (insecure.isPresent() && spec["caBundle"].isPresent())
        insecure.invalid("may not be true if caBundle is present");
    if (isBuiltInGroup(spec["group"].text()))
        spec["service"].warn("ignored: the agent serves this group itself");
}

QJsonArray apiServiceCells(const Object &object, const QString &age, qint64)
{
    const QJsonObject service = objectAt(object.json, "spec.service");
    const QJsonObject condition = findCondition(object.json, "Available");
    QString available = valueAt(condition, "status").toString("Unknown");
    if (available == u"False")
        available += " (" + stringAt(condition, "reason") + u')';
    return {
        object.key.name,
        isForwarded(object)
            ? QString(stringAt(service, "namespace") + u'/' + stringAt(service, "name"))
            : QStringLiteral("Local"),
        available, age};
}

} // namespace

const Kind kApiService = define({
    .resource =
        {.kindName = "APIService",
         .group = "apiregistration.k8s.io",
         .plural = "apiservices",
         .traits = Resource::Status},
    .fields = kApiServiceFields,
    .validate = validateApiService,
    .columns = "Name,Service,Available,Age",
    .cells = apiServiceCells,
});

bool isForwarded(const Object &apiService)
{
    return valueAt(apiService.json, "spec.service").isObject() &&
           !isBuiltInGroup(stringAt(apiService.json, "spec.group"));
}

} // namespace qd::kube::kinds
