// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/invalid.h"
#include "shared/formats/kube/labels.h"
#include "shared/protocol/deployment/steps.h"

namespace qd::deploy {
namespace {

using kube::objectAt;

constexpr qsizetype kMaxSteps = 5 * kMaxObjects;

QJsonObject encodeChange(const Change &change)
{
    QJsonObject entry{
        {"action", change.action},
        {"object", change.object},
        {"before", change.before},
        {"disowns", change.disowns}};
    if (change.action == Change::Update && !podOf(change.after).isEmpty())
        entry.insert(u"after", change.after);
    return entry;
}

QJsonArray encodeChanges(const QList<Change> &changes)
{
    QJsonArray entries;
    for (const Change &change : changes)
        entries.append(encodeChange(change));
    return entries;
}

Result<Change> decodeChange(const QJsonObject &entry)
{
    const int action = entry[u"action"].toInt(-1);
    QD_TRY(require(action >= Change::Create && action <= Change::Keep, "Invalid action"));
    return Change{
        Change::Action(action), objectAt(entry, "object"), objectAt(entry, "before"),
        objectAt(entry, "after"), kube::boolAt(entry, "disowns")};
}

Result<QList<Change>> decodeChanges(const QList<QJsonObject> &entries)
{
    QList<Change> changes;
    for (const QJsonObject &entry : entries) {
        QD_TRY_ASSIGN(change, decodeChange(entry));
        changes += *change;
    }
    return changes;
}

/// The parts that version 2 has added.
Result<void> decodeScript(const QJsonObject &json, Order &order)
{
    QD_TRY_ASSIGN(data, api::fromCbor<DataPoint>(QCborMap::fromJsonObject(objectAt(json, "data"))));
    order.data = *data;
    order.action = kube::stringAt(json, "action");
    order.mode = order.action.isEmpty() ? Order::Whole : Order::Script;
    QD_TRY(require(kube::arrayAt(json, "script").size() <= kMaxSteps, "Too many steps"));
    for (const QJsonObject &entry : kube::objectsAt(json, "script")) {
        const int kind = entry[u"kind"].toInt(-1);
        QD_TRY(require(kind >= Step::Check && kind <= Step::Convert, "Invalid step"));
        QD_TRY_ASSIGN(change, decodeChange(objectAt(entry, "change")));
        QD_TRY_ASSIGN(awaited, decodeChanges(kube::objectsAt(entry, "awaited")));
        order.script.append({Step::Kind(kind), *change, *awaited, kube::boolAt(entry, "optional")});
    }
    return {};
}

/// An Execution lists the names and the pins.
Result<void> checkNames(const Order &order)
{
    constexpr qsizetype maxNameBytes = 256 << 10;
    constexpr qsizetype pinBytes = 150;
    qsizetype nameBytes = order.options.pullsOnly.join(", ").size();
    for (const Change &change : order.plan.changes) {
        for (const QJsonObject &object : {change.object, change.before}) {
            nameBytes += identityOf(object).size();
            for (const QJsonObject &container : containersOf(podOf(object)))
                nameBytes += imageKey(object, kube::stringAt(container, "image")).size() + pinBytes;
        }
    }
    if (nameBytes > maxNameBytes)
        return fail(code::limit, "The plan has too many containers");
    return {};
}

} // namespace

bool isApplicationName(const QString &ns, const QString &name)
{
    return kube::isDnsLabel(ns) && !name.isEmpty() &&
           (kube::isDnsSubdomain(name) || kube::isLabelValue(name));
}

QJsonObject Order::encode(int asVersion) const
{
    Q_ASSERT(asVersion > 1 || (script.isEmpty() && data.kind.isEmpty()));
    QJsonArray old;
    for (const QJsonObject &revision : expired)
        old.append(revision);
    QJsonObject json{
        {"application", toJson(plan.application)},
        {"changes", encodeChanges(plan.changes)},
        {asVersion == 1 ? "baseRevision" : "base", plan.baseRevision},
        {"options", api::toMap(options).toJsonObject()},
        {"previous", toJson(previous)},
        {"expired", old}};
    if (!rollbackWarning.isEmpty())
        json.insert(u"rollbackWarning", rollbackWarning);
    if (asVersion == 1)
        return json;

    QJsonArray steps;
    for (const Step &step : script)
        steps += QJsonObject{
            {"kind", step.kind},
            {"change", encodeChange(step.change)},
            {"awaited", encodeChanges(step.awaited)},
            {"optional", step.isOptional}};
    json.insert(u"version", asVersion);
    json.insert(u"action", action);
    json.insert(u"script", steps);
    json.insert(u"data", api::toMap(data).toJsonObject());
    return json;
}

Result<Order> Order::decode(const QJsonObject &json, const QString &ns, const QString &name)
{
    QD_TRY(require(isApplicationName(ns, name), "Invalid name"));
    if (kube::arrayAt(json, "changes").size() + kube::arrayAt(json, "expired").size() >
        2 * kMaxObjects)
        return fail(code::limit, "The plan has too many changes");
    const int format = json[u"version"].toInt(1);
    if (format < 1 || format > kLoadOrderVersion)
        return fail(code::unsupported, "The order has a newer format; upgrade this node");
    QD_TRY_ASSIGN(
        chosen, api::fromCbor<Options>(QCborMap::fromJsonObject(objectAt(json, "options"))));
    const int base = json[format == 1 ? u"baseRevision" : u"base"].toInt(-1);
    QD_TRY(require(base >= 0 && base < INT_MAX / 2, "Invalid revision"));
    QD_TRY(require(
        chosen->restoreFrom.size() <= 64 && chosen->takenBackup.size() <= 64, "Invalid backup ID"));
    QD_TRY_ASSIGN(changes, decodeChanges(kube::objectsAt(json, "changes")));

    Order order{
        {applicationFrom(objectAt(json, "application")), *changes, {}, base},
        *chosen,
        Whole,
        applicationFrom(objectAt(json, "previous")),
        kube::objectsAt(json, "expired"),
        format};
    order.plan.application.ns = order.previous.ns = ns;
    order.plan.application.name = order.previous.name = name;
    order.rollbackWarning = kube::stringAt(json, "rollbackWarning");
    if (format > 1)
        QD_TRY(decodeScript(json, order));
    QD_TRY(checkNames(order));
    return order;
}

} // namespace qd::deploy
