// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/nodes/engine/node_object.h"

#include "agent/kube/scheduling/engine/fit.h"
#include "shared/formats/kube/node_role.h"
#include "shared/formats/kube/quantity.h"

namespace qd::kube::nodes {
namespace {

const QString kReadyCondition = QStringLiteral("Ready");
const QString kCordonAnnotation = QStringLiteral("quarterdeck/cordoned");
const QString kApiPortAnnotation = QStringLiteral("quarterdeck/api-port");
/// The keys of the labels that come from fleet's metadata.
const QString kMetadataAnnotation = QStringLiteral("quarterdeck/metadata-labels");

struct PressureTexts {
    const char *condition;
    const char *taint;
    const char *reasons[2]; ///< without and with pressure
    const char *messages[2];
};
/// By Pressure.
constexpr PressureTexts kPressureTexts[] = {
    {"MemoryPressure",
     "node.kubernetes.io/memory-pressure",
     {"KubeletHasSufficientMemory", "KubeletHasInsufficientMemory"},
     {"kubelet has sufficient memory available", "kubelet has insufficient memory available"}},
    {"DiskPressure",
     "node.kubernetes.io/disk-pressure",
     {"KubeletHasNoDiskPressure", "KubeletHasDiskPressure"},
     {"kubelet has no disk pressure", "kubelet has disk pressure"}}};

/// An empty value removes the annotation.
void annotate(QJsonObject &node, const QString &key, const QString &value)
{
    if (annotationOf(node, key) != value)
        setEntry(
            node, "metadata.annotations", key,
            value.isEmpty() ? QJsonValue(QJsonValue::Undefined) : QJsonValue(value));
}

void setReady(
    QJsonObject &node, const char *status, const char *reason, const QString &message, qint64 nowMs)
{
    const QJsonObject old = findCondition(node, kReadyCondition);
    if (stringAt(old, "status") == QLatin1String(status) && stringAt(old, "message") == message)
        return;
    const QJsonObject condition{
        {"type", kReadyCondition},
        {"status", status},
        {"reason", reason},
        {"message", message},
        {"lastHeartbeatTime", formatTime(nowMs)}};
    setCondition(node, condition, nowMs);
}

void applyMetadata(QJsonObject &node, StringMap &labels, const StringMap &metadata)
{
    for (const QString &key : annotationOf(node, kMetadataAnnotation).split(u','))
        labels.remove(key);
    QStringList keys;
    for (auto it = metadata.begin(); it != metadata.end(); ++it) {
        if (isQualifiedName(it.key()) && isLabelValue(it.value())) {
            labels.insert(it.key(), it.value());
            keys.append(it.key());
        }
    }
    annotate(node, kMetadataAnnotation, keys.join(u','));
}

/// The label changes only with the role. An upgraded voter gets it from the migration, because it
/// stops the pods of a DaemonSet that avoids it.
void followRole(QJsonObject &node, bool servesApi)
{
    if (annotationOf(node, kApiPortAnnotation).isEmpty() == servesApi)
        setEntry(
            node, "metadata.labels", kControlPlaneLabel,
            servesApi ? QJsonValue("true") : QJsonValue(QJsonValue::Undefined));
}

void setTaint(QJsonArray &taints, const QString &key, const QString &effect, bool on, qint64 nowMs)
{
    for (qsizetype i = 0; i < taints.size(); ++i) {
        const QJsonObject taint = taints.at(i).toObject();
        if (stringAt(taint, "key") != key || stringAt(taint, "effect") != effect)
            continue;
        if (!on)
            taints.removeAt(i);
        return;
    }
    if (on)
        taints.append(
            QJsonObject{{"key", key}, {"effect", effect}, {"timeAdded", formatTime(nowMs)}});
}

} // namespace

void applySelfReport(QJsonObject &node, const SelfReport &report, qint64 nowMs)
{
    annotate(node, scheduling::kMemberAnnotation, report.name);
    followRole(node, report.apiPort != 0);
    if (report.apiPort != 0) // without it, a voter of 0.5 would sign its tokens with HS256
        annotate(node, QStringLiteral("quarterdeck/token-algorithm"), QStringLiteral("ES256"));
    annotate(
        node, kApiPortAnnotation, report.apiPort ? QString::number(report.apiPort) : QString());

    StringMap labels = stringMapAt(node, "metadata.labels");
    if (report.metadata)
        applyMetadata(node, labels, *report.metadata);
    if (isLabelValue(report.name))
        labels.insert(QStringLiteral("kubernetes.io/hostname"), report.name);
    labels.insert(QStringLiteral("kubernetes.io/os"), stringAt(report.nodeInfo, "operatingSystem"));
    labels.insert(QStringLiteral("kubernetes.io/arch"), stringAt(report.nodeInfo, "architecture"));
    setAt(node, "metadata.labels", toJsonObject(labels));

    // Extended resources, which users add to the capacity, are kept.
    QJsonObject amounts = objectAt(node, "status.capacity");
    amounts.insert(u"cpu", formatMilli(report.capacity.cpu));
    amounts.insert(u"memory", formatBytes(report.capacity.memory));
    amounts.insert(u"ephemeral-storage", formatBytes(report.storageBytes));
    amounts.insert(u"pods", QString::number(kMaxPodsPerNode));
    setAt(node, "status.capacity", amounts);
    setAt(node, "status.allocatable", amounts);
    for (const auto &[resource, count] : report.devices.asKeyValueRange()) {
        setEntry(node, "status.capacity", resource, formatMilli(count.all * 1000));
        setEntry(node, "status.allocatable", resource, formatMilli(count.healthy * 1000));
    }
    setAt(
        node, "status.addresses",
        QJsonArray{
            QJsonObject{{"type", "InternalIP"}, {"address", report.address}},
            QJsonObject{{"type", "Hostname"}, {"address", report.name}}});
    QJsonObject info = objectAt(node, "status.nodeInfo");
    for (auto it = report.nodeInfo.begin(); it != report.nodeInfo.end(); ++it)
        info.insert(it.key(), it.value());
    setAt(node, "status.nodeInfo", info);
    const QJsonObject runc{{"name", "runc"}, {"features", QJsonObject{{"userNamespaces", true}}}};
    setAt(node, "status.runtimeHandlers", QJsonArray{runc});

    for (const Pressure pressure : kPressures) { // the kubelet maintains them from here on
        if (findCondition(node, kPressureTexts[size_t(pressure)].condition).isEmpty())
            setPressure(node, pressure, false, nowMs);
    }
    if (report.metadata && report.unavailable.isEmpty())
        setReady(
            node, "True", "KubeletReady", QStringLiteral("kubelet is posting ready status"), nowMs);
    else if (report.metadata)
        setReady(node, "False", "KubeletNotReady", report.unavailable, nowMs);
}

void setPressure(QJsonObject &node, Pressure pressure, bool isOn, qint64 nowMs)
{
    const PressureTexts &texts = kPressureTexts[size_t(pressure)];
    const QString status = isOn ? "True" : "False";
    if (stringAt(findCondition(node, texts.condition), "status") == status)
        return;
    QJsonObject condition = makeCondition(
        texts.condition, status, texts.reasons[size_t(isOn)], texts.messages[size_t(isOn)]);
    condition.insert(u"lastHeartbeatTime", formatTime(nowMs));
    setCondition(node, condition, nowMs);
}

void applyLifecycle(QJsonObject &node, bool isLost, qint64 nowMs)
{
    using namespace scheduling;
    if (isLost)
        setReady(
            node, "Unknown", "NodeStatusUnknown",
            QStringLiteral("Kubelet stopped posting node status."), nowMs);
    const QString ready = stringAt(findCondition(node, kReadyCondition), "status");
    const QJsonArray before = arrayAt(node, "spec.taints");
    QJsonArray taints = before;
    for (const QString &effect : {kNoSchedule, kNoExecute}) {
        setTaint(taints, kUnreachableTaint, effect, ready == u"Unknown", nowMs);
        setTaint(taints, kNotReadyTaint, effect, ready == u"False", nowMs);
    }
    setTaint(taints, kUnschedulableTaint, kNoSchedule, boolAt(node, "spec.unschedulable"), nowMs);
    for (const PressureTexts &texts : kPressureTexts)
        setTaint(taints, texts.taint, kNoSchedule, isConditionTrue(node, texts.condition), nowMs);
    if (taints != before)
        setAt(node, "spec.taints", taints.isEmpty() ? QJsonValue(QJsonValue::Undefined) : taints);
}

bool isUnreachable(const QJsonObject &node)
{
    const QString ready = stringAt(findCondition(node, kReadyCondition), "status");
    return ready.isEmpty() || ready == u"Unknown";
}

bool agreedCordon(const QJsonObject &node)
{
    return annotationOf(node, kCordonAnnotation) == u"true";
}

void setAgreedCordon(QJsonObject &node, bool cordoned)
{
    annotate(node, kCordonAnnotation, cordoned ? QStringLiteral("true") : QString());
}

void setUnschedulable(QJsonObject &node, bool unschedulable)
{
    setAt(
        node, "spec.unschedulable",
        unschedulable ? QJsonValue(true) : QJsonValue(QJsonValue::Undefined));
}

QJsonArray apiSubsets(const State &state)
{
    QMap<int, QJsonArray> addressesByPort;
    for (const auto &[key, node] : state.all(Kind::Node)) {
        const int port = annotationOf(node->json, kApiPortAnnotation).toInt();
        if (port <= 0 || scheduling::machineIdOf(node->json).isEmpty() || isUnreachable(node->json))
            continue;
        const QString ip = stringAt(objectsAt(node->json, "status.addresses").value(0), "address");
        if (!ip.startsWith(u"127.") && ip != u"::1") // no pod can reach these
            addressesByPort[port].append(QJsonObject{{"ip", ip}, {"nodeName", key.name}});
    }
    QJsonArray subsets;
    for (auto it = addressesByPort.begin(); it != addressesByPort.end(); ++it) {
        const QJsonObject port{{"name", "https"}, {"port", it.key()}, {"protocol", "TCP"}};
        subsets.append(QJsonObject{{"addresses", it.value()}, {"ports", QJsonArray{port}}});
    }
    return subsets;
}

} // namespace qd::kube::nodes
