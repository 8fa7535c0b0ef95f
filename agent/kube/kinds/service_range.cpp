// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kinds/cells.h"
#include "agent/kube/kinds/definition.h"

// The ServiceCIDR "kubernetes" shows the range of cluster IPs. Allocation reads neither kind.
namespace qd::kube::kinds {
namespace {

using admission::Field;

constexpr const char *kServiceRangeFields = R"(
@networking
IPAddress kind: 1 metadata ObjectMeta; 2 spec IPAddressSpec;
IPAddressSpec: 1 parentRef ParentReference !;
ParentReference: 1 group string; 2 resource string !; 3 namespace string; 4 name string !;
ServiceCIDR kind: 1 metadata ObjectMeta; 2 spec ServiceCIDRSpec; 3 status ServiceCIDRStatus;
ServiceCIDRSpec: 1 cidrs []string;
ServiceCIDRStatus: 1 conditions []Condition keys=type merge;
)";

constexpr QLatin1String kOwnRangeName("kubernetes");

QJsonArray ownCidrs(const State &state)
{
    const auto &[address, length] = state.serviceRange();
    return {QStringLiteral("%1/%2").arg(QHostAddress(address).toString()).arg(length)};
}

void completeServiceCidr(const Write &write, QJsonObject &object)
{
    if (write.key.name != kOwnRangeName || !write.previous.isEmpty())
        return;
    setIfAbsent(object, "spec.cidrs", ownCidrs(write.state));
    const QJsonObject ready{
        {"type", "Ready"},
        {"status", "True"},
        {"reason", ""},
        {"message", "Kubernetes default Service CIDR is ready"}};
    setCondition(object, ready, write.nowMs);
}

void validateServiceCidr(const Field &object, const QJsonObject &previous)
{
    const Field cidrs = object["spec.cidrs"];
    cidrs.require();
    QSet<int> families;
    for (const Field &cidr : cidrs.elements())
        families.insert(int(admission::checkCidr(cidr).first.protocol()));
    if (families.size() != cidrs.value().toArray().size())
        cidrs.invalid("may specify no more than one IP for each IP family");
    if (!previous.isEmpty())
        cidrs.expectUnchanged(valueAt(previous, "spec.cidrs"));
    if (object["metadata.name"].text() != kOwnRangeName)
        cidrs.warn("ignored: the range of cluster IPs is fixed");
}

Result<void> admitServiceCidr(const Write &write)
{
    if (write.key.name == kOwnRangeName &&
        arrayAt(write.object, "spec.cidrs") != ownCidrs(write.state))
        return fail(forbiddenError(write.key, "the range of cluster IPs is fixed"));
    return {};
}

void validateIpAddress(const Field &object, const QJsonObject &previous)
{
    if (const Field name = object["metadata.name"];
        QHostAddress(name.text()).toString() != name.text())
        name.invalid("must be an IP address in canonical form");
    const Field parent = object["spec.parentRef"];
    parent["group"].expectDnsSubdomain();
    parent["resource"].require();
    parent["name"].require();
    for (const char *name : {"resource", "namespace", "name"})
        parent[name].expectPathSegment();
    if (!previous.isEmpty())
        parent.expectUnchanged(valueAt(previous, "spec.parentRef"));
    object["spec"].warn("ignored: only a Service reserves a cluster IP");
}

QJsonArray ipAddressCells(const Object &object, const QString &, qint64)
{
    const StringMap parent = stringMapAt(object.json, "spec.parentRef");
    QStringList parts{parent["resource"], parent["namespace"], parent["name"]};
    if (parent.contains("group"))
        parts.first() += u'.' + parent["group"];
    parts.removeAll(QString());
    return {object.key.name, parts.join(u'/')};
}

[[maybe_unused]] const Kind kServiceCidr = define({
    .resource =
        {.kindName = "ServiceCIDR",
         .group = "networking.k8s.io",
         .plural = "servicecidrs",
         .traits = Resource::Status},
    .fields = kServiceRangeFields,
    .complete = completeServiceCidr,
    .validate = validateServiceCidr,
    .admit = admitServiceCidr,
    .columns = "Name,CIDRs,Age",
    .cells =
        [](const Object &object, const QString &age, qint64) {
            return QJsonArray{
                object.key.name, stringsAt(object.json, "spec.cidrs").join(u','), age};
        },
    .initialObjects =
        [](const State &) {
            return QList<QJsonObject>{
                QJsonObject{{"metadata", QJsonObject{{"name", kOwnRangeName}}}}};
        },
});

[[maybe_unused]] const Kind kIpAddress = define({
    .resource =
        {.kindName = "IPAddress",
         .group = "networking.k8s.io",
         .plural = "ipaddresses",
         .shortName = "ip",
         .traits = Resource::PathSegmentName},
    .validate = validateIpAddress,
    .columns = "Name,ParentRef",
    .cells = ipAddressCells,
});

} // namespace
} // namespace qd::kube::kinds
