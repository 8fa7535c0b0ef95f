// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kinds/admission_policy.h"

#include "agent/kube/kinds/cells.h"
#include "agent/kube/kinds/custom_resources.h"
#include "agent/kube/kinds/expressions.h"
#include "agent/kube/kinds/rbac.h"
#include "agent/kube/kinds/webhooks.h"
#include "agent/kube/schema/field_types.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/labels.h"

namespace qd::kube::kinds {
namespace {

using admission::Field;

constexpr const char *kAdmissionPolicyFields = R"(
@admissionregistration
ValidatingAdmissionPolicy kind: 1 metadata ObjectMeta; 2 spec ValidatingAdmissionPolicySpec;
  3 status ValidatingAdmissionPolicyStatus;
ValidatingAdmissionPolicySpec: 1 paramKind *ParamKind; 2 matchConstraints *MatchResources;
  3 validations []Validation; 4 failurePolicy *string =Fail; 5 auditAnnotations []AuditAnnotation;
  6 matchConditions []MatchCondition keys=name merge; 7 variables []Variable keys=name merge;
ParamKind atomic: 1 apiVersion string; 2 kind string;
MatchResources atomic: 1 namespaceSelector *LabelSelector ={}; 2 objectSelector *LabelSelector ={};
  3 resourceRules []NamedRuleWithOperations; 4 excludeResourceRules []NamedRuleWithOperations;
  7 matchPolicy *string =Equivalent;
NamedRuleWithOperations atomic: 1 resourceNames []string; 2 - RuleWithOperations;
Validation: 1 expression string !; 2 message string; 3 reason *string; 4 messageExpression string;
AuditAnnotation: 1 key string !; 2 valueExpression string !;
Variable atomic: 1 name string !; 2 expression string !;
ValidatingAdmissionPolicyStatus: 1 observedGeneration int64; 2 typeChecking *TypeChecking;
  3 conditions []Condition keys=type;
TypeChecking: 1 expressionWarnings []ExpressionWarning;
ExpressionWarning: 2 fieldRef string !; 3 warning string !;
)";

constexpr const char *kPolicyBindingFields = R"(
@admissionregistration
ValidatingAdmissionPolicyBinding kind: 1 metadata ObjectMeta;
  2 spec ValidatingAdmissionPolicyBindingSpec;
ValidatingAdmissionPolicyBindingSpec: 1 policyName string; 2 paramRef *ParamRef;
  3 matchResources *MatchResources; 4 validationActions []string set;
ParamRef atomic: 1 name string; 2 namespace string; 3 selector *LabelSelector;
  4 parameterNotFoundAction *string;
)";

constexpr qsizetype kMaxTypeCheckedKinds = 10;
constexpr qsizetype kMaxTypeCheckedRules = 100;
constexpr qsizetype kMaxAuditAnnotations = 20;

/// Each version of each stored kind whose resource is accepted.
QList<schema::TypeInfo>
servedTypesWhere(const State &state, const std::function<bool(const Resource &)> &accepts)
{
    QList<schema::TypeInfo> types;
    for (const Resource &resource : resources()) {
        if (!resource.has(Resource::Custom) && accepts(resource))
            types.append(resource.kind);
    }
    for (const auto &entry : state.all(kDefinition)) {
        if (!accepts(resourceOf(kindDefinedBy(*entry.second))))
            continue;
        for (const CustomVersion &version : servedVersions(entry.second))
            types.append(version.type());
    }
    return types;
}

std::optional<schema::TypeInfo> paramTypeOf(const State &state, const QJsonObject &policy)
{
    const QString name = stringAt(policy, "spec.paramKind.kind");
    for (const auto &type :
         servedTypesWhere(state, [&](const Resource &each) { return each.kindName == name; })) {
        if (type.apiVersion == stringAt(policy, "spec.paramKind.apiVersion"))
            return type;
    }
    return std::nullopt;
}

/// The kinds that the policy names without a wildcard, by their description.
std::map<QString, schema::TypeInfo> constrainedTypes(const State &state, const QJsonObject &policy)
{
    std::map<QString, schema::TypeInfo> types;
    for (const QJsonObject &rule :
         objectsAt(policy, "spec.matchConstraints.resourceRules").mid(0, kMaxTypeCheckedRules)) {
        const QStringList groups = stringsAt(rule, "apiGroups").mid(0, kMaxTypeCheckedRules);
        const QStringList plurals = stringsAt(rule, "resources").mid(0, kMaxTypeCheckedRules);
        const QStringList versions = stringsAt(rule, "apiVersions").mid(0, kMaxTypeCheckedRules);
        const auto isNamed = [&](const Resource &each) {
            return groups.contains(each.group) && plurals.contains(each.plural);
        };
        for (const auto &type : servedTypesWhere(state, isNamed)) {
            const Resource &resource = resourceOf(type.kind);
            const QString version = type.apiVersion.section(u'/', -1);
            if (versions.contains(version) && std::ssize(types) < kMaxTypeCheckedKinds)
                types.emplace(
                    resource.group + u'/' + version + ", Kind=" + resource.kindName, type);
        }
    }
    return types;
}

/// Each variable can use those before it.
void declareVariables(
    cel::Session &session, const Field &variables, cel::Declarations &declarations)
{
    declarations.insert("variables", {cel::Tag::Object});
    for (const Field &variable : variables.elements()) {
        const Field name = variable["name"];
        if (name.require() &&
            (!matchesWhole(name.text(), R"([A-Za-z_]\w*)") || cel::isReservedWord(name.text())))
            name.invalid("name is not a valid CEL identifier");
        const auto checked =
            checkExpression(session, variable["expression"], declarations, cel::Tag::Dyn);
        declarations.insert("variables." + name.text(), checked ? checked->type : cel::Type());
    }
}

QJsonArray typeWarningsOf(const State &state, const QJsonObject &policy)
{
    cel::Session session;
    admission::Findings unused;
    const auto params = paramTypeOf(state, policy);
    QMap<QString, cel::Declarations> byKind;
    for (const auto &[name, type] : constrainedTypes(state, policy)) {
        cel::Declarations &declarations = byKind[name] = requestDeclarations();
        const cel::Type object = cel::typeOfSchema(schema::fieldTypesOf(type));
        declarations.insert("object", object);
        declarations.insert("oldObject", object);
        declarations.insert(
            "params", params ? cel::typeOfSchema(schema::fieldTypesOf(*params)) : cel::Type());
        if (!session.budget.isExhausted())
            declareVariables(session, Field(unused, policy)["spec.variables"], declarations);
    }
    QJsonArray warnings;
    const QList<QJsonObject> validations = objectsAt(policy, "spec.validations");
    for (qsizetype i = 0; i < validations.size() && warnings.size() < Field::kMaxFindings; ++i) {
        for (const char *field : {"expression", "messageExpression"}) {
            const QString expression = stringAt(validations[i], field);
            QStringList lines;
            for (auto kind = byKind.cbegin(); kind != byKind.cend() && !expression.isEmpty();
                 ++kind) {
                if (const auto checked = session.check(expression, *kind); !checked)
                    lines.append(kind.key() + ": " + checked.error().text() + u'\n');
            }
            if (!lines.isEmpty())
                warnings.append(QJsonObject{
                    {"fieldRef", QStringLiteral("spec.validations[%1].").arg(i) + field},
                    {"warning", lines.join(u'\n')}});
        }
    }
    return warnings;
}

/// Types are checked as part of the write, so no controller has to.
void completeAdmissionPolicy(const Write &write, QJsonObject &policy)
{
    if (valueAt(policy, "spec") == valueAt(write.previous, "spec"))
        return;
    setAt(
        policy, "status.observedGeneration", integerAt(write.previous, "metadata.generation") + 1);
    setAt(policy, "status.typeChecking", QJsonObject());
    if (const QJsonArray warnings = typeWarningsOf(write.state, policy); !warnings.isEmpty())
        setAt(policy, "status.typeChecking.expressionWarnings", warnings);
}

void checkMatchResources(const Field &match)
{
    match["matchPolicy"].expectOneOf({"Equivalent", "Exact"});
    admission::checkLabelSelector(match["namespaceSelector"]);
    admission::checkLabelSelector(match["objectSelector"]);
    for (const char *list : {"resourceRules", "excludeResourceRules"}) {
        for (const Field &rule : match[list].elements()) {
            checkWebhookRule(rule);
            QSet<QString> names;
            for (const Field &name : rule["resourceNames"].elements()) {
                name.expectPathSegment();
                name.expectUnique(names);
            }
        }
    }
}

void checkParamKind(const Field &paramKind)
{
    const Field apiVersion = paramKind["apiVersion"];
    const qsizetype slash = apiVersion.text().indexOf(u'/');
    if (slash > 0)
        apiVersion.with(apiVersion.text().left(slash)).expectDnsSubdomain();
    if (apiVersion.require())
        apiVersion.with(apiVersion.text().mid(slash + 1)).expectServiceName();
    if (const Field kind = paramKind["kind"]; kind.require())
        kind.with(kind.text().toLower()).expectServiceName();
}

void validateAdmissionPolicy(const Field &policy, const QJsonObject &)
{
    const Field spec = policy["spec"];
    spec["failurePolicy"].expectOneOf({"Fail", "Ignore"});
    if (spec["matchConstraints"].require())
        spec["matchConstraints.resourceRules"].require();
    checkMatchResources(spec["matchConstraints"]);
    cel::Session session;
    cel::Declarations declarations = requestDeclarations();
    if (spec["paramKind"].isPresent()) {
        checkParamKind(spec["paramKind"]);
        declarations.insert("params", {});
    }
    checkMatchConditions(session, spec["matchConditions"], declarations);
    declareVariables(session, spec["variables"], declarations);
    if (spec["validations"].isEmpty() && spec["auditAnnotations"].isEmpty())
        spec["validations"].missing(
            "validations or auditAnnotations must contain at least one item");
    for (const Field &validation : spec["validations"].elements()) {
        checkExpression(session, validation["expression"], declarations, cel::Tag::Bool);
        if (validation["messageExpression"].isPresent())
            checkExpression(
                session, validation["messageExpression"], declarations, cel::Tag::String);
        checkRuleMessage(validation["message"]);
        validation["reason"].expectOneOf({"Forbidden", "Invalid", "RequestEntityTooLarge"});
    }
    spec["auditAnnotations"].expectMaxItems(kMaxAuditAnnotations);
    QSet<QString> keys;
    for (const Field &annotation : spec["auditAnnotations"].elements()) {
        const Field key = annotation["key"];
        key.with(policy["metadata.name"].text() + u'/' + key.text()).expectQualifiedName();
        key.expectUnique(keys);
        if (const Field value = annotation["valueExpression"]; value.text().trimmed() != u"null")
            checkExpression(session, value, declarations, cel::Tag::String);
    }
}

void validatePolicyBinding(const Field &binding, const QJsonObject &)
{
    const Field spec = binding["spec"];
    spec["policyName"].require();
    spec["policyName"].expectDnsSubdomain();
    checkMatchResources(spec["matchResources"]);
    spec["validationActions"].require();
    QSet<QString> actions;
    for (const Field &action : spec["validationActions"].elements()) {
        action.expectOneOf({"Audit", "Deny", "Warn"});
        action.expectUnique(actions);
    }
    if (actions.contains("Deny") && actions.contains("Warn"))
        spec["validationActions"].invalid("must not contain both Deny and Warn");
    const Field reference = spec["paramRef"];
    if (!reference.isPresent())
        return;
    if (reference["name"].isPresent() == reference["selector"].isPresent())
        reference.missing("exactly one of name or selector must be specified");
    reference["name"].expectPathSegment();
    admission::checkLabelSelector(reference["selector"]);
    if (const Field action = reference["parameterNotFoundAction"]; action.require())
        action.expectOneOf({"Allow", "Deny"});
}

/// A message can reveal a parameter, so the user must be able to read it. An unknown kind could
/// turn out to be any.
Result<void>
checkParamAccess(const Write &write, const QJsonObject &policy, const QJsonObject &reference)
{
    const auto kind = paramKindOf(write.state, policy);
    const rbac::Action action{
        "get", kind ? resourceOf(*kind).group : "*", kind ? resourceOf(*kind).plural : "*",
        stringAt(reference, "name"), stringAt(reference, "namespace")};
    if (!write.requester || valueAt(write.object, "spec") == valueAt(write.previous, "spec") ||
        rbac::allows(write.state, *write.requester, action))
        return {};
    return fail(rbac::refusalOf(write.requester->name, action));
}

Result<void> admitAdmissionPolicy(const Write &write)
{
    return valueAt(write.object, "spec.paramKind").isObject()
               ? checkParamAccess(write, write.object, {})
               : Result<void>();
}

Result<void> admitPolicyBinding(const Write &write)
{
    const QJsonObject reference = objectAt(write.object, "spec.paramRef");
    const ObjectPtr policy =
        write.state.find({kAdmissionPolicy, {}, stringAt(write.object, "spec.policyName")});
    return reference.isEmpty()
               ? Result<void>()
               : checkParamAccess(write, policy ? policy->json : QJsonObject(), reference);
}

QJsonArray admissionPolicyCells(const Object &policy, const QString &age, qint64)
{
    const QJsonObject kind = objectAt(policy.json, "spec.paramKind");
    return {
        policy.key.name, arrayAt(policy.json, "spec.validations").size(),
        kind.isEmpty() ? QString("<unset>")
                       : stringAt(kind, "apiVersion") + u'/' + stringAt(kind, "kind"),
        age};
}

QJsonArray policyBindingCells(const Object &binding, const QString &age, qint64)
{
    const QJsonObject reference = objectAt(binding.json, "spec.paramRef");
    const QString params =
        reference.contains(u"name")
            ? cellAt(reference, "namespace", "*") + u'/' + stringAt(reference, "name")
            : Selector::fromLabelSelector(objectAt(reference, "selector"))
                  .value_or(Selector())
                  .toString();
    return {
        binding.key.name, stringAt(binding.json, "spec.policyName"), orNone(params, "<unset>"),
        age};
}

} // namespace

const Kind kAdmissionPolicy = define({
    .resource =
        {.kindName = "ValidatingAdmissionPolicy",
         .group = "admissionregistration.k8s.io",
         .plural = "validatingadmissionpolicies",
         .traits = Resource::Status | Resource::Generation},
    .fields = kAdmissionPolicyFields,
    .complete = completeAdmissionPolicy,
    .validate = validateAdmissionPolicy,
    .admit = admitAdmissionPolicy,
    .columns = "Name,Validations#,ParamKind,Age",
    .cells = admissionPolicyCells,
});

const Kind kAdmissionPolicyBinding = define({
    .resource =
        {.kindName = "ValidatingAdmissionPolicyBinding",
         .group = "admissionregistration.k8s.io",
         .plural = "validatingadmissionpolicybindings",
         .traits = Resource::Generation},
    .fields = kPolicyBindingFields,
    .validate = validatePolicyBinding,
    .admit = admitPolicyBinding,
    .columns = "Name,PolicyName,ParamRef,Age",
    .cells = policyBindingCells,
});

std::optional<Kind> paramKindOf(const State &state, const QJsonObject &policy)
{
    const auto type = paramTypeOf(state, policy);
    return type ? std::optional(type->kind) : std::nullopt;
}

} // namespace qd::kube::kinds
