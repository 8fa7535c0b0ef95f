// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kinds/runtime_class.h"
#include "agent/kube/kinds/definition.h"

namespace qd::kube::kinds {
namespace {

using admission::Field;

constexpr const char *kRuntimeClassFields = R"(
@node
Overhead: 1 podFixed {}quantity;
RuntimeClass kind: 1 metadata ObjectMeta; 2 handler string !; 3 overhead *Overhead;
  4 scheduling *Scheduling;
Scheduling: 1 nodeSelector {}string atomic; 2 tolerations []Toleration;
)";

constexpr QLatin1String kOnlyHandler("runc");

void validateRuntimeClass(const Field &object, const QJsonObject &previous)
{
    const Field handler = object["handler"];
    if (handler.require())
        handler.expectDnsLabel();
    if (!previous.isEmpty())
        handler.expectUnchanged(valueAt(previous, "handler"));
    if (handler.text() != kOnlyHandler)
        handler.warn("nodes have only the handler \"runc\", so pods of this class will not run");
    object["overhead.podFixed"].expectAmounts();
    for (const auto &[name, amount] : object["overhead.podFixed"].entries()) {
        if (!admission::isContainerResource(name))
            amount.invalid("must be a standard resource for containers");
    }
    admission::checkPlacement(object["scheduling"]);
    QSet<QString> seen;
    for (const Field &each : object["scheduling.tolerations"].elements())
        each.with(QString::fromUtf8(toCompactJson(each.value().toObject()))).expectUnique(seen);
}

const Kind kRuntimeClass = define({
    .resource = {.kindName = "RuntimeClass", .group = "node.k8s.io", .plural = "runtimeclasses"},
    .fields = kRuntimeClassFields,
    .validate = validateRuntimeClass,
    .columns = "Name,Handler,Age",
    .cells =
        [](const Object &object, const QString &age, qint64) {
            return QJsonArray{object.key.name, stringAt(object.json, "handler"), age};
        },
});

Error rejectedPodError(const QJsonObject &pod, const QString &why)
{
    return forbiddenError(keyOf(Kind::Pod, pod), "pod rejected: " + why);
}

Result<void> mergeScheduling(const QJsonObject &scheduling, QJsonObject &pod)
{
    StringMap selector = stringMapAt(pod, "spec.nodeSelector");
    for (const auto &[key, value] : stringMapAt(scheduling, "nodeSelector").toStdMap()) {
        if (selector.value(key, value) != value)
            return fail(rejectedPodError(
                pod, "its nodeSelector conflicts with its RuntimeClass's in " + key));
        selector.insert(key, value);
    }
    if (!selector.isEmpty())
        setAt(pod, "spec.nodeSelector", toJsonObject(selector));
    QJsonArray tolerations = arrayAt(pod, "spec.tolerations");
    QSet<QByteArray> own;
    for (const QJsonObject &toleration : objectsAt(pod, "spec.tolerations"))
        own.insert(toCompactJson(toleration));
    for (const QJsonObject &toleration : objectsAt(scheduling, "tolerations")) {
        if (!own.contains(toCompactJson(toleration)))
            tolerations.append(toleration);
    }
    if (!tolerations.isEmpty())
        setAt(pod, "spec.tolerations", tolerations);
    return {};
}

} // namespace

Result<QStringList> applyRuntimeClass(const State &state, QJsonObject &pod)
{
    const QString name = stringAt(pod, "spec.runtimeClassName");
    const QJsonValue given = valueAt(pod, "spec.overhead");
    if (name.isEmpty())
        return given.isObject() ? QStringList{"spec.overhead: ignored: only a RuntimeClass sets it"}
                                : QStringList();
    const ObjectPtr found = state.find({kRuntimeClass, {}, name});
    if (!found)
        return fail(rejectedPodError(pod, "RuntimeClass \"" + name + "\" not found"));
    const QJsonValue overhead = valueAt(found->json, "overhead.podFixed");
    if (given.isObject() && given != overhead)
        return fail(
            rejectedPodError(pod, "Pod's Overhead doesn't match RuntimeClass's defined Overhead"));
    setAt(pod, "spec.overhead", overhead);
    QD_TRY(mergeScheduling(objectAt(found->json, "scheduling"), pod));
    const QString handler = stringAt(found->json, "handler");
    setEntry(pod, "metadata.annotations", kRuntimeHandlerAnnotation, handler);
    if (handler == kOnlyHandler)
        return QStringList();
    return QStringList{
        "spec.runtimeClassName: the pod will not run: no node has the runtime handler \"" +
        handler + u'"'};
}

QJsonObject overheadOf(const QJsonObject &pod)
{
    return stringAt(pod, "spec.runtimeClassName").isEmpty() ? QJsonObject()
                                                            : objectAt(pod, "spec.overhead");
}

} // namespace qd::kube::kinds
