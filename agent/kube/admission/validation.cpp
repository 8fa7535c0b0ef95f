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
    name.expectMaxLength(kMaxNameBytes);
}

void checkObjectName(Kind kind, const Field &name)
{
    if (name.isEmpty())
        return name.missing("name or generateName is required");
    if (resourceOf(kind).has(Resource::PathSegmentName) || kind == Kind::Event)
        checkPathSegmentName(name);
    else if (kind == Kind::Service)
        name.expectServiceName();
    else if (kind == Kind::Namespace)
        name.expectDnsLabel();
    else
        name.expectDnsSubdomain();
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
                object["data"].with(key).invalid("duplicate of key present in binaryData");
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

/// The values are not quoted in a message.
void checkSecretContent(const Field &secret)
{
    const QString type = secret["type"].text();
    const Field data = secret["data"];
    const QJsonObject values = data.value().toObject();
    if (type == u"kubernetes.io/basic-auth" && !values.contains(u"username") &&
        !values.contains(u"password"))
        data.missing("the key username or password");
    if (type == u"kubernetes.io/ssh-auth" && values.value(u"ssh-privatekey") == QJsonValue(""))
        data.missing("a value for ssh-privatekey");
    if (type == u"kubernetes.io/dockercfg" || type == u"kubernetes.io/dockerconfigjson") {
        const QString key = u'.' + type.section(u'/', 1);
        if (!parseJsonObject(QByteArray::fromBase64(values.value(key).toString().toLatin1())))
            data.with("<secret contents redacted>").invalid(key + " must be a JSON object");
    }
    const QString account = "kubernetes.io/service-account.name";
    if (type == u"kubernetes.io/service-account-token" &&
        annotationOf(secret.value().toObject(), account).isEmpty())
        secret["metadata.annotations"].missing("the key " + account);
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
}

void checkFinalizer(const Field &name)
{
    static const QStringList standard{"kubernetes", "orphan", "foregroundDeletion"};
    name.expectQualifiedName();
    if (!name.text().contains(u'/') && !standard.contains(name.text()))
        name.invalid("name is neither a standard finalizer name nor is it fully qualified");
}

void checkEvent(const Field &event)
{
    const QString own = event["metadata.namespace"].text();
    const Field involved = event["involvedObject.namespace"];
    const bool hasTime = event["eventTime"].isPresent();
    if (involved.isEmpty() ? own != u"default" && !(hasTime && own == u"kube-system")
                           : !hasTime && involved.text() != own)
        involved.invalid("does not match event.namespace");
    if (!hasTime)
        return;
    event["reportingComponent"].expectQualifiedName();
    for (const char *name : {"reportingInstance", "action", "reason"}) {
        event[name].require();
        event[name].expectMaxLength(128);
    }
    event["message"].expectMaxLength(1024);
}

void checkNode(const Field &spec, const QJsonObject &previous)
{
    const Field strict = spec.strict();
    QSet<QString> ranges;
    for (const Field &range : strict["podCIDRs"].elements()) {
        checkCidr(range);
        range.expectUnique(ranges);
    }
    if (previous.contains(u"providerID"))
        strict["providerID"].expectUnchanged(valueAt(previous, "providerID"));
    QSet<QString> taints;
    for (const Field &taint : spec["taints"].elements()) {
        taint.strict()
            .with(QString(taint["key"].text() + u':' + taint["effect"].text()))
            .expectUnique(taints);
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
        return checkWorkload(kind, spec, previous);
    case Kind::Service:
        return checkService(spec, previous);
    case Kind::Endpoints:
        return checkEndpoints(object);
    case Kind::EndpointSlice:
        if (!previous.isEmpty())
            object.strict()["addressType"].expectUnchanged(valueAt(previous, "addressType"));
        return checkEndpointSlice(object);
    case Kind::NetworkPolicy:
        return checkNetworkPolicy(spec);
    case Kind::Secret:
        checkSecretContent(object.strict());
        checkSecretType(object, previous);
        [[fallthrough]];
    case Kind::ConfigMap:
        return checkData(kind, object, previous);
    case Kind::Node:
        return checkNode(spec, previousSpec);
    case Kind::Event:
        return checkEvent(object.strict());
    case Kind::Namespace:
        std::ranges::for_each(spec.strict()["finalizers"].elements(), checkFinalizer);
        return checkPodSecurityLabels(
            object["metadata.labels"], stringMapAt(previous, "metadata.labels"));
    default:
        return;
    }
}

} // namespace

void checkKindAndName(const Field &reference)
{
    for (const Field &field : {reference["kind"], reference["name"]}) {
        field.require();
        field.expectPathSegment();
    }
    if (const Field group = reference["apiGroup"]; group.isPresent() && group.require())
        group.expectDnsSubdomain();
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
        if (const Field version = owner.strict()["apiVersion"]; version.text().count(u'/') > 1)
            version.invalid("must be a version with an optional group");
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
    if (const Field prefix = root.strict()["metadata.generateName"];
        previous.isEmpty() && !prefix.isEmpty())
        checkObjectName(
            kind, prefix.text().endsWith(u'-')
                      ? prefix.with(QString(prefix.text().chopped(1) + u'a'))
                      : prefix);
    if (resourceOf(kind).group.isEmpty() && kind != Kind::Event)
        std::ranges::for_each(root.strict()["metadata.finalizers"].elements(), checkFinalizer);
    checkContent(kind, root, previous);
    return findings;
}

} // namespace qd::kube::admission
