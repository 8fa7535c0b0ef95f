// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kinds/resource_limits.h"
#include "agent/kube/kinds/storage.h"
#include "shared/formats/kube/quantity.h"

namespace qd::kube::kinds {
namespace {

using admission::Field;

constexpr const char *kLimitRangeFields = R"(
@core
LimitRange kind: 1 metadata ObjectMeta; 2 spec LimitRangeSpec;
LimitRangeSpec: 1 limits []LimitRangeItem !;
LimitRangeItem: 1 type string !; 2 max {}quantity; 3 min {}quantity; 4 default {}quantity;
  5 defaultRequest {}quantity; 6 maxLimitRequestRatio {}quantity;
)";

void addMissingAmounts(QJsonObject &object, std::string_view path, const QJsonObject &defaults)
{
    if (defaults.isEmpty())
        return;
    QVariantMap merged = defaults.toVariantMap();
    merged.insert(objectAt(object, path).toVariantMap());
    setAt(object, path, QJsonObject::fromVariantMap(merged));
}

void defaultLimitItem(QJsonObject &item)
{
    if (stringAt(item, "type") != u"Container")
        return;
    addMissingAmounts(item, "default", objectAt(item, "max"));
    addMissingAmounts(item, "defaultRequest", objectAt(item, "default"));
    addMissingAmounts(item, "defaultRequest", objectAt(item, "min"));
}

void validateLimitRange(const Field &range, const QJsonObject &)
{
    QSet<QString> types;
    for (const Field &item : range["spec.limits"].elements()) {
        item["type"].expectOneOf({"Container", "PersistentVolumeClaim", "Pod"});
        item["type"].expectUnique(types);
        const bool isClaim = item["type"].text() == u"PersistentVolumeClaim";
        if (isClaim && !item["min.storage"].isPresent() && !item["max.storage"].isPresent())
            item["min"].missing("either minimum or maximum storage value is required");
        std::map<QString, Field> ceilings;
        for (const std::string_view list : {"max", "default", "defaultRequest", "min"}) {
            item[list].expectAmounts();
            if (item["type"].text() == u"Pod" && list.starts_with("default") &&
                item[list].isPresent())
                item[list].forbidden("may not be specified when `type` is 'Pod'");
            for (const auto &[name, amount] : item[list].entries()) {
                if (!admission::isContainerResource(name) &&
                    !(isClaim && name.endsWith(u"storage")))
                    amount.invalid("must be a standard resource type or fully qualified");
                const qint64 milli = milliOf(amount.value());
                if (const auto above = ceilings.find(name);
                    above != ceilings.end() && milli > milliOf(above->second.value())) {
                    for (const Field &each : {amount, above->second})
                        each.invalid(
                            "min, defaultRequest, default and max must be in ascending order");
                }
                ceilings.insert_or_assign(name, amount);
            }
        }
        for (const auto &[name, ratio] : item["maxLimitRequestRatio"].entries()) {
            const auto minimum = double(milliOf(item["min"].value()[name]));
            const QJsonValue maximum = item["max"].value()[name];
            if (milliOf(ratio.value()) < 1000)
                ratio.invalid("ratio is less than 1");
            else if (
                maximum.isString() &&
                double(milliOf(ratio.value())) * minimum > 1000 * double(milliOf(maximum)))
                ratio.invalid("ratio is greater than max/min");
        }
    }
}

const Kind kLimitRange = define({
    .resource =
        {.kindName = "LimitRange",
         .plural = "limitranges",
         .shortName = "limits",
         .traits = Resource::Namespaced},
    .fields = kLimitRangeFields,
    .defaults = {{"LimitRangeItem", defaultLimitItem}},
    .validate = validateLimitRange,
    .columns = "Name,Created At",
    .cells =
        [](const Object &range, const QString &, qint64) {
            return QJsonArray{range.key.name, stringAt(range.json, "metadata.creationTimestamp")};
        },
});

QList<QJsonObject> limitItems(const State &state, const QString &ns, const QString &type)
{
    QList<QJsonObject> items;
    for (const ObjectPtr &range : state.inNamespace(kLimitRange, ns))
        items += objectsAt(range->json, "spec.limits");
    items.removeIf([&](const QJsonObject &item) { return stringAt(item, "type") != type; });
    return items;
}

/// In thousandths, of "requests" or "limits"; 0 if it is not set.
using AmountOf = std::function<qint64(const char *list, const QString &resource)>;

Result<void> checkLimitItems(const Write &write, const QString &type, const AmountOf &amountOf)
{
    const auto refuse = [&](const char *text, const QString &resource, const QString &bound) {
        return fail(forbiddenError(write.key, QString(text).arg(resource, type, bound)));
    };
    for (const QJsonObject &item : limitItems(write.state, write.key.ns, type)) {
        for (const auto &[name, bound] : stringMapAt(item, "min").toStdMap()) {
            if (amountOf("requests", name) < milliOf(bound))
                return refuse("minimum %1 usage per %2 is %3", name, bound);
        }
        for (const auto &[name, bound] : stringMapAt(item, "max").toStdMap()) {
            const qint64 limit = amountOf("limits", name);
            if (limit == 0)
                return refuse("maximum %1 usage per %2 is %3. No limit is specified", name, bound);
            if (std::max(limit, amountOf("requests", name)) > milliOf(bound))
                return refuse("maximum %1 usage per %2 is %3", name, bound);
        }
        for (const auto &[name, bound] : stringMapAt(item, "maxLimitRequestRatio").toStdMap()) {
            const auto limit = double(amountOf("limits", name));
            if (limit == 0 ||
                1000 * limit > double(milliOf(bound)) * double(amountOf("requests", name)))
                return refuse("%1 max limit to request ratio per %2 is %3", name, bound);
        }
    }
    return {};
}

} // namespace

void applyLimitDefaults(const State &state, QJsonObject &pod)
{
    for (const QJsonObject &item :
         limitItems(state, stringAt(pod, "metadata.namespace"), "Container")) {
        for (const char *path : {"spec.containers", "spec.initContainers"}) {
            QJsonArray containers;
            for (QJsonObject container : objectsAt(pod, path)) {
                addMissingAmounts(container, "resources.limits", objectAt(item, "default"));
                addMissingAmounts(
                    container, "resources.requests", objectAt(item, "defaultRequest"));
                containers.append(container);
            }
            if (!containers.isEmpty())
                setAt(pod, path, containers);
        }
    }
}

Result<void> checkLimitRanges(const Write &write)
{
    const QJsonObject &object = write.object;
    if (write.key.kind == kClaim &&
        valueAt(object, "spec.resources") != valueAt(write.previous, "spec.resources"))
        return checkLimitItems(
            write, "PersistentVolumeClaim", [&](const char *, const QString &name) {
                return milliOf(objectAt(object, "spec.resources.requests").value(name));
            });
    if (write.key.kind != Kind::Pod || !write.previous.isEmpty() ||
        write.state.all(kLimitRange).empty())
        return {};
    for (const QJsonObject &container :
         objectsAt(object, "spec.containers") + objectsAt(object, "spec.initContainers")) {
        const AmountOf amountOf = [&](const char *list, const QString &name) {
            return milliOf(objectAt(objectAt(container, "resources"), list).value(name));
        };
        QD_TRY(checkLimitItems(write, "Container", amountOf));
    }
    return checkLimitItems(write, "Pod", std::bind_front(podAmount, object));
}

} // namespace qd::kube::kinds
