// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QDBusArgument>
#include <QDBusObjectPath>
#include <QString>
#include <QVariant>
#include <optional>

/// The client's side of what goes over org.freedesktop.systemd1.
namespace qd::fleet {

/// (ssssssouso): a row of ListUnits.
struct UnitListRow {
    QString name, description, load, active, sub, following;
    QDBusObjectPath path;
    quint32 job = 0;
    QString jobType;
    QDBusObjectPath jobPath;
};
QDBusArgument &operator<<(QDBusArgument &out, const UnitListRow &row);
const QDBusArgument &operator>>(const QDBusArgument &in, UnitListRow &row);

void registerClientTypes();

/// systemd1-dbus.md 3.
QString unitObjectPath(const QString &unit);
/// The other way round; empty for the path of something else.
QString unitOfObjectPath(const QString &path);

/// A property as text: numbers, words, lists of words, bytes in hex. Nothing for structures.
std::optional<QString> propertyText(const QVariant &value);
/// Since when a unit has been in that active state, by its properties: microseconds of the wall
/// clock.
quint64 sinceUs(const QVariantMap &properties, const QString &activeState);

} // namespace qd::fleet

Q_DECLARE_METATYPE(qd::fleet::UnitListRow)
