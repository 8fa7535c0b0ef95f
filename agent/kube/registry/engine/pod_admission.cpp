// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/registry/engine/pod_admission.h"

#include "agent/kube/admission/pod_security.h"
#include "agent/kube/core/settings.h"
#include "agent/kube/core/static_pod.h"
#include "shared/formats/kube/compose_sharing.h"
#include "shared/formats/kube/isolation.h"

namespace qd::kube::registry {
namespace {

const QString kTokenVolumePrefix = QStringLiteral("kube-api-access-");
const QString kTokenDirectory = QStringLiteral("/var/run/secrets/kubernetes.io/serviceaccount");

QJsonObject tokenProjection()
{
    QJsonObject token;
    setAt(
        token, "serviceAccountToken", QJsonObject{{"expirationSeconds", 3607}, {"path", "token"}});
    QJsonObject authority;
    setAt(authority, "configMap.name", kRootCaConfigMap);
    setAt(
        authority, "configMap.items",
        QJsonArray{QJsonObject{{"key", "ca.crt"}, {"path", "ca.crt"}}});
    const QJsonObject field{{"apiVersion", "v1"}, {"fieldPath", "metadata.namespace"}};
    QJsonObject ns;
    setAt(
        ns, "downwardAPI.items",
        QJsonArray{QJsonObject{{"path", "namespace"}, {"fieldRef", field}}});
    return {{"defaultMode", 420}, {"sources", QJsonArray{token, authority, ns}}};
}

QJsonObject tokenVolume(const QString &name)
{
    static const QJsonObject projected = tokenProjection();
    return {{"name", name}, {"projected", projected}};
}

/// Returns whether any container did not have its own mount at that path.
bool addTokenMounts(QJsonObject &pod, const QString &volume)
{
    bool isAdded = false;
    for (const char *path : {"spec.initContainers", "spec.containers"}) {
        QJsonArray containers;
        for (QJsonObject container : objectsAt(pod, path)) {
            const auto isThere = [](const QJsonObject &mount) {
                return stringAt(mount, "mountPath") == kTokenDirectory;
            };
            if (std::ranges::none_of(objectsAt(container, "volumeMounts"), isThere)) {
                QJsonArray mounts = arrayAt(container, "volumeMounts");
                mounts.append(QJsonObject{
                    {"name", volume}, {"readOnly", true}, {"mountPath", kTokenDirectory}});
                container.insert(u"volumeMounts", mounts);
                isAdded = true;
            }
            containers.append(container);
        }
        if (!containers.isEmpty())
            setAt(pod, path, containers);
    }
    return isAdded;
}

void mountToken(QJsonObject &pod, Random &random)
{
    for (const QJsonObject &volume : objectsAt(pod, "spec.volumes")) {
        if (const QString name = stringAt(volume, "name"); name.startsWith(kTokenVolumePrefix)) {
            addTokenMounts(pod, name);
            return;
        }
    }
    const QString name = generateName(kTokenVolumePrefix, random);
    if (addTokenMounts(pod, name))
        setAt(pod, "spec.volumes", arrayAt(pod, "spec.volumes") << tokenVolume(name));
}

/// A workload is often applied just before its service account, and its controller retries.
bool hasNewOwner(const Inputs &in, const QJsonObject &pod)
{
    constexpr qint64 kAwaitAccountMs = 30'000;
    const QJsonObject reference = objectsAt(pod, "metadata.ownerReferences").value(0);
    const Resource *resource = findResource(stringAt(reference, "kind"));
    const ObjectPtr owner =
        resource ? in.state.find({resource->kind, in.key.ns, stringAt(reference, "name")})
                 : nullptr;
    return owner &&
           in.nowMs <
               kAwaitAccountMs +
                   parseTime(stringAt(owner->json, "metadata.creationTimestamp")).value_or(0);
}

/// A Pod Security level takes a namespace off the networks that it shares with others.
QStringList warnAboutSharedNetworks(const Inputs &in, const StringMap &labels)
{
    if (!in.current || !sharing::isUnconfined(in.current->labels) || sharing::isUnconfined(labels))
        return {};
    QSet<QString> own;
    QSet<QString> others;
    for (const auto &[key, service] : in.state.all(Kind::Service)) {
        if (const auto member = isolation::memberOf(service->json))
            (key.ns == in.key.name ? own : others) +=
                QSet<QString>(member->networks.begin(), member->networks.end());
    }
    if (own.intersect(others).isEmpty())
        return {};
    return {
        "A Pod Security level takes " + in.key.name + " off the shared network " +
        *std::ranges::min_element(own) + ". Replace that network with qdctl app connect"};
}

} // namespace

Result<QStringList> applyServiceAccount(const Inputs &in, QJsonObject &pod)
{
    const QString name = stringAt(pod, "spec.serviceAccountName");
    const ObjectPtr account = in.state.find({Kind::ServiceAccount, in.key.ns, name});
    const QJsonObject settings = account ? account->json : QJsonObject();
    if (arrayAt(pod, "spec.imagePullSecrets").isEmpty())
        setAt(pod, "spec.imagePullSecrets", valueAt(settings, "imagePullSecrets"));
    const bool byDefault = boolAt(settings, "automountServiceAccountToken", true);
    if (!boolAt(pod, "spec.automountServiceAccountToken", byDefault))
        return QStringList();
    // Version 0.1 ran a pod without an account. The default account is about to exist.
    if (!account && name != u"default") {
        if (hasNewOwner(in, pod))
            return fail(forbiddenError(
                in.key, notFoundError({Kind::ServiceAccount, in.key.ns, name}).message));
        return QStringList{"spec.serviceAccountName: ignored: there is no such service account, so "
                           "the pod gets no token"};
    }
    // Until a leader of this version has published the CA, the pod would not start.
    if (in.state.find({Kind::ConfigMap, "default", kRootCaConfigMap}) ||
        in.state.find({Kind::ConfigMap, "kube-system", kRootCaConfigMap}))
        mountToken(pod, in.random);
    return QStringList();
}

void checkEphemeralChange(const admission::Field &pod, const QJsonObject &previous, bool mayAdd)
{
    const admission::Field list = pod["spec.ephemeralContainers"];
    const QJsonArray before = arrayAt(previous, "spec.ephemeralContainers");
    const QJsonArray after = list.value().toArray();
    if (std::equal(before.begin(), before.end(), after.begin(), after.end()))
        return;
    if (!mayAdd)
        return list.forbidden("cannot be set here; use the ephemeralcontainers subresource");
    if (isStaticPodUid(stringAt(previous, "metadata.uid")))
        return list.forbidden("static pods do not support ephemeral containers");
    QHash<QString, QJsonValue> byName;
    for (const QJsonValue container : after)
        byName.insert(container[u"name"].toString(), container);
    for (const QJsonValue container : before) {
        if (const QString name = container[u"name"].toString(); byName.value(name) != container)
            list.forbidden(
                "existing ephemeral containers \"" + name + "\" may not be changed or removed");
    }
}

Result<QStringList> admitByPodSecurity(const Inputs &in, const QJsonObject &object)
{
    const QJsonObject previous = in.current ? in.current->json : QJsonObject();
    if (in.key.kind == Kind::Namespace) {
        if (valueAt(object, "metadata.labels") == valueAt(previous, "metadata.labels"))
            return QStringList();
        QList<QJsonObject> pods;
        for (const ObjectPtr &pod : in.state.inNamespace(Kind::Pod, in.key.name))
            pods.append(pod->json);
        return admission::warnAboutExistingPods(object, previous, pods) +
               warnAboutSharedNetworks(in, stringMapAt(object, "metadata.labels"));
    }
    const ObjectPtr ns = in.state.find({Kind::Namespace, {}, in.key.ns});
    if (!ns || (in.key.kind != Kind::Pod && !valueAt(object, "spec.template").isObject() &&
                !valueAt(object, "spec.jobTemplate").isObject()))
        return QStringList();
    const auto verdict = admission::checkPodSecurity(ns->labels, object, previous);
    if (!verdict.denial.isEmpty())
        return fail(forbiddenError(in.key, verdict.denial));
    return verdict.warnings;
}

} // namespace qd::kube::registry
