// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kinds/cells.h"
#include "agent/kube/kinds/definition.h"
#include "shared/base/string_utils.h"

// Charts install these kinds, but the server does not act on them.
namespace qd::kube::kinds {
namespace {

using admission::Field;

constexpr const char *kFlowControlFields = R"(
@flowcontrol
ExemptPriorityLevelConfiguration: 1 nominalConcurrencyShares *int32 =0; 2 lendablePercent *int32 =0;
FlowDistinguisherMethod: 1 type string !;
FlowSchema kind: 1 metadata ObjectMeta; 2 spec FlowSchemaSpec; 3 status FlowSchemaStatus;
FlowSchemaCondition: 1 type string; 2 status string; 3 lastTransitionTime time; 4 reason string;
  5 message string;
FlowSchemaSpec: 1 priorityLevelConfiguration PriorityLevelConfigurationReference !;
  2 matchingPrecedence int32 keep; 3 distinguisherMethod *FlowDistinguisherMethod;
  4 rules []PolicyRulesWithSubjects;
FlowSchemaStatus: 1 conditions []FlowSchemaCondition keys=type merge;
GroupSubject: 1 name string !;
LimitResponse: 1 type string !; 2 queuing *QueuingConfiguration;
LimitedPriorityLevelConfiguration: 1 nominalConcurrencyShares *int32 =30;
  2 limitResponse LimitResponse; 3 lendablePercent *int32 =0; 4 borrowingLimitPercent *int32;
NonResourcePolicyRule: 1 verbs []string ! set; 6 nonResourceURLs []string ! set;
PolicyRulesWithSubjects: 1 subjects []FlowSubject !; 2 resourceRules []ResourcePolicyRule;
  3 nonResourceRules []NonResourcePolicyRule;
PriorityLevelConfiguration kind: 1 metadata ObjectMeta; 2 spec PriorityLevelConfigurationSpec;
  3 status PriorityLevelConfigurationStatus;
PriorityLevelConfigurationCondition: 1 type string; 2 status string; 3 lastTransitionTime time;
  4 reason string; 5 message string;
PriorityLevelConfigurationReference: 1 name string !;
PriorityLevelConfigurationSpec: 1 type string !; 2 limited *LimitedPriorityLevelConfiguration;
  3 exempt *ExemptPriorityLevelConfiguration;
PriorityLevelConfigurationStatus:
  1 conditions []PriorityLevelConfigurationCondition keys=type merge;
QueuingConfiguration: 1 queues int32 keep; 2 handSize int32 keep; 3 queueLengthLimit int32 keep;
ResourcePolicyRule: 1 verbs []string ! set; 2 apiGroups []string ! set; 3 resources []string ! set;
  4 clusterScope bool; 5 namespaces []string set;
ServiceAccountSubject: 1 namespace string !; 2 name string !;
FlowSubject: 1 kind string !; 2 user *UserSubject; 3 group *GroupSubject;
  4 serviceAccount *ServiceAccountSubject;
UserSubject: 1 name string !;
)";

constexpr const char *kFlowControlGroup = "flowcontrol.apiserver.k8s.io";
constexpr const char *kNoFlowControl = "ignored: requests are not queued by priority";

void replaceZero(QJsonObject &object, const char *name, int value)
{
    if (integerAt(object, name) == 0)
        setAt(object, name, value);
}

void defaultFlowSchema(QJsonObject &spec)
{
    replaceZero(spec, "matchingPrecedence", 1000);
}

void defaultQueuing(QJsonObject &queuing)
{
    replaceZero(queuing, "queues", 64);
    replaceZero(queuing, "handSize", 8);
    replaceZero(queuing, "queueLengthLimit", 50);
}

/// The member of a union must be present exactly if the discriminator has this value.
void checkUnionMember(const Field &member, const Field &discriminator, const QString &value)
{
    if (discriminator.text() != value)
        member.expectAbsent("is allowed only for " + value);
    else if (!member.isPresent())
        member.missing("is required for " + value);
}

void checkFlowSubject(const Field &subject)
{
    subject["kind"].expectOneOf({"Group", "ServiceAccount", "User"});
    for (const auto &[kind, name] :
         {std::pair("Group", "group"), std::pair("ServiceAccount", "serviceAccount"),
          std::pair("User", "user")}) {
        checkUnionMember(subject[name], subject["kind"], kind);
        if (subject[name].isPresent())
            subject[name]["name"].require();
    }
    if (const Field ns = subject["serviceAccount.namespace"]; ns.isPresent() && ns.require())
        ns.expectDnsLabel();
    if (const Field name = subject["serviceAccount.name"]; name.text() != u"*")
        name.expectDnsSubdomain();
}

/// Checks a required list in which "*" must stand alone. Returns the other items.
std::vector<Field> checkWildcardList(const Field &list)
{
    list.require();
    const QJsonArray items = list.value().toArray();
    if (!items.contains("*"))
        return list.elements();
    if (items.size() > 1)
        list.invalid("if '*' is present, must not specify other values");
    return {};
}

void checkFlowRule(const Field &rule)
{
    const auto checkVerbs = [](const Field &each) {
        for (const Field &verb : checkWildcardList(each["verbs"]))
            verb.expectOneOf(
                {"create", "delete", "deletecollection", "get", "list", "patch", "proxy", "update",
                 "watch"});
    };
    rule["subjects"].require();
    std::ranges::for_each(rule["subjects"].elements(), checkFlowSubject);
    if (rule["resourceRules"].isEmpty() && rule["nonResourceRules"].isEmpty())
        rule.missing("at least one of resourceRules and nonResourceRules has to be non-empty");
    for (const Field &each : rule["resourceRules"].elements()) {
        checkVerbs(each);
        checkWildcardList(each["apiGroups"]);
        checkWildcardList(each["resources"]);
        if (each["namespaces"].isEmpty() && each["clusterScope"].value().toBool())
            continue;
        for (const Field &ns : checkWildcardList(each["namespaces"])) {
            ns.require();
            ns.expectDnsLabel();
        }
    }
    for (const Field &each : rule["nonResourceRules"].elements()) {
        checkVerbs(each);
        for (const Field &url : checkWildcardList(each["nonResourceURLs"])) {
            if (url.isEmpty() || !matchesWhole(url.text(), R"((/[^ /*]+)*(/\*?)?)"))
                url.invalid("must be an absolute path, which may end with /*");
        }
    }
}

void validateFlowSchema(const Field &object, const QJsonObject &)
{
    const Field spec = object["spec"];
    spec.warn(kNoFlowControl);
    spec["matchingPrecedence"].expectBetween(
        object["metadata.name"].text() == u"exempt" ? 1 : 2, 10'000);
    spec["distinguisherMethod.type"].expectOneOf({"ByNamespace", "ByUser"});
    spec["priorityLevelConfiguration.name"].require();
    spec["priorityLevelConfiguration.name"].expectDnsSubdomain();
    std::ranges::for_each(spec["rules"].elements(), checkFlowRule);
}

void validatePriorityLevel(const Field &object, const QJsonObject &)
{
    const Field spec = object["spec"];
    spec.warn(kNoFlowControl);
    spec["type"].expectOneOf({object["metadata.name"].text() == u"exempt" ? "Exempt" : "Limited"});
    checkUnionMember(spec["limited"], spec["type"], "Limited");
    if (spec["exempt"].isPresent())
        checkUnionMember(spec["exempt"], spec["type"], "Exempt");
    for (const Field &level : {spec["limited"], spec["exempt"]}) {
        level["nominalConcurrencyShares"].expectAtLeast(0);
        level["lendablePercent"].expectBetween(0, 100);
        level["borrowingLimitPercent"].expectAtLeast(0);
    }
    const Field response = spec["limited.limitResponse"];
    response["type"].expectOneOf({"Queue", "Reject"});
    checkUnionMember(response["queuing"], response["type"], "Queue");
    response["queuing.queues"].expectBetween(1, 10'000'000);
    response["queuing.handSize"].expectBetween(1, response["queuing.queues"].number());
    response["queuing.queueLengthLimit"].expectAtLeast(1);
}

QJsonArray flowSchemaCells(const Object &object, const QString &age, qint64)
{
    const QJsonObject spec = objectAt(object.json, "spec");
    return {
        object.key.name,
        cellAt(spec, "priorityLevelConfiguration.name"),
        integerAt(spec, "matchingPrecedence"),
        cellAt(spec, "distinguisherMethod.type"),
        age,
        cellAt(findCondition(object.json, "Dangling"), "status", "?")};
}

QJsonArray priorityLevelCells(const Object &object, const QString &age, qint64)
{
    const QJsonObject spec = objectAt(object.json, "spec");
    const QJsonObject queuing = objectAt(spec, "limited.limitResponse.queuing");
    return {
        object.key.name,
        cellAt(spec, "type"),
        cellAt(spec, "limited.nominalConcurrencyShares"),
        cellAt(queuing, "queues"),
        cellAt(queuing, "handSize"),
        cellAt(queuing, "queueLengthLimit"),
        age};
}

[[maybe_unused]] const Kind kFlowSchema = define({
    .resource =
        {.kindName = "FlowSchema",
         .group = kFlowControlGroup,
         .plural = "flowschemas",
         .traits = Resource::Status | Resource::Generation},
    .fields = kFlowControlFields,
    .defaults = {{"FlowSchemaSpec", defaultFlowSchema}, {"QueuingConfiguration", defaultQueuing}},
    .validate = validateFlowSchema,
    .columns = "Name,PriorityLevel,MatchingPrecedence#,DistinguisherMethod,Age,MissingPL",
    .cells = flowSchemaCells,
});

[[maybe_unused]] const Kind kPriorityLevel = define({
    .resource =
        {.kindName = "PriorityLevelConfiguration",
         .group = kFlowControlGroup,
         .plural = "prioritylevelconfigurations",
         .traits = Resource::Status | Resource::Generation},
    .validate = validatePriorityLevel,
    .columns = "Name,Type,NominalConcurrencyShares,Queues,HandSize,QueueLengthLimit,Age",
    .cells = priorityLevelCells,
});

} // namespace
} // namespace qd::kube::kinds
