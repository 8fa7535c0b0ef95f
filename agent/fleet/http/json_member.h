// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QJsonObject>
#include <QJsonValue>

namespace qd::fleet::v1 {

/// Looks up a member as Go's JSON decoder does: the exact name, or else the name in any case.
inline QJsonValue jsonMember(const QJsonObject &object, const char *name)
{
    const QLatin1String wanted(name);
    if (const auto exact = object.constFind(wanted); exact != object.constEnd())
        return exact.value();
    for (auto it = object.constBegin(); it != object.constEnd(); ++it) {
        if (it.key().compare(wanted, Qt::CaseInsensitive) == 0)
            return it.value();
    }
    return QJsonValue::Undefined;
}

} // namespace qd::fleet::v1
