// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/server/engine/json_path.h"
#include "agent/kube/server/engine/table.h"
#include "shared/base/json_text.h"

namespace qd::kube::server {
namespace {

QList<QJsonObject> printerColumns(const kinds::CustomVersion &version)
{
    QList<QJsonObject> columns = objectsAt(version.json, "additionalPrinterColumns");
    if (columns.isEmpty())
        columns.append(QJsonObject{
            {"name", "Age"}, {"type", "date"}, {"jsonPath", ".metadata.creationTimestamp"}});
    columns.prepend(QJsonObject{
        {"name", "Name"}, {"type", "string"}, {"format", "name"}, {"jsonPath", ".metadata.name"}});
    return columns;
}

QJsonValue printerCell(const QString &type, const QJsonValue &value, qint64 nowMs)
{
    if (value.isUndefined() || value.isNull())
        return QJsonValue::Null;
    if (type == u"string")
        return value.isString() ? value : QString::fromUtf8(compactJson(value));
    if (type == u"date") {
        const auto time = parseTime(value.toString());
        return time ? formatAge(nowMs - *time) : QStringLiteral("<invalid>");
    }
    return (type == u"boolean" ? value.isBool() : value.isDouble()) ? value : QJsonValue();
}

} // namespace

QJsonArray customColumns(const kinds::CustomVersion &version)
{
    QJsonArray columns;
    for (QJsonObject column : printerColumns(version)) {
        column.remove(u"jsonPath");
        setIfAbsent(column, "format", "");
        setIfAbsent(column, "description", "");
        setIfAbsent(column, "priority", 0);
        columns.append(column);
    }
    return columns;
}

QJsonArray customCells(const kinds::CustomVersion &version, const Object &object, qint64 nowMs)
{
    const QJsonObject shown = version.show(object);
    QJsonArray cells;
    for (const QJsonObject &column : printerColumns(version))
        cells.append(printerCell(
            stringAt(column, "type"), firstAtJsonPath(shown, stringAt(column, "jsonPath")), nowMs));
    return cells;
}

} // namespace qd::kube::server
