// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kinds/cells.h"
#include "agent/kube/kinds/definition.h"
#include "shared/base/string_utils.h"

// The kinds of dynamic resource allocation. kube-scheduler does not start without them, but no
// built-in component acts on them.
namespace qd::kube::kinds {
namespace {

using admission::Field;

constexpr const char *kDynamicResourceFields = R"(
@resource
AllocatedDeviceStatus: 1 driver string !; 2 pool string !; 3 device string !; 7 shareID *string;
  4 conditions []Condition keys=type; 5 data *raw; 6 networkData *NetworkDeviceData;
AllocationResult: 1 devices DeviceAllocationResult; 3 nodeSelector *NodeSelector;
  5 allocationTimestamp *time;
CELDeviceSelector: 1 expression string !;
CapacityRequestPolicy: 1 default *quantity; 3 validValues []quantity;
  4 validRange *CapacityRequestPolicyRange;
CapacityRequestPolicyRange: 1 min quantity !; 2 max *quantity; 3 step *quantity;
CapacityRequirements: 1 requests {}quantity;
Counter: 1 value quantity !;
CounterSet: 1 name string !; 2 counters {}Counter !;
Device: 1 name string !; 2 attributes {}DeviceAttribute; 3 capacity {}DeviceCapacity;
  4 consumesCounters []DeviceCounterConsumption; 5 nodeName *string; 6 nodeSelector *NodeSelector;
  7 allNodes *bool; 8 taints []DeviceTaint; 9 bindsToNode *bool; 10 bindingConditions []string;
  11 bindingFailureConditions []string; 12 allowMultipleAllocations *bool;
DeviceAllocationConfiguration: 1 source string !; 2 requests []string; 3 - DeviceConfiguration;
DeviceAllocationResult: 1 results []DeviceRequestAllocationResult;
  2 config []DeviceAllocationConfiguration;
DeviceAttribute: 2 int *int64; 3 bool *bool; 4 string *string; 5 version *string;
DeviceCapacity: 1 value quantity !; 2 requestPolicy *CapacityRequestPolicy;
DeviceClaim: 1 requests []DeviceRequest; 2 constraints []DeviceConstraint;
  3 config []DeviceClaimConfiguration;
DeviceClaimConfiguration: 1 requests []string; 2 - DeviceConfiguration;
DeviceClass kind: 1 metadata ObjectMeta; 2 spec DeviceClassSpec !;
DeviceClassConfiguration: 1 - DeviceConfiguration;
DeviceClassSpec: 1 selectors []DeviceSelector; 2 config []DeviceClassConfiguration;
  4 extendedResourceName *string;
DeviceConfiguration: 1 opaque *OpaqueDeviceConfiguration;
DeviceConstraint: 1 requests []string; 2 matchAttribute *string; 3 distinctAttribute *string;
DeviceCounterConsumption: 1 counterSet string !; 2 counters {}Counter !;
DeviceRequest: 1 name string !; 2 exactly *ExactDeviceRequest; 3 firstAvailable []DeviceSubRequest;
DeviceRequestAllocationResult: 1 request string !; 2 driver string !; 3 pool string !;
  4 device string !; 5 adminAccess *bool; 6 tolerations []DeviceToleration;
  7 bindingConditions []string; 8 bindingFailureConditions []string; 9 shareID *string;
  10 consumedCapacity {}quantity;
DeviceSelector: 1 cel *CELDeviceSelector;
DeviceSubRequest: 1 name string !; 2 deviceClassName string !; 3 selectors []DeviceSelector;
  4 allocationMode string; 5 count int64; 6 tolerations []DeviceToleration;
  7 capacity *CapacityRequirements;
DeviceTaint: 1 key string !; 2 value string; 3 effect string !; 4 timeAdded *time;
DeviceToleration: 1 key string; 2 operator string =Equal; 3 value string; 4 effect string;
  5 tolerationSeconds *int64;
ExactDeviceRequest: 1 deviceClassName string !; 2 selectors []DeviceSelector;
  3 allocationMode string; 4 count int64; 5 adminAccess *bool; 6 tolerations []DeviceToleration;
  7 capacity *CapacityRequirements;
NetworkDeviceData: 1 interfaceName string; 2 ips []string; 3 hardwareAddress string;
OpaqueDeviceConfiguration: 1 driver string !; 2 parameters raw !;
ResourceClaim kind: 1 metadata ObjectMeta; 2 spec ResourceClaimSpec !; 3 status ResourceClaimStatus;
ResourceClaimConsumerReference: 1 apiGroup string; 3 resource string !; 4 name string !;
  5 uid string !;
ResourceClaimSpec: 1 devices DeviceClaim;
ResourceClaimStatus: 1 allocation *AllocationResult;
  2 reservedFor []ResourceClaimConsumerReference keys=uid merge;
  4 devices []AllocatedDeviceStatus keys=driver,device,pool,shareID;
ResourceClaimTemplate kind: 1 metadata ObjectMeta; 2 spec ResourceClaimTemplateSpec !;
ResourceClaimTemplateSpec: 1 metadata ObjectMeta; 2 spec ResourceClaimSpec !;
ResourcePool: 1 name string !; 2 generation int64 !; 3 resourceSliceCount int64 !;
ResourceSlice kind: 1 metadata ObjectMeta; 2 spec ResourceSliceSpec !;
ResourceSliceSpec: 1 driver string !; 2 pool ResourcePool !; 3 nodeName *string;
  4 nodeSelector *NodeSelector; 5 allNodes *bool; 6 devices []Device;
  7 perDeviceNodeSelection *bool; 8 sharedCounters []CounterSet;
)";

constexpr const char *kResourceGroup = "resource.k8s.io";
constexpr const char *kNoAllocation = "ignored: there is no dynamic resource allocation";
constexpr qsizetype kMaxClaimItems = 32;
constexpr qsizetype kMaxSubRequests = 8;
constexpr qsizetype kMaxSliceDevices = 128;

void defaultDeviceRequest(QJsonObject &request)
{
    setIfAbsent(request, "allocationMode", "ExactCount");
    if (stringAt(request, "allocationMode") == u"ExactCount")
        setIfAbsent(request, "count", 1);
}

void expectExactlyOne(const Field &parent, const QStringList &names)
{
    if (std::ranges::count_if(names, [&](const QString &name) {
            return parent[name.toStdString()].isPresent();
        }) != 1)
        parent.missing("exactly one of " + names.join(", "));
}

/// Checks a list whose items have unique names, and returns them.
std::vector<Field> checkNamedItems(const Field &list, qsizetype maximum)
{
    list.expectMaxItems(maximum);
    QSet<QString> names;
    for (const Field &item : list.elements()) {
        item["name"].require();
        item["name"].expectDnsLabel();
        item["name"].expectUnique(names);
    }
    return list.elements();
}

/// The name may be absent, but not empty.
void checkGivenName(const Field &name)
{
    if (name.isPresent() && name.require())
        name.expectDnsSubdomain();
}

void checkDeviceDriverName(const Field &name)
{
    checkGivenName(name.with(name.text().toLower()));
    name.expectMaxLength(63);
}

void checkPropertyName(const Field &name)
{
    if (!matchesWhole(name.text(), R"(([-.\w]{1,63}/)?[A-Za-z_]\w{0,31})"))
        name.invalid("must be a C identifier of at most 32 characters, with an optional domain");
}

void checkDeviceSelectors(const Field &selectors)
{
    selectors.expectMaxItems(kMaxClaimItems);
    for (const Field &selector : selectors.elements())
        selector["cel.expression"].require();
}

void checkDeviceConfig(const Field &config)
{
    config.expectMaxItems(kMaxClaimItems);
    for (const Field &each : config.elements()) {
        checkDeviceDriverName(each["opaque.driver"]);
        if (!each["opaque.parameters"].value().isObject())
            each["opaque.parameters"].missing("a JSON object");
    }
}

void checkDeviceRequest(const Field &request)
{
    checkGivenName(request["deviceClassName"]);
    checkDeviceSelectors(request["selectors"]);
    request["allocationMode"].expectOneOf({"All", "ExactCount"});
    request["count"].expectAtLeast(1);
    if (request["allocationMode"].text() == u"All")
        request["count"].expectAbsent("must not be specified when allocationMode is 'All'");
}

/// A claim, or a template of one.
void validateDeviceClaim(const Field &object, const QJsonObject &previous)
{
    const Field spec = object["spec"];
    spec.warn(kNoAllocation);
    if (!previous.isEmpty())
        return spec.expectUnchanged(valueAt(previous, "spec"));
    admission::checkLabelsAndAnnotations(spec["metadata"]);
    const Field devices = spec[spec["spec"].isPresent() ? "spec.devices" : "devices"];
    for (const Field &request : checkNamedItems(devices["requests"], kMaxClaimItems)) {
        expectExactlyOne(request, {"exactly", "firstAvailable"});
        checkDeviceRequest(request["exactly"]);
        std::ranges::for_each(
            checkNamedItems(request["firstAvailable"], kMaxSubRequests), checkDeviceRequest);
    }
    checkDeviceConfig(devices["config"]);
}

void validateDeviceClass(const Field &object, const QJsonObject &)
{
    object["spec"].warn(kNoAllocation);
    checkDeviceSelectors(object["spec.selectors"]);
    checkDeviceConfig(object["spec.config"]);
}

void validateResourceSlice(const Field &object, const QJsonObject &previous)
{
    const Field spec = object["spec"];
    spec.warn(kNoAllocation);
    checkDeviceDriverName(spec["driver"]);
    for (const QString &part : spec["pool.name"].text().split(u'/'))
        checkGivenName(spec["pool.name"].with(part));
    spec["pool.generation"].expectAtLeast(0);
    spec["pool.resourceSliceCount"].expectAtLeast(1);
    expectExactlyOne(spec, {"nodeName", "nodeSelector", "allNodes", "perDeviceNodeSelection"});
    checkGivenName(spec["nodeName"]);
    for (const Field &device : checkNamedItems(spec["devices"], kMaxSliceDevices)) {
        for (const auto &[name, attribute] : device["attributes"].entries()) {
            checkPropertyName(attribute.with(name));
            expectExactlyOne(attribute, {"bool", "int", "string", "version"});
        }
        for (const auto &[name, capacity] : device["capacity"].entries())
            checkPropertyName(capacity.with(name));
    }
    if (previous.isEmpty())
        return;
    for (const char *path : {"spec.driver", "spec.pool.name", "spec.nodeName"})
        object[path].expectUnchanged(valueAt(previous, path));
}

QJsonArray nameAndAgeCells(const Object &object, const QString &age, qint64)
{
    return {object.key.name, age};
}

QJsonArray deviceClaimCells(const Object &claim, const QString &age, qint64)
{
    QStringList states;
    if (claim.deleting)
        states.append("deleted");
    if (valueAt(claim.json, "status.allocation").isObject())
        states.append("allocated");
    if (!arrayAt(claim.json, "status.reservedFor").isEmpty())
        states.append("reserved");
    return {claim.key.name, orNone(states.join(u','), "pending"), age};
}

QJsonArray resourceSliceCells(const Object &slice, const QString &age, qint64)
{
    const QJsonObject spec = objectAt(slice.json, "spec");
    return {
        slice.key.name, stringAt(spec, "nodeName"), stringAt(spec, "driver"),
        stringAt(spec, "pool.name"), age};
}

[[maybe_unused]] const Kind kDeviceClass = define({
    .resource =
        {.kindName = "DeviceClass",
         .group = kResourceGroup,
         .plural = "deviceclasses",
         .traits = Resource::Generation},
    .fields = kDynamicResourceFields,
    .defaults =
        {{"ExactDeviceRequest", defaultDeviceRequest}, {"DeviceSubRequest", defaultDeviceRequest}},
    .validate = validateDeviceClass,
    .columns = "Name,Age",
    .cells = nameAndAgeCells,
});

[[maybe_unused]] const Kind kResourceClaim = define({
    .resource =
        {.kindName = "ResourceClaim",
         .group = kResourceGroup,
         .plural = "resourceclaims",
         .traits = Resource::Namespaced | Resource::Status},
    .validate = validateDeviceClaim,
    .columns = "Name,State,Age",
    .cells = deviceClaimCells,
});

[[maybe_unused]] const Kind kResourceClaimTemplate = define({
    .resource =
        {.kindName = "ResourceClaimTemplate",
         .group = kResourceGroup,
         .plural = "resourceclaimtemplates",
         .traits = Resource::Namespaced},
    .validate = validateDeviceClaim,
    .columns = "Name,Age",
    .cells = nameAndAgeCells,
});

[[maybe_unused]] const Kind kResourceSlice = define({
    .resource =
        {.kindName = "ResourceSlice",
         .group = kResourceGroup,
         .plural = "resourceslices",
         .traits = Resource::Generation},
    .validate = validateResourceSlice,
    .columns = "Name,Node,Driver,Pool,Age",
    .cells = resourceSliceCells,
    .selectableFields = "spec.driver spec.nodeName",
});

} // namespace
} // namespace qd::kube::kinds
