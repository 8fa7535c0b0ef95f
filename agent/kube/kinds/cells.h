// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/kube/json.h"

/// The text of cells in `kubectl get`.
namespace qd::kube {

inline QString orNone(const QString &text, const char *placeholder = "<none>")
{
    return text.isEmpty() ? QString::fromLatin1(placeholder) : text;
}

inline QString ratio(qint64 part, qint64 whole)
{
    return QString::number(part) + u'/' + QString::number(whole);
}

inline QString ageAt(const QJsonObject &json, std::string_view path, qint64 nowMs)
{
    const auto time = parseTime(stringAt(json, path));
    return time ? formatAge(nowMs - *time) : QStringLiteral("<unknown>");
}

/// One field of each element of an array.
inline QStringList pluck(const QJsonObject &json, std::string_view path, std::string_view field)
{
    QStringList values;
    for (const QJsonObject &element : objectsAt(json, path))
        values.append(stringAt(element, field));
    return values;
}

/// A string, number or Boolean.
inline QString
cellAt(const QJsonObject &json, std::string_view path, const char *placeholder = "<none>")
{
    return orNone(valueAt(json, path).toVariant().toString(), placeholder);
}

} // namespace qd::kube
