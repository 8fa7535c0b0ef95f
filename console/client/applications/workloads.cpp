// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/applications/workloads.h"

#include "shared/base/invalid.h"
#include "shared/formats/kube/compose_pod.h"

namespace qd::applications {

using namespace kube;

namespace {

/// An annotation with the former replicas. On a DaemonSet, also a label that no node has.
const QString kStopped = QStringLiteral("app.quarterdeck/stopped");

/// KIND/NAME of an entry of envFrom, or of a valueFrom; empty for a field of the pod.
QString sourceNameOf(const QJsonObject &from)
{
    const QString secret = stringAt(from, "secretRef.name") + stringAt(from, "secretKeyRef.name");
    const QString map =
        stringAt(from, "configMapRef.name") + stringAt(from, "configMapKeyRef.name");
    return !secret.isEmpty() ? "Secret/" + secret : !map.isEmpty() ? "ConfigMap/" + map : QString();
}

StringMap dataOf(const Objects &sources, const QString &name)
{
    const auto source = std::ranges::find(sources, name, deploy::nameOf);
    if (source == sources.end())
        return {};
    StringMap data = stringMapAt(*source, "data");
    for (QString &value : data) {
        if (name.startsWith(u"Secret/"))
            value = QString::fromUtf8(QByteArray::fromBase64(value.toLatin1()));
    }
    data.insert(stringMapAt(*source, "stringData"));
    return data;
}

/// So that the form's Edit does not undo the change. `field` is where the variable now belongs.
void editFormLine(
    QJsonObject &input, const QString &name, const QString &field, const QString &value)
{
    for (const QString each : {"variables", "secrets"}) {
        QStringList lines = input[each].toString().split(u'\n', Qt::SkipEmptyParts);
        lines.removeIf([&](const QString &line) { return line.trimmed().startsWith(name + u'='); });
        if (each == field)
            lines += name + u'=' + value;
        input[each] = lines.join(u'\n');
    }
}

void setMainContainer(QJsonObject &workload, const QJsonObject &container)
{
    const std::string path = templatePathOf(workload) + ".spec.containers";
    QJsonArray containers = arrayAt(workload, path);
    containers.removeFirst();
    containers.prepend(container);
    setAt(workload, path, containers);
}

} // namespace

QString serviceNameOf(const QJsonObject &workload)
{
    return stringAt(workload, "metadata.name");
}

qint64 replicasOf(const QJsonObject &workload)
{
    const qint64 ofOtherKinds =
        integerAt(workload, "status.desiredNumberScheduled") + integerAt(workload, "status.active");
    return integerAt(workload, "spec.replicas", ofOtherKinds);
}

qint64 readyOf(const QJsonObject &workload)
{
    const QJsonObject status = objectAt(workload, "status");
    return status["readyReplicas"].toInt() + status["numberReady"].toInt() +
           status["ready"].toInt();
}

QJsonObject mainContainerOf(const QJsonObject &workload)
{
    return objectsAt(podTemplateOf(workload), "spec.containers").value(0);
}

void setImage(QJsonObject &workload, const QString &image)
{
    QJsonObject container = mainContainerOf(workload);
    container["image"] = image;
    setMainContainer(workload, container);
}

bool isStopped(const QJsonObject &workload)
{
    return !annotationOf(workload, kStopped).isEmpty() &&
           (integerAt(workload, "spec.replicas", 1) == 0 || boolAt(workload, "spec.suspend") ||
            objectAt(workload, "spec.template.spec.nodeSelector").contains(kStopped));
}

QJsonObject runningPatch(const QJsonObject &workload, bool runs)
{
    const QString kind = stringAt(workload, "kind");
    const qint64 replicas = integerAt(workload, "spec.replicas", 1);
    const bool isIdle = replicas == 0 || boolAt(workload, "spec.suspend") ||
                        isConditionTrue(workload, "Complete") ||
                        isConditionTrue(workload, "Failed");
    if (runs != isStopped(workload) || (!runs && isIdle))
        return {};
    const QJsonValue mark = runs ? QJsonValue() : QString::number(replicas);
    QJsonObject patch;
    setEntry(patch, "metadata.annotations", kStopped, mark);
    if (kind == u"DaemonSet")
        setEntry(patch, "spec.template.spec.nodeSelector", kStopped, mark);
    else if (kind.endsWith(u"Job"))
        setAt(patch, "spec.suspend", !runs);
    else
        setAt(
            patch, "spec.replicas",
            runs ? std::max(annotationOf(workload, kStopped).toInt(), 1) : 0);
    return patch;
}

QString singleWriterOf(const QJsonObject &workload, const Objects &claims)
{
    const QJsonObject pod = objectAt(podTemplateOf(workload), "spec");
    QStringList written;
    for (const QJsonObject &container :
         objectsAt(pod, "containers") + objectsAt(pod, "initContainers")) {
        for (const QJsonObject &mount :
             objectsAt(container, "volumeMounts") + objectsAt(container, "volumeDevices")) {
            if (!boolAt(mount, "readOnly"))
                written += stringAt(mount, "name");
        }
    }
    for (const QJsonObject &volume : objectsAt(pod, "volumes")) {
        const QString path = stringAt(volume, "hostPath.path");
        const QString name = stringAt(volume, "persistentVolumeClaim.claimName") + path;
        const auto claim =
            std::ranges::find(claims, QString("PersistentVolumeClaim/" + name), deploy::nameOf);
        const bool isShareable = composepod::isSystemPath(path) ||
                                 boolAt(volume, "persistentVolumeClaim.readOnly") ||
                                 (claim != claims.end() &&
                                  stringsAt(*claim, "spec.accessModes").contains("ReadWriteMany"));
        if (!name.isEmpty() && written.contains(stringAt(volume, "name")) && !isShareable)
            return QObject::tr("Its replicas would all write to the volume %1").arg(name);
    }
    return {};
}

QStringList variableSourcesOf(const QJsonObject &workload)
{
    const QJsonObject container = mainContainerOf(workload);
    QStringList names;
    for (const QJsonObject &entry : objectsAt(container, "envFrom") + objectsAt(container, "env"))
        names += sourceNameOf(entry["valueFrom"].toObject(entry));
    names.removeAll(QString());
    names.removeDuplicates();
    return names;
}

QMap<QString, QJsonObject> variablesOf(const QJsonObject &workload, const Objects &sources)
{
    QMap<QString, QJsonObject> rows;
    const auto add = [&](const QString &name, const QString &value, const QString &from) {
        rows[name] = {
            {"service", serviceNameOf(workload)},
            {"name", name},
            {"value", value},
            {"secret", from.startsWith(u"Secret/")},
            {"from", from}};
    };
    for (const QJsonObject &from : objectsAt(mainContainerOf(workload), "envFrom")) {
        const StringMap data = dataOf(sources, sourceNameOf(from));
        for (const auto &[key, value] : data.asKeyValueRange())
            add(stringAt(from, "prefix") + key, value, sourceNameOf(from));
    }
    for (const QJsonObject &entry : objectsAt(mainContainerOf(workload), "env")) {
        const QJsonObject from = objectAt(entry, "valueFrom");
        const QString key =
            stringAt(from, "secretKeyRef.key") + stringAt(from, "configMapKeyRef.key");
        add(stringAt(entry, "name"),
            dataOf(sources, sourceNameOf(from))
                .value(key, stringAt(entry, "value").replace("$$", "$")),
            sourceNameOf(from) + stringAt(from, "fieldRef.fieldPath") +
                stringAt(from, "resourceFieldRef.resource"));
    }
    return rows;
}

Result<void> editVariables(deploy::Application &app, qsizetype index, const QJsonObject &request)
{
    QJsonObject workload = app.objects.at(index);
    QJsonObject container = mainContainerOf(workload);
    const auto before = variablesOf(workload, app.objects);
    // The form and the Compose converter give each service a Secret of its own.
    const QString own =
        serviceNameOf(workload) +
        StringMap{{"form", ""}, {"compose", "-env"}}.value(app.source, ".variables");
    const QString ownName = "Secret/" + own;
    const StringMap oldSecrets = dataOf(app.objects, ownName);
    StringMap secrets = oldSecrets;
    const StringMap hidden = stringMapAt(request, "secrets");
    const StringMap plain = stringMapAt(request, "set");
    const QStringList unset = stringsAt(request, "unset");
    const QStringList names = hidden.keys() + plain.keys() + unset;
    QD_TRY(require(!names.isEmpty(), "Name a variable to set or unset"));
    QJsonArray entries = arrayAt(container, "env");
    for (const QString &name : names) {
        const QString value = hidden.value(name, plain.value(name));
        QD_TRY(require(
            matchesWhole(name, R"([A-Za-z_][\w.-]{0,252})"), "Invalid variable \"" + name + u'"'));
        QD_TRY(require(names.count(name) == 1, name + " is named twice"));
        QD_TRY(require(
            !unset.contains(name) || before.contains(name),
            "The application does not set " + name));
        QD_TRY(
            require(app.source != u"form" || !value.contains(u'\n'), name + " must be one line"));
        qsizetype at = entries.size(); // later variables may refer to it
        for (qsizetype i = at - 1; i >= 0; --i) {
            if (entries.at(i)["name"] == name)
                entries.removeAt(at = i);
        }
        secrets.remove(name);
        const bool isSecret =
            hidden.contains(name) || app.source == u"compose" || boolAt(before[name], "secret");
        const QString field = unset.contains(name) ? "" : isSecret ? "secrets" : "variables";
        if (field == u"secrets")
            secrets[name] = value;
        else if (field == u"variables")
            entries.insert(
                at, QJsonObject{{"name", name}, {"value", QString(value).replace("$", "$$")}});
        if (app.source == u"form")
            editFormLine(app.input, name, field, value);
    }
    setAt(container, "env", entries.isEmpty() ? QJsonValue(QJsonValue::Undefined) : entries);
    if (secrets != oldSecrets) {
        QJsonObject data;
        for (const auto &[name, value] : secrets.asKeyValueRange())
            data[name] = QString::fromLatin1(value.toUtf8().toBase64());
        if (std::ranges::count(app.objects, ownName, deploy::nameOf) == 0) {
            app.objects += QJsonObject{{"apiVersion", "v1"}, {"kind", "Secret"}};
            setAt(app.objects.last(), "metadata.name", own);
            container["envFrom"] = arrayAt(container, "envFrom") +
                                   QJsonObject{{"secretRef", QJsonObject{{"name", own}}}};
        }
        std::ranges::find(app.objects, ownName, deploy::nameOf)->insert("data", data);
        setEntry(
            workload, templatePathOf(workload) + ".metadata.annotations",
            app.source == u"form" ? "quarterdeck/checksum" : "quarterdeck/checksum-env",
            QString(sha256Hex(toCompactJson(data)).left(6)));
    }
    setMainContainer(workload, container);
    app.objects[index] = workload;
    const auto after = variablesOf(workload, app.objects);
    for (const QString &name : unset)
        QD_TRY(require(
            !after.contains(name),
            name + " comes from " + stringAt(after[name], "from") + "; remove it there"));
    return {};
}

} // namespace qd::applications
