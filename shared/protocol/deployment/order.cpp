// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/invalid.h"
#include "shared/formats/kube/labels.h"
#include "shared/protocol/deployment/steps.h"

namespace qd::deploy {

QJsonObject Order::encode() const
{
    QJsonArray changes;
    for (const Change &change : plan.changes) {
        QJsonObject entry{
            {"action", change.action},
            {"object", change.object},
            {"before", change.before},
            {"disowns", change.disowns}};
        if (change.action == Change::Update && !podOf(change.after).isEmpty())
            entry.insert(u"after", change.after);
        changes.append(entry);
    }
    QJsonArray old;
    for (const QJsonObject &revision : expired)
        old.append(revision);
    return {
        {"application", toJson(plan.application)},
        {"changes", changes},
        {"baseRevision", plan.baseRevision},
        {"options", api::toMap(options).toJsonObject()},
        {"previous", toJson(previous)},
        {"expired", old}};
}

Result<Order> Order::decode(const QJsonObject &json, const QString &ns, const QString &name)
{
    using kube::objectAt;
    QD_TRY(require(kube::isDnsLabel(ns) && kube::isDnsSubdomain(name), "Invalid name"));
    if (kube::arrayAt(json, "changes").size() + kube::arrayAt(json, "expired").size() >
        2 * kMaxObjects)
        return fail(code::limit, "The plan has too many changes");
    QD_TRY_ASSIGN(
        chosen, api::fromCbor<Options>(QCborMap::fromJsonObject(objectAt(json, "options"))));
    const int base = json[u"baseRevision"].toInt(-1);
    QD_TRY(require(base >= 0 && base < INT_MAX / 2, "Invalid revision"));
    QD_TRY(require(
        chosen->restoreFrom.size() <= 64 && chosen->takenBackup.size() <= 64, "Invalid backup ID"));
    Order order{
        {applicationFrom(objectAt(json, "application")), {}, {}, base},
        *chosen,
        Whole,
        applicationFrom(objectAt(json, "previous")),
        kube::objectsAt(json, "expired")};
    order.plan.application.ns = order.previous.ns = ns;
    order.plan.application.name = order.previous.name = name;
    constexpr qsizetype maxNameBytes = 256 << 10; // an Execution lists them
    constexpr qsizetype pinBytes = 150;
    qsizetype nameBytes = chosen->pullsOnly.join(", ").size();
    for (const QJsonObject &entry : kube::objectsAt(json, "changes")) {
        const int action = entry[u"action"].toInt(-1);
        QD_TRY(require(action >= Change::Create && action <= Change::Keep, "Invalid action"));
        order.plan.changes.append(
            {Change::Action(action), objectAt(entry, "object"), objectAt(entry, "before"),
             objectAt(entry, "after"), kube::boolAt(entry, "disowns")});
        for (const QJsonObject &object : {objectAt(entry, "object"), objectAt(entry, "before")}) {
            nameBytes += identityOf(object).size();
            for (const QJsonObject &container : containersOf(podOf(object)))
                nameBytes += imageKey(object, kube::stringAt(container, "image")).size() + pinBytes;
        }
    }
    if (nameBytes > maxNameBytes)
        return fail(code::limit, "The plan has too many containers");
    return order;
}

} // namespace qd::deploy
