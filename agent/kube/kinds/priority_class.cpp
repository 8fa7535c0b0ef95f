// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kinds/priority_class.h"
#include "agent/kube/kinds/definition.h"

namespace qd::kube::kinds {
namespace {

using admission::Field;

constexpr const char *kPriorityClassFields = R"(
@scheduling
PriorityClass kind: 1 metadata ObjectMeta; 2 value int32 !; 3 globalDefault bool;
  4 description string; 5 preemptionPolicy *string =PreemptLowerPriority;
)";

constexpr qint64 kMaxUserPriority = 1'000'000'000;
const std::map<QString, qint64> kSystemPriorities{
    {"system-cluster-critical", 2'000'000'000}, {"system-node-critical", 2'000'001'000}};

void validatePriorityClass(const Field &object, const QJsonObject &previous)
{
    const Field name = object["metadata.name"];
    const Field value = object["value"];
    if (const auto system = kSystemPriorities.find(name.text()); system != kSystemPriorities.end())
        value.expectUnchanged(system->second);
    else if (name.text().startsWith(u"system-"))
        name.forbidden(
            "priority class names with 'system-' prefix are reserved for system use only");
    else if (value.number() > kMaxUserPriority)
        value.forbidden("maximum allowed value of a user defined priority is 1000000000");
    if (!previous.isEmpty())
        value.expectUnchanged(valueAt(previous, "value"));
    const Field policy = object["preemptionPolicy"];
    if (!previous.isEmpty())
        policy.expectUnchanged(valueAt(previous, "preemptionPolicy"));
    policy.expectOneOf({"PreemptLowerPriority", "Never"});
}

Result<void> admitPriorityClass(const Write &write)
{
    for (const auto &[key, other] : write.state.all(write.key.kind)) {
        if (key != write.key && boolAt(write.object, "globalDefault") &&
            boolAt(other->json, "globalDefault"))
            return fail(forbiddenError(
                write.key, "PriorityClass " + key.name +
                               " is already marked as default. Only one default can exist"));
    }
    return {};
}

QList<QJsonObject> initialPriorityClasses(const State &)
{
    QList<QJsonObject> objects;
    for (const auto &[name, value] : kSystemPriorities)
        objects.append(QJsonObject{{"metadata", QJsonObject{{"name", name}}}, {"value", value}});
    return objects;
}

QJsonArray priorityClassCells(const Object &object, const QString &age, qint64)
{
    return {
        object.key.name, integerAt(object.json, "value"), boolAt(object.json, "globalDefault"), age,
        stringAt(object.json, "preemptionPolicy")};
}

const Kind kPriorityClass = define({
    .resource =
        {.kindName = "PriorityClass",
         .group = "scheduling.k8s.io",
         .plural = "priorityclasses",
         .shortName = "pc",
         .traits = Resource::Generation},
    .fields = kPriorityClassFields,
    .validate = validatePriorityClass,
    .admit = admitPriorityClass,
    .columns = "Name,Value#,Global-Default,Age,PreemptionPolicy",
    .cells = priorityClassCells,
    .initialObjects = initialPriorityClasses,
});

} // namespace

bool mayPreempt(const State &state, const QJsonObject &pod)
{
    // Version 0.2 did not copy the policy into the pod.
    const ObjectPtr own = state.find({kPriorityClass, {}, stringAt(pod, "spec.priorityClassName")});
    return stringAt(pod, "spec.preemptionPolicy") != u"Never" &&
           !(own && stringAt(own->json, "preemptionPolicy") == u"Never");
}

QStringList applyPriority(const State &state, QJsonObject &pod)
{
    const QString name = stringAt(pod, "spec.priorityClassName");
    for (const auto &[key, object] : state.all(kPriorityClass)) {
        if (name.isEmpty() ? boolAt(object->json, "globalDefault") : key.name == name) {
            setAt(pod, "spec.priorityClassName", key.name);
            setAt(pod, "spec.priority", valueAt(object->json, "value"));
            if (stringAt(pod, "spec.preemptionPolicy") != u"Never")
                setAt(pod, "spec.preemptionPolicy", valueAt(object->json, "preemptionPolicy"));
            return {};
        }
    }
    // Version 0.1 accepted both fields with a warning.
    QStringList warnings;
    if (!name.isEmpty())
        warnings.append("spec.priorityClassName: ignored: there is no such PriorityClass");
    if (integerAt(pod, "spec.priority") != 0) {
        warnings.append("spec.priority: ignored: only a PriorityClass sets it");
        removeAt(pod, "spec.priority");
    }
    return warnings;
}

} // namespace qd::kube::kinds
