// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kinds/api_service.h"
#include "agent/kube/kinds/rbac.h"

namespace qd::kube::rbac {
namespace {

constexpr const char *kReadVerbs = "get list watch";
constexpr const char *kWriteVerbs = "create delete deletecollection patch update";

QJsonArray wordsOf(const QString &text)
{
    return QJsonArray::fromStringList(text.split(u' '));
}

QJsonObject ruleFor(const QString &verbs, const QString &groups, const QString &resources)
{
    return {
        {"verbs", wordsOf(verbs)},
        {"apiGroups", wordsOf(groups)},
        {"resources", wordsOf(resources)}};
}

QJsonObject pathRuleFor(const QString &verbs, const QString &paths)
{
    return {{"verbs", wordsOf(verbs)}, {"nonResourceURLs", wordsOf(paths)}};
}

/// The resources that the role `view` reads and the role `edit` writes.
QJsonArray workloadRules(const QString &verbs, bool withStatus)
{
    static const std::initializer_list<std::pair<const char *, const char *>> kByGroup{
        {"", "pods services replicationcontrollers persistentvolumeclaims"},
        {"apps", "daemonsets deployments replicasets statefulsets"},
        {"autoscaling", "horizontalpodautoscalers"},
        {"batch", "cronjobs jobs"},
        {"policy", "poddisruptionbudgets"},
        {"networking.k8s.io", "ingresses"}};
    QJsonArray rules;
    for (const auto &[group, names] : kByGroup) {
        QString all = names;
        if (withStatus)
            all += u' ' + QString(names).replace(u' ', "/status ") + "/status";
        rules.append(ruleFor(verbs, group, all));
    }
    return rules << ruleFor(
                        verbs, "", "configmaps events serviceaccounts replicationcontrollers/scale")
                 << ruleFor(verbs, "apps", "deployments/scale replicasets/scale statefulsets/scale")
                 << ruleFor(verbs, "networking.k8s.io", "networkpolicies");
}

QJsonArray viewRules()
{
    return workloadRules(kReadVerbs, true)
           << ruleFor(
                  kReadVerbs, "",
                  "bindings endpoints limitranges namespaces namespaces/status pods/log "
                  "resourcequotas resourcequotas/status")
           << ruleFor(kReadVerbs, "apps", "controllerrevisions")
           << ruleFor(kReadVerbs, "discovery.k8s.io", "endpointslices")
           << ruleFor(kReadVerbs, "events.k8s.io", "events")
           << ruleFor(kReadVerbs, "metrics.k8s.io", "nodes pods");
}

QJsonArray editRules(const QString &allVerbs)
{
    return workloadRules(kWriteVerbs, false)
           << ruleFor(
                  allVerbs, "",
                  "pods/attach pods/exec pods/portforward pods/proxy secrets services/proxy")
           << ruleFor(kWriteVerbs, "events.k8s.io", "events")
           << ruleFor(allVerbs, "coordination.k8s.io", "leases")
           << ruleFor("create", "", "pods/eviction serviceaccounts/token")
           << ruleFor("impersonate", "", "serviceaccounts");
}

QString aggregationLabel(const QString &role)
{
    return kGroup + "/aggregate-to-" + role;
}

/// `partOf` is the role that aggregates this one.
QJsonObject defaultObject(const QString &name, QJsonObject object, const QString &partOf = {})
{
    setAt(object, "metadata.name", name);
    setEntry(object, "metadata.labels", "kubernetes.io/bootstrapping", "rbac-defaults");
    if (!partOf.isEmpty())
        setEntry(object, "metadata.labels", aggregationLabel(partOf), "true");
    return object;
}

/// The manifests of a second scheduler bind this role and system:volume-scheduler.
QJsonArray schedulerRules()
{
    QJsonObject ownLease = ruleFor("get list update watch", "coordination.k8s.io", "leases");
    ownLease.insert(u"resourceNames", QJsonArray{"kube-scheduler"});
    return {
        ownLease,
        ruleFor("create", "coordination.k8s.io", "leases"),
        ruleFor("create patch update", " events.k8s.io", "events"),
        ruleFor(
            kReadVerbs, "",
            "namespaces nodes persistentvolumeclaims persistentvolumes pods replicationcontrollers "
            "services"),
        ruleFor("delete", "", "pods"),
        ruleFor("create", "", "bindings pods/binding"),
        ruleFor("patch update", "", "pods/status"),
        ruleFor(kReadVerbs, "apps", "replicasets statefulsets"),
        ruleFor(kReadVerbs, "policy", "poddisruptionbudgets"),
        ruleFor("create", "authentication.k8s.io", "tokenreviews"),
        ruleFor("create", "authorization.k8s.io", "subjectaccessreviews"),
        ruleFor(
            kReadVerbs, "storage.k8s.io",
            "csidrivers csinodes csistoragecapacities volumeattachments"),
        ruleFor(kReadVerbs, "resource.k8s.io", "deviceclasses resourceclaims resourceslices")};
}

std::vector<std::pair<Kind, QJsonObject>> componentPolicy()
{
    const QJsonArray volumeRules{
        ruleFor("get list patch update watch", "", "persistentvolumeclaims persistentvolumes"),
        ruleFor(kReadVerbs, "storage.k8s.io", "storageclasses")};
    // A metrics adapter asks the API server whether the autoscalers' account may read from it.
    const QString autoscaler = "system:controller:horizontal-pod-autoscaler";
    const QJsonArray metricsRules{
        ruleFor("get list", "custom.metrics.k8s.io external.metrics.k8s.io", "*")};
    const QJsonObject account{
        {"kind", "ServiceAccount"},
        {"namespace", "kube-system"},
        {"name", "horizontal-pod-autoscaler"}};
    const QJsonObject binding{
        {"roleRef", QJsonObject{{"kind", "ClusterRole"}, {"name", autoscaler}}},
        {"subjects", QJsonArray{account}}};
    return {
        {kClusterRole, defaultObject("system:kube-scheduler", {{"rules", schedulerRules()}})},
        {kClusterRole, defaultObject("system:volume-scheduler", {{"rules", volumeRules}})},
        {kClusterRole, defaultObject(autoscaler, {{"rules", metricsRules}})},
        {kClusterRoleBinding, defaultObject(autoscaler, binding)}};
}

} // namespace

std::vector<std::pair<Kind, QJsonObject>> defaultPolicy()
{
    std::vector<std::pair<Kind, QJsonObject>> objects = componentPolicy();
    const auto addRole = [&](const QString &name, const QJsonArray &rules,
                             const QString &partOf = {}) {
        objects.emplace_back(kClusterRole, defaultObject(name, {{"rules", rules}}, partOf));
    };
    addRole("cluster-admin", {ruleFor("*", "*", "*"), pathRuleFor("*", "*")});
    addRole(
        "system:auth-delegator",
        {ruleFor("create", "authentication.k8s.io", "tokenreviews"),
         ruleFor("create", "authorization.k8s.io", "subjectaccessreviews")});
    const QString allVerbs = QString(kReadVerbs) + u' ' + kWriteVerbs;
    const QJsonArray adminRules{
        ruleFor("create", "authorization.k8s.io", "localsubjectaccessreviews"),
        ruleFor(allVerbs, kGroup, "rolebindings roles")};
    const std::initializer_list<std::tuple<QString, QJsonArray, QString>> aggregated{
        {"view", viewRules(), "edit"},
        {"edit", editRules(allVerbs), "admin"},
        {"admin", adminRules, {}}};
    for (const auto &[name, rules, partOf] : aggregated) {
        addRole("system:aggregate-to-" + name, rules, name);
        const QJsonObject selector{{"matchLabels", QJsonObject{{aggregationLabel(name), "true"}}}};
        QJsonObject role;
        setAt(role, "aggregationRule.clusterRoleSelectors", QJsonArray{selector});
        objects.emplace_back(kClusterRole, defaultObject(name, role, partOf));
    }
    const QJsonObject binding{
        {"roleRef", QJsonObject{{"kind", "ClusterRole"}, {"name", "cluster-admin"}}},
        {"subjects", QJsonArray{QJsonObject{{"kind", "Group"}, {"name", "system:masters"}}}}};
    objects.emplace_back(kClusterRoleBinding, defaultObject("cluster-admin", binding));
    const QString issuer = "system:service-account-issuer-discovery";
    addRole(issuer, {pathRuleFor("get", "/.well-known/openid-configuration /openid/v1/jwks")});
    const QJsonObject accounts{
        {"roleRef", QJsonObject{{"kind", "ClusterRole"}, {"name", issuer}}},
        {"subjects",
         QJsonArray{QJsonObject{{"kind", "Group"}, {"name", "system:serviceaccounts"}}}}};
    objects.emplace_back(kClusterRoleBinding, defaultObject(issuer, accounts));
    QJsonObject rule = ruleFor(kReadVerbs, "", "configmaps");
    rule.insert(u"resourceNames", QJsonArray{kinds::kProxyConfigMap});
    QJsonObject reader{{"rules", QJsonArray{rule}}};
    setAt(reader, "metadata.namespace", "kube-system");
    objects.emplace_back(kRole, defaultObject(QString(kinds::kProxyConfigMap) + "-reader", reader));
    return objects;
}

} // namespace qd::kube::rbac
