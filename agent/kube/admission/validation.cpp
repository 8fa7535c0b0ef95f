// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/admission/field.h"
#include "agent/kube/admission/pod_security.h"
#include "shared/formats/kube/labels.h"

namespace qd::kube::admission {
namespace {

constexpr qsizetype kMaxAnnotationBytes = 256 << 10;
constexpr qsizetype kMaxDataBytes = 1 << 20;

/// Also applies the limits of the store, which hides a key that starts with "_".
void checkPathSegmentName(const Field &name)
{
    constexpr qsizetype kMaxNameBytes = 512;
    name.expectPathSegment();
    const auto isControl = [](QChar c) { return c.category() == QChar::Other_Control; };
    if (name.text().startsWith(u'_') || std::ranges::any_of(name.text(), isControl))
        name.invalid("may not start with '_' or contain a control character");
    if (name.text().toUtf8().size() > kMaxNameBytes)
        name.tooLong(kMaxNameBytes);
}

void checkObjectName(Kind kind, const Field &name)
{
    if (name.isEmpty())
        return name.missing("name or generateName is required");
    if (resourceOf(kind).has(Resource::PathSegmentName))
        checkPathSegmentName(name);
    else if (kind == Kind::Namespace || kind == Kind::Service)
        name.expectDnsLabel();
    else
        name.expectDnsSubdomain();
    if (kind == Kind::Service && !name.text().front().isLetter())
        name.invalid("a DNS-1035 label must start with an alphabetic character");
}

/// The keys and values of a ConfigMap or Secret. Values are never quoted in a message.
void checkData(Kind kind, const Field &object, const QJsonObject &previous)
{
    qsizetype bytes = 0;
    QSet<QString> keys;
    for (const std::string_view list : {"data", "binaryData"}) {
        const bool isBase64 = kind == Kind::Secret || list == "binaryData";
        for (const auto &[key, entry] : object[list].entries()) {
            if (!isConfigKey(key))
                entry.forbidden("a valid config key must consist of alphanumeric characters, '-', "
                                "'_' or '.', and must not start with '..'");
            if (keys.contains(key))
                entry.forbidden("duplicate of key present in data");
            keys.insert(key);
            const QByteArray value = entry.text().toUtf8();
            bytes += isBase64 ? QByteArray::fromBase64(value).size() : value.size();
        }
    }
    if (bytes > kMaxDataBytes)
        object["data"].tooLong(kMaxDataBytes);
    if (!boolAt(previous, "immutable"))
        return;
    for (const char *name : {"immutable", "data", "binaryData"}) {
        if (object[name].value() != valueAt(previous, name))
            object[name].forbidden("field is immutable when `immutable` is set");
    }
}

void checkSecretType(const Field &secret, const QJsonObject &previous)
{
    static const QMap<QString, QStringList> requiredKeys{
        {"kubernetes.io/dockercfg", {".dockercfg"}},
        {"kubernetes.io/dockerconfigjson", {".dockerconfigjson"}},
        {"kubernetes.io/ssh-auth", {"ssh-privatekey"}},
        {"kubernetes.io/tls", {"tls.crt", "tls.key"}}};
    const Field type = secret["type"];
    if (!previous.isEmpty())
        type.expectUnchanged(valueAt(previous, "type"));
    for (const QString &key : requiredKeys.value(type.text())) {
        if (!secret["data"].value().toObject().contains(key))
            secret["data"].missing("the key " + key);
    }
    if (type.text() == "kubernetes.io/service-account-token")
        type.warn("ignored: no token is generated; use `kubectl create token`");
}

void checkNode(const Field &spec)
{
    for (const Field &taint : spec["taints"].elements()) {
        if (taint["key"].require() && !isQualifiedName(taint["key"].text()))
            taint["key"].invalid("must be a valid label key");
        if (!isLabelValue(taint["value"].text()))
            taint["value"].invalid("must be a valid label value");
        if (taint["effect"].require())
            taint["effect"].expectOneOf({"NoExecute", "NoSchedule", "PreferNoSchedule"});
    }
    static const UnsupportedFields unsupported = unsupportedInNodes();
    spec.expectSupported(unsupported);
}

void checkContent(Kind kind, const Field &object, const QJsonObject &previous)
{
    const Field spec = object["spec"];
    const QJsonObject previousSpec = objectAt(previous, "spec");
    // A change of metadata alone, such as removing a finalizer, is always possible.
    if (kind != Kind::Namespace && !previousSpec.isEmpty() &&
        spec.value() == QJsonValue(previousSpec))
        return;
    switch (kind) {
    case Kind::Pod:
        if (!previous.isEmpty())
            checkPodUpdate(spec, previousSpec);
        checkPodAnnotations(object["metadata.annotations"]);
        return checkPodSpec(spec);
    case Kind::ReplicationController:
    case Kind::ReplicaSet:
    case Kind::Deployment:
    case Kind::DaemonSet:
    case Kind::Job:
        return checkWorkload(kind, spec, previousSpec);
    case Kind::Service:
        return checkService(spec);
    case Kind::Endpoints:
        return checkEndpoints(object);
    case Kind::EndpointSlice:
        return checkEndpointSlice(object);
    case Kind::NetworkPolicy:
        return checkNetworkPolicy(spec);
    case Kind::Secret:
        checkSecretType(object, previous);
        [[fallthrough]];
    case Kind::ConfigMap:
        return checkData(kind, object, previous);
    case Kind::Node:
        return checkNode(spec);
    case Kind::Namespace:
        return checkPodSecurityLabels(
            object["metadata.labels"], stringMapAt(previous, "metadata.labels"));
    default:
        return;
    }
}

} // namespace

void checkLabelSelector(const Field &field)
{
    field["matchLabels"].expectLabels();
    const auto selector = Selector::fromLabelSelector(field.value().toObject());
    if (!selector)
        return field.invalid(selector.error().message);
    for (const Field &expression : field["matchExpressions"].elements())
        expression["operator"].expectOneOf({"DoesNotExist", "Exists", "In", "NotIn"});
}

void checkLabelsAndAnnotations(const Field &metadata)
{
    metadata["labels"].expectLabels();
    qsizetype bytes = 0;
    for (const auto &[key, annotation] : metadata["annotations"].entries()) {
        if (!isQualifiedName(key.toLower()))
            annotation.forbidden("the key must be a name with an optional DNS subdomain prefix");
        bytes += key.size() + annotation.text().toUtf8().size();
    }
    if (bytes > kMaxAnnotationBytes)
        metadata["annotations"].tooLong(kMaxAnnotationBytes);
}

void checkMetadata(Kind kind, const Field &metadata)
{
    checkObjectName(kind, metadata["name"]);
    checkLabelsAndAnnotations(metadata);
    int controllers = 0;
    for (const Field &owner : metadata["ownerReferences"].elements()) {
        for (const char *name : {"apiVersion", "kind", "name", "uid"})
            owner[name].require();
        controllers += owner["controller"].value().toBool() ? 1 : 0;
    }
    if (controllers > 1)
        metadata["ownerReferences"].invalid("Only one reference can have Controller set to true");
    for (const Field &finalizer : metadata["finalizers"].elements()) {
        if (!isQualifiedName(finalizer.text()))
            finalizer.invalid("must be a name with an optional DNS subdomain prefix");
    }
}

Findings validateMetadata(Kind kind, const QJsonObject &object)
{
    Findings findings;
    checkMetadata(kind, Field(findings, object)["metadata"]);
    return findings;
}

Findings validate(Kind kind, const QJsonObject &object, const QJsonObject &previous)
{
    Findings findings = validateMetadata(kind, object);
    const Field root(findings, object);
    if (valueAt(previous, "metadata.deletionTimestamp").isString()) {
        for (const Field &finalizer : root["metadata.finalizers"].elements()) {
            if (!arrayAt(previous, "metadata.finalizers").contains(finalizer.value()))
                finalizer.forbidden(
                    "no new finalizers can be added if the object is being deleted");
        }
    }
    checkContent(kind, root, previous);
    return findings;
}

} // namespace qd::kube::admission
