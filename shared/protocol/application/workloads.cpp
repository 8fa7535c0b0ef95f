// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/application/workloads.h"

#include "shared/base/hidden_words.h"
#include "shared/base/invalid.h"
#include "shared/formats/kube/compose_pod.h"

#include <QRegularExpression>
#include <QTimeZone>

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

void setMainContainer(QJsonObject &workload, const QJsonObject &container)
{
    const std::string path = templatePathOf(workload) + ".spec.containers";
    QJsonArray containers = arrayAt(workload, path);
    containers.removeFirst();
    containers.prepend(container);
    setAt(workload, path, containers);
}

/// A changed entry keeps its place, because later variables may refer to it.
QJsonArray withEntries(const Objects &entries, const QList<definition::Override> &changes)
{
    QHash<QString, std::optional<QString>> pending;
    for (const definition::Override &change : changes)
        pending.insert(change.name, change.value);

    QJsonArray edited;
    const auto write = [&](const QString &name) {
        if (auto value = std::exchange(pending[name], std::nullopt))
            edited += QJsonObject{{"name", name}, {"value", value->replace("$", "$$")}};
    };
    for (const QJsonObject &entry : entries) {
        if (const QString name = stringAt(entry, "name"); pending.contains(name))
            write(name);
        else
            edited += entry;
    }
    for (const definition::Override &change : changes)
        write(change.name);
    return edited;
}

/// `patch` with the fields that stop or start the workload, unless there is nothing to do.
QJsonObject withRunningFields(QJsonObject patch, const QJsonObject &workload, bool runs)
{
    const QString kind = stringAt(workload, "kind");
    const qint64 replicas = integerAt(workload, "spec.replicas", 1);
    const bool isIdle = replicas == 0 || boolAt(workload, "spec.suspend") ||
                        isConditionTrue(workload, "Complete") ||
                        isConditionTrue(workload, "Failed");
    if (runs != isStopped(workload) || (!runs && isIdle))
        return patch;
    const QJsonValue mark = runs ? QJsonValue() : QString::number(replicas);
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

} // namespace

qsizetype indexOfWorkload(const Objects &objects, const QString &service)
{
    const auto found = std::ranges::find_if(objects, [&service](const QJsonObject &each) {
        return serviceNameOf(each) == service && !podTemplateOf(each).isEmpty();
    });
    return found == objects.end() ? -1 : found - objects.begin();
}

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
    // No registry has the images that were built or imported for a service.
    const QLatin1String imported("quarterdeck.invalid/");
    if (image.startsWith(imported) != stringAt(container, "image").startsWith(imported))
        container["imagePullPolicy"] = image.startsWith(imported) ? "Never" : "IfNotPresent";
    container["image"] = image;
    setMainContainer(workload, container);
}

qint64 stoppedReplicasOf(const QJsonObject &workload)
{
    return annotationOf(workload, kStopped).toLongLong();
}

void setStoppedReplicas(QJsonObject &workload, qint64 replicas)
{
    setEntry(workload, "metadata.annotations", kStopped, QString::number(replicas));
}

bool isStopped(const QJsonObject &workload)
{
    return !annotationOf(workload, kStopped).isEmpty() &&
           (integerAt(workload, "spec.replicas", 1) == 0 || boolAt(workload, "spec.suspend") ||
            objectAt(workload, "spec.template.spec.nodeSelector").contains(kStopped));
}

QJsonObject runningPatch(const QJsonObject &workload, bool runs)
{
    return withRunningFields({}, workload, runs);
}

QJsonObject asStopped(const QJsonObject &manifest)
{
    return withRunningFields(manifest, manifest, false);
}

bool hasEnded(const QJsonObject &workload)
{
    return isConditionTrue(workload, "Complete") || isConditionTrue(workload, "Failed") ||
           annotationOf(workload, composepod::kSucceeded).toInt() >=
               std::max<qint64>(integerAt(workload, "spec.replicas"), 1);
}

QJsonObject withRestartStamp(QJsonObject workload, qint64 nowMs)
{
    setEntry(
        workload, "spec.template.metadata.annotations", "kubectl.kubernetes.io/restartedAt",
        QDateTime::fromMSecsSinceEpoch(nowMs, QTimeZone::utc()).toString(Qt::ISODateWithMs));
    return workload;
}

void keepReplicas(QJsonObject &object, const QJsonObject &running, const Objects &claims)
{
    if (running.isEmpty() || (replicasOf(running) > 1 && !singleWriterOf(object, claims).isEmpty()))
        return;
    for (const char *path : {"spec.replicas", "spec.suspend"}) {
        if (!valueAt(object, path).isUndefined())
            setAt(object, path, valueAt(running, path));
    }
}

QJsonObject twinIn(const Objects &objects, const QJsonObject &object)
{
    return objects.value(
        std::ranges::find(objects, deploy::nameOf(object), deploy::nameOf) - objects.begin());
}

QString singleWriterOf(const QJsonObject &workload, const Objects &claims)
{
    for (const QJsonObject &volume : writtenVolumesOf(workload)) {
        const QString path = stringAt(volume, "hostPath.path");
        const QString name = stringAt(volume, "persistentVolumeClaim.claimName") + path;
        const auto claim =
            std::ranges::find(claims, QString("PersistentVolumeClaim/" + name), deploy::nameOf);
        const bool isShareable = composepod::isSystemPath(path) ||
                                 boolAt(volume, "persistentVolumeClaim.readOnly") ||
                                 (claim != claims.end() &&
                                  stringsAt(*claim, "spec.accessModes").contains("ReadWriteMany"));
        if (!name.isEmpty() && !isShareable)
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

QStringList wordsOf(const QJsonObject &workload, const char *field, const Objects &sources)
{
    const QJsonObject container = mainContainerOf(workload);
    StringMap variables;
    for (const QJsonObject &from : objectsAt(container, "envFrom"))
        variables.insert(dataOf(sources, sourceNameOf(from)));

    QStringList words = stringsAt(container, field);
    for (QString &word : words) {
        if (word.startsWith("$(" + QString(kHiddenWordPrefix)))
            word = variables.value(word.mid(2).chopped(1), word);
    }
    return words;
}

QMap<QString, QJsonObject> variablesOf(const QJsonObject &workload, const Objects &sources)
{
    QMap<QString, QJsonObject> rows;
    const QString service = serviceNameOf(workload);
    const auto add = [&](const QString &name, const QString &value, const QString &from) {
        if (name.startsWith(kHiddenWordPrefix))
            return;
        rows[name] = {
            {"service", service},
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
    QHash<QString, StringMap> known;
    for (const QJsonObject &entry : objectsAt(mainContainerOf(workload), "env")) {
        const QJsonObject from = objectAt(entry, "valueFrom");
        const QString key =
            stringAt(from, "secretKeyRef.key") + stringAt(from, "configMapKeyRef.key");
        const QString source = sourceNameOf(from);
        if (!known.contains(source))
            known.insert(source, dataOf(sources, source));
        add(stringAt(entry, "name"),
            known[source].value(key, stringAt(entry, "value").replace("$$", "$")),
            sourceNameOf(from) + stringAt(from, "fieldRef.fieldPath") +
                stringAt(from, "resourceFieldRef.resource"));
    }
    return rows;
}

Result<void> setVariables(
    Objects &objects, qsizetype index, const QString &source,
    const QList<definition::Override> &changes)
{
    static const QRegularExpression syntax(R"(\A[A-Za-z_][\w.-]{0,252}\z)");
    QJsonObject workload = objects.at(index);
    QJsonObject container = mainContainerOf(workload);
    // The form and the Compose converter give each service a Secret of its own.
    const QString own = serviceNameOf(workload) +
                        StringMap{{"form", ""}, {"compose", "-env"}}.value(source, ".variables");
    const QString ownName = "Secret/" + own;
    const StringMap oldSecrets = dataOf(objects, ownName);

    StringMap secrets = oldSecrets;
    QList<definition::Override> plain;
    for (definition::Override change : changes) {
        QD_TRY(require(change.name.contains(syntax), "Invalid variable \"" + change.name + u'"'));
        secrets.remove(change.name);
        if (change.value && (change.isSecret || source == u"compose"))
            secrets[change.name] = *std::exchange(change.value, std::nullopt);
        plain += change;
    }
    const QJsonArray entries = withEntries(objectsAt(container, "env"), plain);
    setAt(container, "env", entries.isEmpty() ? QJsonValue(QJsonValue::Undefined) : entries);

    if (secrets != oldSecrets) {
        QJsonObject data;
        for (const auto &[key, value] : secrets.asKeyValueRange())
            data[key] = QString::fromLatin1(value.toUtf8().toBase64());
        if (std::ranges::count(objects, ownName, deploy::nameOf) == 0) {
            objects += QJsonObject{{"apiVersion", "v1"}, {"kind", "Secret"}};
            setAt(objects.last(), "metadata.name", own);
            if (source == u"compose") // `up SERVICE` selects by label
                setAt(objects.last(), "metadata.labels", objectAt(workload, "metadata.labels"));
            container["envFrom"] = arrayAt(container, "envFrom") +
                                   QJsonObject{{"secretRef", QJsonObject{{"name", own}}}};
        }
        std::ranges::find(objects, ownName, deploy::nameOf)->insert("data", data);
        setEntry(
            workload, templatePathOf(workload) + ".metadata.annotations",
            source == u"form" ? "quarterdeck/checksum" : "quarterdeck/checksum-env",
            QString(sha256Hex(toCompactJson(data)).left(6)));
    }
    setMainContainer(workload, container);
    objects[index] = workload;

    const auto after = variablesOf(workload, objects);
    for (const definition::Override &change : changes) {
        if (!change.value && after.contains(change.name))
            return invalid(
                change.name + " comes from " + stringAt(after[change.name], "from") +
                "; remove it there");
    }
    return {};
}

QList<QJsonObject> writtenVolumesOf(const QJsonObject &workload)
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
    QList<QJsonObject> volumes;
    for (const QJsonObject &volume : objectsAt(pod, "volumes")) {
        if (written.contains(stringAt(volume, "name")))
            volumes += volume;
    }
    return volumes;
}

} // namespace qd::applications
