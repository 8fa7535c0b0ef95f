// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kinds/rbac.h"

namespace qd::kube::rbac {
namespace {

using admission::Field;

constexpr const char *kRbacFields = R"(
@rbac
AggregationRule: 1 clusterRoleSelectors []LabelSelector;
ClusterRole kind: 1 metadata ObjectMeta; 2 rules []PolicyRule; 3 aggregationRule *AggregationRule;
ClusterRoleBinding kind: 1 metadata ObjectMeta; 2 subjects []Subject; 3 roleRef RoleRef !;
PolicyRule: 1 verbs []string !; 2 apiGroups []string; 3 resources []string;
  4 resourceNames []string; 5 nonResourceURLs []string;
Role kind: 1 metadata ObjectMeta; 2 rules []PolicyRule;
RoleBinding kind: 1 metadata ObjectMeta; 2 subjects []Subject; 3 roleRef RoleRef !;
RoleRef atomic: 1 apiGroup string required =rbac.authorization.k8s.io; 2 kind string !;
  3 name string !;
Subject atomic: 1 kind string !; 2 apiGroup string; 3 name string !; 4 namespace string;
)";

void defaultSubject(QJsonObject &subject)
{
    const QString kind = stringAt(subject, "kind");
    if ((kind == u"User" || kind == u"Group") && !subject.contains(u"apiGroup"))
        subject.insert(u"apiGroup", kGroup);
}

void validateRule(const Field &rule, bool isNamespaced)
{
    if (rule["verbs"].isEmpty())
        rule["verbs"].missing("verbs must contain at least one value");
    if (const Field urls = rule["nonResourceURLs"]; !urls.isEmpty()) {
        if (isNamespaced)
            urls.invalid("namespaced rules cannot apply to non-resource URLs");
        if (!rule["apiGroups"].isEmpty() || !rule["resources"].isEmpty() ||
            !rule["resourceNames"].isEmpty())
            urls.invalid("rules cannot apply to both regular resources and non-resource URLs");
        return;
    }
    if (rule["apiGroups"].isEmpty())
        rule["apiGroups"].missing("resource rules must supply at least one api group");
    if (rule["resources"].isEmpty())
        rule["resources"].missing("resource rules must supply at least one resource");
}

void validateRole(const Field &role, const QJsonObject &)
{
    for (const Field &rule : role["rules"].elements())
        validateRule(rule, role["kind"].text() == u"Role");
    const Field selectors = role["aggregationRule.clusterRoleSelectors"];
    if (role["aggregationRule"].isPresent() && selectors.isEmpty())
        selectors.missing(
            "at least one clusterRoleSelector required if aggregationRule is non-nil");
    std::ranges::for_each(selectors.elements(), admission::checkLabelSelector);
}

void validateSubject(const Field &subject, bool isNamespaced)
{
    const QString kind = subject["kind"].text();
    const bool hasName = subject["name"].require();
    subject["kind"].expectOneOf({"ServiceAccount", "User", "Group"});
    if (kind == u"User" || kind == u"Group")
        subject["apiGroup"].expectOneOf({kGroup});
    if (kind != u"ServiceAccount")
        return;
    if (hasName)
        subject["name"].expectDnsSubdomain();
    subject["apiGroup"].expectOneOf({""});
    if (!isNamespaced)
        subject["namespace"].require();
}

void validateBinding(const Field &binding, const QJsonObject &previous)
{
    const bool isNamespaced = binding["kind"].text() == u"RoleBinding";
    const Field role = binding["roleRef"];
    role["apiGroup"].expectOneOf({kGroup});
    role["kind"].expectOneOf(
        isNamespaced ? QStringList{"Role", "ClusterRole"} : QStringList{"ClusterRole"});
    if (role["name"].require())
        role["name"].expectPathSegment();
    for (const Field &subject : binding["subjects"].elements())
        validateSubject(subject, isNamespaced);
    if (!previous.isEmpty() && role.value() != valueAt(previous, "roleRef"))
        role.invalid("cannot change roleRef");
}

QJsonArray roleCells(const Object &role, const QString &, qint64)
{
    return {role.key.name, stringAt(role.json, "metadata.creationTimestamp")};
}

QJsonArray bindingCells(const Object &binding, const QString &age, qint64)
{
    QMap<QString, QStringList> byKind;
    for (const QJsonObject &subject : objectsAt(binding.json, "subjects")) {
        const QString kind = stringAt(subject, "kind");
        const QString prefix =
            kind == u"ServiceAccount" ? stringAt(subject, "namespace") + u'/' : QString();
        byKind[kind].append(prefix + stringAt(subject, "name"));
    }
    const QString role =
        stringAt(binding.json, "roleRef.kind") + u'/' + stringAt(binding.json, "roleRef.name");
    QJsonArray cells{binding.key.name, role, age};
    for (const char *kind : {"User", "Group", "ServiceAccount"})
        cells.append(byKind.value(kind).join(", "));
    return cells;
}

Kind defineRbacKind(const QString &name, int traits, const char *fields = "")
{
    const bool isBinding = name.endsWith(u"Binding");
    return kinds::define({
        .resource =
            {.kindName = name,
             .group = kGroup,
             .plural = name.toLower() + u's',
             .traits = traits | Resource::PathSegmentName},
        .fields = fields,
        .defaults = {{"Subject", defaultSubject}},
        .validate = isBinding ? validateBinding : validateRole,
        .admit = checkEscalation,
        .columns = isBinding ? "Name,Role,Age,+Users,+Groups,+ServiceAccounts" : "Name,Created At",
        .cells = isBinding ? bindingCells : roleCells,
    });
}

} // namespace

const Kind kRole = defineRbacKind("Role", Resource::Namespaced, kRbacFields);
const Kind kClusterRole = defineRbacKind("ClusterRole", 0);
const Kind kRoleBinding = defineRbacKind("RoleBinding", Resource::Namespaced);
const Kind kClusterRoleBinding = defineRbacKind("ClusterRoleBinding", 0);

} // namespace qd::kube::rbac
