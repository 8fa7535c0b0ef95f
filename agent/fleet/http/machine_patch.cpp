// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/http/machine_patch.h"

#include "agent/fleet/http/json_member.h"
#include "shared/base/invalid.h"

#include <QJsonArray>
#include <QJsonDocument>
#include <QJsonObject>
#include <QRegularExpression>

namespace qd::fleet::v1 {

namespace {

/// Each change is one write to the store.
constexpr qsizetype kMaxMetadataChanges = 3'000;

Result<MetadataChange> readChange(const QJsonObject &object)
{
    // As names of keys: the store hides those with "_" before them, and dots lead elsewhere.
    static const QRegularExpression form(
        QStringLiteral("^/((?!_|\\.+/)[^/]+)/metadata/((?!_|\\.+$)[A-Za-z0-9_.-]+)$"));
    const QString verb = jsonMember(object, "op").toString();
    const bool removes = verb == QLatin1String("remove");
    if (!removes && verb != QLatin1String("add") && verb != QLatin1String("replace"))
        return fail(code::badInput, QStringLiteral("invalid op: expect add, remove, or replace"));
    const auto path = form.match(jsonMember(object, "path").toString());
    if (!path.hasMatch())
        return fail(code::badInput, QStringLiteral("machine metadata path invalid"));
    const QJsonValue given = jsonMember(object, "value");
    const QString value =
        given.isObject() ? jsonMember(given.toObject(), "value").toString() : given.toString();
    if (!removes && value.isEmpty())
        return invalid(QStringLiteral("invalid value: add and replace require a value"));
    return MetadataChange{path.captured(1), path.captured(2), removes ? QString() : value};
}

} // namespace

Result<QList<MetadataChange>> readMachinePatch(const QByteArray &json)
{
    const QJsonDocument document = QJsonDocument::fromJson(json);
    if (!document.isArray())
        return fail(code::badInput, QStringLiteral("unable to decode body: not a JSON array"));
    QList<MetadataChange> out;
    const QJsonArray all = document.array();
    if (all.size() > kMaxMetadataChanges)
        return invalid(
            QStringLiteral("a patch may have at most %1 operations").arg(kMaxMetadataChanges));
    for (const QJsonValue &each : all) {
        const auto change = readChange(each.toObject());
        if (!change)
            return fail(change.error());
        out.append(*change);
    }
    return out;
}

} // namespace qd::fleet::v1
