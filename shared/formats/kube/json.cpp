// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/formats/kube/json.h"

#include "shared/base/json_text.h"
#include "shared/base/nesting_limits.h"

#include <QDateTime>
#include <QJsonDocument>

namespace qd::kube {
namespace {

QLatin1String fieldName(std::string_view name)
{
    return QLatin1String(name.data(), qsizetype(name.size()));
}

/// The larger unit, and the remainder in the smaller one unless that is zero.
QString inTwoUnits(qint64 small, qint64 perLarge, char largeUnit, char smallUnit)
{
    const QString large = QString::number(small / perLarge) + largeUnit;
    return small % perLarge == 0 ? large : large + QString::number(small % perLarge) + smallUnit;
}

} // namespace

QJsonValue valueAt(const QJsonObject &object, std::string_view path)
{
    const size_t dot = path.find('.');
    const QJsonValue value = object.value(fieldName(path.substr(0, dot)));
    if (dot == std::string_view::npos)
        return value;
    return value.isObject() ? valueAt(value.toObject(), path.substr(dot + 1))
                            : QJsonValue(QJsonValue::Undefined);
}

QString stringAt(const QJsonObject &object, std::string_view path)
{
    return valueAt(object, path).toString();
}

qint64 integerAt(const QJsonObject &object, std::string_view path, qint64 fallback)
{
    return valueAt(object, path).toInteger(fallback);
}

bool boolAt(const QJsonObject &object, std::string_view path, bool fallback)
{
    return valueAt(object, path).toBool(fallback);
}

QJsonObject objectAt(const QJsonObject &object, std::string_view path)
{
    return valueAt(object, path).toObject();
}

QJsonArray arrayAt(const QJsonObject &object, std::string_view path)
{
    return valueAt(object, path).toArray();
}

QList<QJsonObject> objectsAt(const QJsonObject &object, std::string_view path)
{
    const QJsonArray array = arrayAt(object, path);
    QList<QJsonObject> result;
    result.reserve(array.size());
    for (const auto &element : array)
        result.append(element.toObject());
    return result;
}

QStringList stringsAt(const QJsonObject &object, std::string_view path)
{
    const QJsonArray array = arrayAt(object, path);
    QStringList result;
    for (const auto &element : array)
        result.append(element.toString());
    return result;
}

StringMap stringMapAt(const QJsonObject &object, std::string_view path)
{
    const QJsonObject map = objectAt(object, path);
    StringMap result;
    for (auto entry = map.begin(); entry != map.end(); ++entry)
        result.insert(entry.key(), entry.value().toString());
    return result;
}

QString annotationOf(const QJsonObject &object, const QString &key)
{
    return objectAt(object, "metadata.annotations").value(key).toString();
}

qint64 scaledValue(const QJsonValue &value, qint64 total, bool roundUp)
{
    if (!value.isString())
        return value.toInteger();
    const qint64 percent = value.toString().remove(u'%').toInt();
    return (percent * total + (roundUp ? 99 : 0)) / 100;
}

qint64 durationAt(const QJsonObject &object, std::string_view path, qint64 fallbackSeconds)
{
    return std::clamp<qint64>(integerAt(object, path, fallbackSeconds), 0, INT_MAX) * 1000;
}

void setAt(QJsonObject &object, std::string_view path, const QJsonValue &value)
{
    const size_t dot = path.find('.');
    const QLatin1String name = fieldName(path.substr(0, dot));
    if (dot == std::string_view::npos) {
        if (value.isUndefined())
            object.remove(name);
        else
            object.insert(name, value);
        return;
    }
    if (value.isUndefined() && !object.value(name).isObject())
        return;
    QJsonObject child = object.value(name).toObject();
    setAt(child, path.substr(dot + 1), value);
    object.insert(name, child);
}

void setIfAbsent(QJsonObject &object, std::string_view path, const QJsonValue &value)
{
    if (!value.isUndefined() && valueAt(object, path).isUndefined())
        setAt(object, path, value);
}

void removeAt(QJsonObject &object, std::string_view path)
{
    setAt(object, path, QJsonValue::Undefined);
}

void setEntry(
    QJsonObject &object, std::string_view path, const QString &key, const QJsonValue &value)
{
    QJsonObject map = objectAt(object, path);
    if (value.isUndefined())
        map.remove(key);
    else
        map.insert(key, value);
    setAt(object, path, map.isEmpty() ? QJsonValue(QJsonValue::Undefined) : map);
}

QJsonObject toJsonObject(const StringMap &map)
{
    QJsonObject result;
    for (auto entry = map.begin(); entry != map.end(); ++entry)
        result.insert(entry.key(), entry.value());
    return result;
}

QByteArray toCompactJson(const QJsonObject &object)
{
    return compactJson(object);
}

Result<QJsonObject> parseJsonObject(const QByteArray &text)
{
    QD_TRY(checkJsonNesting(text));
    // Qt drops U+FEFF at the start of any string, unless it is escaped.
    const QByteArrayView bom("\xef\xbb\xbf");
    QByteArray escaped = text.startsWith(bom) ? text.mid(bom.size()) : text;
    if (escaped.contains(bom))
        escaped.replace(bom, "\\ufeff");
    QD_TRY_ASSIGN(document, parseJsonDocument(escaped, "Invalid JSON at byte {offset}: {reason}"));
    if (!document->isObject())
        return fail(code::badInput, QStringLiteral("Expected a JSON object"));
    return document->object();
}

QString formatTime(qint64 ms)
{
    return QDateTime::fromMSecsSinceEpoch(ms, Qt::UTC).toString(Qt::ISODate);
}

std::optional<qint64> parseTime(const QString &text)
{
    const QDateTime time = QDateTime::fromString(text, Qt::ISODateWithMs);
    if (!time.isValid() || time.timeSpec() == Qt::LocalTime)
        return std::nullopt;
    return time.toMSecsSinceEpoch();
}

QString formatAge(qint64 ms)
{
    const qint64 seconds = ms / 1000;
    const qint64 minutes = seconds / 60;
    const qint64 hours = minutes / 60;
    const qint64 days = hours / 24;
    if (seconds < -1)
        return QStringLiteral("<invalid>");
    if (minutes < 2)
        return QString::number(std::max<qint64>(seconds, 0)) + 's';
    if (minutes < 10)
        return inTwoUnits(seconds, 60, 'm', 's');
    if (hours < 3)
        return QString::number(minutes) + 'm';
    if (hours < 8)
        return inTwoUnits(minutes, 60, 'h', 'm');
    if (days < 2)
        return QString::number(hours) + 'h';
    if (days < 8)
        return inTwoUnits(hours, 24, 'd', 'h');
    if (days < 365 * 2)
        return QString::number(days) + 'd';
    return days < 365 * 8 ? inTwoUnits(days, 365, 'y', 'd') : QString::number(days / 365) + 'y';
}

QJsonObject makeCondition(
    const QString &type, const QString &status, const QString &reason, const QString &message)
{
    return {{"type", type}, {"status", status}, {"reason", reason}, {"message", message}};
}

QJsonObject findCondition(const QJsonObject &object, const QString &type)
{
    const QJsonArray conditions = arrayAt(object, "status.conditions");
    for (const auto &element : conditions) {
        if (const QJsonObject condition = element.toObject(); stringAt(condition, "type") == type)
            return condition;
    }
    return {};
}

bool isConditionTrue(const QJsonObject &object, const QString &type)
{
    return stringAt(findCondition(object, type), "status") == QLatin1String("True");
}

void setCondition(QJsonObject &object, QJsonObject condition, qint64 nowMs)
{
    QJsonArray conditions = arrayAt(object, "status.conditions");
    const QString type = stringAt(condition, "type");
    qsizetype index = 0;
    while (index < conditions.size() && stringAt(conditions.at(index).toObject(), "type") != type)
        ++index;
    const QJsonObject old = conditions.at(index).toObject();
    const QJsonValue since = valueAt(old, "lastTransitionTime");
    const bool isSame = since.isString() && valueAt(old, "status") == valueAt(condition, "status");
    setAt(condition, "lastTransitionTime", isSame ? since : formatTime(nowMs));
    if (index < conditions.size())
        conditions.replace(index, condition);
    else
        conditions.append(condition);
    setAt(object, "status.conditions", conditions);
}

} // namespace qd::kube
