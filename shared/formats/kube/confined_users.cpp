// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/formats/kube/confined_users.h"

#include "shared/base/invalid.h"
#include "shared/formats/kube/isolation.h"
#include "shared/formats/kube/json.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/pod.h"

#include <QSet>

namespace qd::kube::confined {
namespace {

bool isInIsolatedApplication(const QJsonObject &pod, const QList<QJsonObject> &policies)
{
    StringMap labels = stringMapAt(pod, "metadata.labels");
    labels.insert(isolation::kMarker, isolation::kVersion);
    return std::ranges::any_of(policies, [&labels](const QJsonObject &policy) {
        const auto selector = Selector::fromLabelSelector(objectAt(policy, "spec.podSelector"));
        return isolation::isMarked(policy) && selector && selector->matches(labels);
    });
}

} // namespace

Result<void> checkScope(const QString &role, const QStringList &namespaces)
{
    constexpr qsizetype kMaxNamespaces = 100;
    if (role != u"viewer" && role != u"operator")
        return invalid("With namespaces, the role is viewer or operator.");
    for (const QString &ns : namespaces) {
        if (!isDnsLabel(ns) || ns == kHome || ns.startsWith(u"kube-"))
            return invalid(QStringLiteral("The namespace \"%1\" is invalid or reserved.").arg(ns));
    }
    return require(namespaces.size() <= kMaxNamespaces, "More than 100 namespaces");
}

Result<QJsonObject> preparedNamespace(QJsonObject stored, const QString &ns, const QString &role)
{
    const QString label = "pod-security.kubernetes.io/enforce";
    const StringMap labels = stringMapAt(stored, "metadata.labels");
    const QString level = labels.value(label);
    const bool createsPods = role != u"viewer";
    if (createsPods && level == u"privileged")
        return invalid(ns + " allows privileged pods, so its users would be root on the nodes.");
    const bool lacksNetworkLabel = createsPods && !labels.contains(kNetworkLabel);
    if (stored.isEmpty())
        stored = {{"apiVersion", "v1"}, {"kind", "Namespace"}};
    else if (!createsPods || (!level.isEmpty() && !lacksNetworkLabel))
        return QJsonObject();
    if (level.isEmpty())
        setEntry(stored, "metadata.labels", label, "baseline");
    if (lacksNetworkLabel)
        setEntry(stored, "metadata.labels", kNetworkLabel, kConfinedNetwork);
    setAt(stored, "metadata.name", ns);
    return stored;
}

Result<void> checkConfinement(
    const QJsonObject &stored, const QString &role, const QList<QJsonObject> &pods,
    const QList<QJsonObject> &policies)
{
    if (role == u"viewer" || stringMapAt(stored, "metadata.labels").contains(kNetworkLabel))
        return {};
    const auto losesReach = std::ranges::find_if(pods, [&policies](const QJsonObject &pod) {
        return !isPodTerminal(pod) && !boolAt(pod, "spec.hostNetwork") &&
               !isInIsolatedApplication(pod, policies);
    });
    if (losesReach == pods.end())
        return {};
    return invalid(
        QString("With an operator, the pods of %1, such as %2, would no longer reach other "
                "namespaces and the nodes. Choose first: kubectl label namespace %1 %3=%4, or "
                "%3=%5 to keep their reach.")
            .arg(
                stringAt(stored, "metadata.name"), stringAt(*losesReach, "metadata.name"),
                kNetworkLabel, kConfinedNetwork, kOpenNetwork));
}

QJsonObject accountOf(
    const QString &user, const QString &role, const QStringList &namespaces,
    const QDateTime &expires, const QString &caId)
{
    const QJsonObject notes{
        {"quarterdeck/role", role},
        {"quarterdeck/namespaces", namespaces.join(u',')},
        {"quarterdeck/expires", expires.toString(Qt::ISODate)},
        {"quarterdeck/ca", caId}};
    QJsonObject metadata{{"name", user}, {"namespace", kHome}, {"annotations", notes}};
    setEntry(metadata, "labels", kUserLabel, user);
    return {{"metadata", metadata}};
}

QJsonObject bindingOf(const QString &user, const QString &role, const QString &ns)
{
    const QJsonObject subject{{"kind", "ServiceAccount"}, {"namespace", kHome}, {"name", user}};
    const QJsonObject rights{
        {"kind", "ClusterRole"}, {"name", role == u"viewer" ? "view" : "edit"}};
    QJsonObject metadata{{"name", "quarterdeck-user-" + user}, {"namespace", ns}};
    setEntry(metadata, "labels", kUserLabel, user);
    return {{"metadata", metadata}, {"roleRef", rights}, {"subjects", QJsonArray{subject}}};
}

QStringList namespacesToConfine(const QList<QJsonObject> &objects)
{
    QSet<QString> operated;
    QStringList unlabelled;
    for (const QJsonObject &object : objects) {
        const QString kind = stringAt(object, "kind");
        const StringMap labels = stringMapAt(object, "metadata.labels");
        if (kind == u"Namespace" && !labels.contains(kNetworkLabel))
            unlabelled += stringAt(object, "metadata.name");
        if (kind == u"RoleBinding" && labels.contains(kUserLabel) &&
            stringAt(object, "roleRef.name") == u"edit")
            operated += stringAt(object, "metadata.namespace");
    }
    unlabelled.removeIf([&operated](const QString &ns) { return !operated.contains(ns); });
    return unlabelled;
}

} // namespace qd::kube::confined
