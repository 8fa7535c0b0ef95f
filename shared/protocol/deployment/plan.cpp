// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/deployment/plan.h"

#include "shared/base/string_utils.h"
#include "shared/formats/kube/compose_runtime.h"
#include "shared/formats/kube/image_pins.h"

namespace qd::deploy {

using kube::stringAt;

QString nameOf(const QJsonObject &object)
{
    return stringAt(object, "kind") + u'/' + stringAt(object, "metadata.name");
}

QString ownerOf(const QJsonObject &object)
{
    const QString release = kube::annotationOf(object, "meta.helm.sh/release-name");
    if (release.isEmpty())
        return kube::annotationOf(object, kOwnerAnnotation);
    return kube::annotationOf(object, "meta.helm.sh/release-namespace") + u'/' + release;
}

QString identityOf(const QJsonObject &manifest, const QString &defaultNs)
{
    return stringAt(manifest, "apiVersion").section(u'/', -2, -2) + u'/' + nameOf(manifest) + u'/' +
           kube::valueAt(manifest, "metadata.namespace").toString(defaultNs);
}

QJsonObject podOf(const QJsonObject &object)
{
    if (stringAt(object, "apiVersion").contains(u'.'))
        return {};
    const QString kind = stringAt(object, "kind");
    if (kind == u"Pod")
        return object;
    return kube::objectAt(
        object, kind == u"CronJob" ? "spec.jobTemplate.spec.template" : "spec.template");
}

QList<QJsonObject> containersOf(const QJsonObject &pod)
{
    return kube::objectsAt(pod, "spec.initContainers") + kube::objectsAt(pod, "spec.containers");
}

QList<QJsonObject> containerStatusesOf(const QJsonObject &pod)
{
    return kube::objectsAt(pod, "status.initContainerStatuses") +
           kube::objectsAt(pod, "status.containerStatuses");
}

QStringList writtenDataOf(const QJsonObject &object)
{
    const QJsonObject pod = podOf(object);
    kube::StringMap sources;
    for (const QJsonObject &volume : kube::objectsAt(pod, "spec.volumes")) {
        const QString path = stringAt(volume, "hostPath.path");
        if (!kube::boolAt(volume, "persistentVolumeClaim.readOnly") &&
            !kube::composepod::isSystemPath(path))
            sources[stringAt(volume, "name")] =
                stringAt(volume, "persistentVolumeClaim.claimName") + path;
    }

    QStringList data = kube::composepod::writtenOwnClaimsOf(pod);
    for (const QJsonObject &container : containersOf(pod)) {
        for (const QJsonObject &mount : kube::objectsAt(container, "volumeMounts")) {
            const QString source = sources.value(stringAt(mount, "name"));
            const QString below = stringAt(mount, "subPath");
            if (!source.isEmpty() && !kube::boolAt(mount, "readOnly"))
                data += below.isEmpty() ? source : QString(source + u'/' + below);
        }
    }
    data.sort();
    data.removeDuplicates();
    return data;
}

bool sharesWrittenData(const QJsonObject &one, const QJsonObject &other)
{
    const QStringList own = writtenDataOf(one);
    const auto overlaps = [](const QString &a, const QString &b) {
        return isPathWithin(a, b) || isPathWithin(b, a);
    };
    return std::ranges::find_first_of(own, writtenDataOf(other), overlaps) != own.end();
}

QJsonObject templateOf(const QJsonObject &workload)
{
    return stringAt(workload, "kind") == u"Pod" ? QJsonObject() : podOf(workload);
}

const char *templateAnnotationsPath(const QJsonObject &workload)
{
    return stringAt(workload, "kind") == u"CronJob"
               ? "spec.jobTemplate.spec.template.metadata.annotations"
               : "spec.template.metadata.annotations";
}

QString imageKey(const QJsonObject &workload, const QString &image)
{
    return nameOf(workload) + u' ' + image;
}

void pinImages(QJsonObject &workload, const kube::StringMap &images)
{
    QJsonObject pins;
    for (const QJsonObject &container : containersOf(templateOf(workload))) {
        const QString image = stringAt(container, "image");
        if (const QString pin = images.value(imageKey(workload, image)); !pin.isEmpty())
            pins.insert(image, pin);
    }
    if (!pins.isEmpty())
        kube::setEntry(
            workload, templateAnnotationsPath(workload), kube::kImagePinsAnnotation,
            QString::fromUtf8(kube::toCompactJson(pins)));
}

QJsonObject toJson(const Application &application)
{
    QJsonArray list;
    for (const QJsonObject &object : application.objects)
        list.append(object);
    QJsonObject json{
        {"version", 1},
        {"source", application.source},
        {"objects", list},
        {"input", application.input},
        {"note", application.note}};
    if (!application.images.isEmpty())
        json.insert(u"images", kube::toJsonObject(application.images));
    return json;
}

Application applicationFrom(const QJsonObject &json)
{
    return {
        {},
        {},
        stringAt(json, "source"),
        kube::objectsAt(json, "objects"),
        kube::objectAt(json, "input"),
        stringAt(json, "note"),
        kube::stringMapAt(json, "images")};
}

QJsonObject encodeRevision(const Application &application, int number)
{
    const QString &name = application.name;
    const QString version = QString::number(number);
    const QString id = "quarterdeck." + name + ".v" + version;
    const QJsonObject labels{{"owner", "quarterdeck"}, {"name", name}, {"version", version}};
    QJsonObject secret{{"apiVersion", "v1"}, {"kind", "Secret"}, {"type", "quarterdeck/revision"}};
    secret["metadata"] =
        QJsonObject{{"name", id}, {"namespace", application.ns}, {"labels", labels}};
    const QByteArray packed =
        qCompress(kube::toCompactJson(toJson(application))).mid(4); // without Qt's header
    kube::setAt(secret, "data.release", QString::fromLatin1(packed.toBase64()));
    return secret;
}

} // namespace qd::deploy
