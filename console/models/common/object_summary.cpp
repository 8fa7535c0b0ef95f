// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/common/object_summary.h"

#include "console/client/kube/client.h"
#include "console/models/common/value_text.h"
#include "shared/base/json_text.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/pod.h"

namespace qd::models {
namespace {

using kube::integerAt;
using kube::objectsAt;
using kube::stringAt;

constexpr qsizetype kMaxShownEntries = 100;
constexpr qsizetype kMaxShownEntryBytes = 2'000;

QVariantMap gridField(const QString &label, const QString &value, bool mono = false)
{
    return {{"label", label}, {"value", value}, {"mono", mono}};
}

QString servicePorts(const QJsonObject &service)
{
    QStringList ports;
    for (const QJsonObject &port : objectsAt(service, "spec.ports")) {
        const qint64 nodePort = integerAt(port, "nodePort");
        ports.append(
            QString::number(integerAt(port, "port")) +
            (nodePort > 0 ? u':' + QString::number(nodePort) : QString()) + u'/' +
            port.value("protocol").toString("TCP"));
    }
    return ports.join(", ");
}

QStringList entryKeys(const QJsonObject &object)
{
    if (const QString kind = ObjectSummary::kindOf(object);
        kind != u"ConfigMap" && kind != u"Secret")
        return {};
    return kube::objectAt(object, "data").keys() + kube::objectAt(object, "binaryData").keys();
}

QString tableCellText(const QJsonValue &cell)
{
    if (cell.isArray() || cell.isObject())
        return QString::fromUtf8(compactJson(QJsonArray{cell})).mid(1).chopped(1);
    return cell.toVariant().toString();
}

Rollout jobProgress(const QJsonObject &job)
{
    Rollout progress{.desired = integerAt(job, "spec.completions", 1)};
    progress.ready = progress.updated = integerAt(job, "status.succeeded");
    if (kube::isConditionTrue(job, "Failed")) {
        progress.state = ObjectSummary::tr("Failed");
        progress.tone = Tone::Bad;
        progress.problem = stringAt(kube::findCondition(job, "Failed"), "message");
    } else if (kube::isConditionTrue(job, "Complete")) {
        progress.state = ObjectSummary::tr("Complete");
    } else if (kube::boolAt(job, "spec.suspend")) {
        progress.state = ObjectSummary::tr("Suspended");
    } else {
        progress.state = ObjectSummary::tr("Running");
        progress.tone = Tone::Busy;
    }
    return progress;
}

} // namespace

QString ObjectSummary::kindOf(const QString &kind, const QString &apiVersion)
{
    const QString group = apiVersion.first(std::max<qsizetype>(0, apiVersion.indexOf(u'/')));
    return group.isEmpty() || group == u"apps" || group == u"batch" ? kind
                                                                    : QString(kind + u'.' + group);
}

QString ObjectSummary::kindOf(const QJsonObject &object)
{
    return kindOf(stringAt(object, "kind"), stringAt(object, "apiVersion"));
}

QString ObjectSummary::keyOf(const QJsonObject &object)
{
    return kindOf(object) + u'/' + stringAt(object, "metadata.namespace") + u'/' +
           stringAt(object, "metadata.name");
}

QString ObjectSummary::ownerKeyOf(const QJsonObject &object)
{
    for (const QJsonObject &owner : objectsAt(object, "metadata.ownerReferences")) {
        if (kube::boolAt(owner, "controller"))
            return kindOf(owner) + u'/' + stringAt(object, "metadata.namespace") + u'/' +
                   stringAt(owner, "name");
    }
    return {};
}

bool ObjectSummary::isWorkload(const QJsonObject &object)
{
    return kube::valueAt(object, "spec.template").isObject() && !kindOf(object).contains(u'.');
}

bool ObjectSummary::selectsPods(const QJsonObject &object)
{
    return (isWorkload(object) || kindOf(object) == u"Service") && kube::podSelectorOf(object);
}

QJsonObject ObjectSummary::podSpecOf(const QJsonObject &object)
{
    return kube::objectAt(object, isWorkload(object) ? "spec.template.spec" : "spec");
}

QString ObjectSummary::imagesOf(const QJsonObject &object)
{
    QStringList images;
    for (const QJsonObject &container : objectsAt(podSpecOf(object), "containers"))
        images.append(stringAt(container, "image"));
    return images.join(", ");
}

Tone::Value ObjectSummary::podTone(const QString &status, bool isReady, bool isUnscheduled)
{
    static const QStringList transient{
        "Pending", "ContainerCreating", "PodInitializing", "Terminating", "SchedulingGated"};
    if (status == QLatin1String("Running"))
        return isReady ? Tone::Good : Tone::Warn;
    if (status == QLatin1String("Completed") || status == QLatin1String("Succeeded"))
        return Tone::Neutral;
    if (status == QLatin1String("Pending") && isUnscheduled)
        return Tone::Warn;
    const bool isInitializing = status.startsWith(QLatin1String("Init:")) && status.contains(u'/');
    return isInitializing || transient.contains(status) ? Tone::Busy : Tone::Bad;
}

qint64 ObjectSummary::eventTime(const QJsonObject &event)
{
    for (const char *field :
         {"series.lastObservedTime", "lastTimestamp", "eventTime", "metadata.creationTimestamp"}) {
        if (const auto time = kube::parseTime(stringAt(event, field)))
            return *time;
    }
    return 0;
}

QString ObjectSummary::labelLines(const kube::StringMap &labels)
{
    return kube::Selector::fromMap(labels).toString().replace(u',', u'\n');
}

ObjectRow ObjectSummary::eventRowOf(const QJsonObject &event)
{
    ObjectRow row = rowOf(event);
    row.state = stringAt(event, "reason");
    row.tone = stringAt(event, "type") == u"Warning" ? Tone::Warn : Tone::Neutral;
    row.address =
        stringAt(event, "involvedObject.kind") + u'/' + stringAt(event, "involvedObject.name");
    row.contents = stringAt(event, "message").left(kMaxShownEntryBytes);
    row.restarts = integerAt(event, "series.count", integerAt(event, "count", 1));
    row.created = QDateTime::fromMSecsSinceEpoch(eventTime(event), Qt::UTC);
    return row;
}

ObjectRow ObjectSummary::rowOf(const QJsonObject &object)
{
    ObjectRow row;
    row.key = keyOf(object);
    row.kind = row.state = kindOf(object);
    row.ns = stringAt(object, "metadata.namespace");
    row.name = stringAt(object, "metadata.name");
    row.labels = labelLines(kube::stringMapAt(object, "metadata.labels"));
    const QJsonArray cells = object.value(kubeclient::kCellsField).toArray();
    for (const QJsonValue &cell : cells)
        row.cells.append(tableCellText(cell).left(kMaxShownEntryBytes));
    if (const auto created = kube::parseTime(stringAt(object, "metadata.creationTimestamp")))
        row.created = QDateTime::fromMSecsSinceEpoch(*created, Qt::UTC);
    if (row.kind == QLatin1String("Pod")) {
        const kube::PodSummary pod = kube::summarizePod(object);
        row.state = pod.status;
        row.tone = podTone(
            pod.status, kube::isPodReady(object),
            stringAt(kube::findCondition(object, "PodScheduled"), "status") == u"False");
        row.ready = QStringLiteral("%1/%2").arg(pod.readyContainers).arg(pod.containers);
        row.restarts = pod.restarts;
        row.node = stringAt(object, "spec.nodeName");
        row.address = stringAt(object, "status.podIP");
    } else if (row.kind == QLatin1String("Service")) {
        row.address = stringAt(object, "spec.clusterIP");
        row.state =
            row.address == QLatin1String("None") ? tr("Headless") : stringAt(object, "spec.type");
        row.contents = servicePorts(object);
    } else if (isWorkload(object)) {
        const Rollout rollout = rolloutOf(object);
        row.state = rollout.state;
        row.tone = rollout.tone;
        row.ready = QStringLiteral("%1/%2").arg(rollout.ready).arg(rollout.desired);
        row.contents = imagesOf(object);
    } else {
        row.contents = entryKeys(object).mid(0, kMaxShownEntries).join(", ");
    }
    return row;
}

Rollout ObjectSummary::rolloutOf(const QJsonObject &workload)
{
    const QString kind = stringAt(workload, "kind");
    if (kind == QLatin1String("Job"))
        return jobProgress(workload);
    const QJsonObject status = kube::objectAt(workload, "status");
    const bool isDaemon = kind == QLatin1String("DaemonSet");
    const qint64 total = integerAt(status, isDaemon ? "currentNumberScheduled" : "replicas");
    Rollout rollout;
    rollout.desired = isDaemon ? integerAt(status, "desiredNumberScheduled")
                               : integerAt(workload, "spec.replicas", 1);
    rollout.ready = integerAt(status, isDaemon ? "numberReady" : "readyReplicas");
    rollout.updated =
        kind.startsWith(QLatin1String("Replica"))
            ? total // these have no revisions
            : integerAt(status, isDaemon ? "updatedNumberScheduled" : "updatedReplicas");
    rollout.old = std::max<qint64>(0, total - rollout.updated);
    const auto ending = [&rollout](const QString &state, Tone::Value tone) {
        rollout.state = state;
        rollout.tone = tone;
        return rollout;
    };
    if (!stringAt(workload, "metadata.deletionTimestamp").isEmpty())
        return ending(tr("Terminating"), Tone::Busy);
    const QJsonObject progressing = kube::findCondition(workload, "Progressing");
    const QString reason = stringAt(progressing, "reason");
    if (kube::isConditionTrue(workload, "ReplicaFailure"))
        rollout.problem = stringAt(kube::findCondition(workload, "ReplicaFailure"), "message");
    else if (reason == QLatin1String("ProgressDeadlineExceeded"))
        rollout.problem = stringAt(progressing, "message");
    if (!rollout.problem.isEmpty())
        return ending(tr("Stalled"), Tone::Bad);
    if (kube::boolAt(workload, "spec.paused"))
        return ending(tr("Paused"), Tone::Warn);
    if (integerAt(status, "observedGeneration") < integerAt(workload, "metadata.generation") ||
        rollout.updated != rollout.desired || rollout.old > 0 ||
        (reason == QLatin1String("ReplicaSetUpdated") && rollout.ready < rollout.desired))
        return ending(tr("Updating"), Tone::Busy);
    if (rollout.desired == 0)
        return ending(tr("No pods"), Tone::Neutral);
    if (rollout.ready == 0)
        return ending(tr("Unavailable"), Tone::Bad);
    return rollout.ready < rollout.desired ? ending(tr("Degraded"), Tone::Warn)
                                           : ending(tr("Available"), Tone::Good);
}

QVariantList ObjectSummary::fieldsOf(const QJsonObject &object)
{
    const ObjectRow row = rowOf(object);
    QStringList containers;
    const QJsonObject spec = podSpecOf(object);
    for (const QJsonObject &container :
         objectsAt(spec, "initContainers") + objectsAt(spec, "containers"))
        containers.append(stringAt(container, "name") + ": " + stringAt(container, "image"));
    const auto selector = kube::podSelectorOf(object);
    return {
        gridField(tr("Containers"), containers.join(u'\n')),
        gridField(tr("Node"), row.node),
        gridField(tr("Address"), row.address, true),
        gridField(tr("External name"), stringAt(object, "spec.externalName"), true),
        gridField(tr("Ports"), row.kind == u"Service" ? row.contents : QString(), true),
        gridField(tr("Restarts"), row.restarts > 0 ? QString::number(row.restarts) : QString()),
        gridField(tr("Type"), stringAt(object, "type")),
        gridField(tr("Message"), stringAt(object, "message")),
        gridField(tr("Selector"), selector ? selector->toString() : QString(), true),
        gridField(tr("Terminating"), stringAt(object, "metadata.deletionTimestamp")),
        gridField(tr("Labels"), row.labels, true),
        gridField(
            tr("Created"),
            QLocale::c().toString(row.created.toLocalTime(), tr("d MMM yyyy, HH:mm:ss")))};
}

QVariantList ObjectSummary::entriesOf(const QJsonObject &object, bool reveal)
{
    const bool isSecret = kindOf(object) == QLatin1String("Secret");
    const QJsonObject data = kube::objectAt(object, "data");
    const QStringList keys = entryKeys(object);
    QVariantList entries;
    for (const QString &key : keys.mid(0, kMaxShownEntries)) {
        const bool isBinary = !data.contains(key);
        QByteArray bytes =
            (isBinary ? kube::objectAt(object, "binaryData") : data)[key].toString().toUtf8();
        if (isSecret || isBinary)
            bytes = QByteArray::fromBase64(bytes);
        QString text = QString::fromUtf8(bytes.left(kMaxShownEntryBytes)).trimmed();
        if (isSecret && !reveal)
            text = QString(8, u'•');
        else if (bytes.isEmpty() || !isText(bytes))
            text = tr("(%1 bytes)").arg(bytes.size());
        else if (bytes.size() > kMaxShownEntryBytes)
            text += tr("… (%1 bytes)").arg(bytes.size());
        entries.append(gridField(key, text, true));
    }
    if (keys.size() > kMaxShownEntries)
        entries.append(gridField({}, tr("%1 more").arg(keys.size() - kMaxShownEntries)));
    return entries;
}

qint64 ObjectSummary::revisionOf(const QJsonObject &object)
{
    return kube::objectAt(object, "metadata.annotations")
        .value("deployment.kubernetes.io/revision")
        .toString()
        .toLongLong();
}

} // namespace qd::models
