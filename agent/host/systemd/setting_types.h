// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QDBusArgument>
#include <QDBusVariant>
#include <QStringList>

/// The structs in which org.freedesktop.systemd1 takes properties from a client
/// (systemd1-dbus.md A).
namespace qd::nodeunits {

/// (sv)
struct Setting {
    QString name;
    QDBusVariant value;
};
/// (sasb): a command, and whether its failure matters.
struct CommandSetting {
    QString path;
    QStringList argv;
    bool ignoresFailure = false;
};
/// (sasas): the same with all its flags by name.
struct FlaggedCommand {
    QString path;
    QStringList argv, flags;
};
/// (ss): what kind of thing, and which.
struct NamedText {
    QString name, text;
};
/// (st)
struct NamedNumber {
    QString name;
    qulonglong number = 0;
};
/// (sst): a folder, and a link to it; there are no flags yet.
struct LinkedFolder {
    QString name, link;
    qulonglong flags = 0;
};
/// (say)
struct NamedBytes {
    QString name;
    QByteArray bytes;
};
/// (sb): a file, and whether it may be missing.
struct OptionalFile {
    QString path;
    bool mayBeMissing = false;
};
/// (bs): a profile, and whether it may be missing.
struct OptionalProfile {
    bool mayBeMissing = false;
    QString name;
};
/// (bas): what is allowed, or forbidden.
struct Permissions {
    bool allows = true;
    QStringList names;
};
/// (aiai): exit statuses and signals.
struct Endings {
    QList<int> statuses, signalNumbers;
};
/// (ssbt): a place shown at another one; the flags are the kernel's.
struct BoundPlace {
    QString source, target;
    bool mayBeMissing = false;
    qulonglong flags = 0;
};
/// (sbbs)
struct ConditionSetting {
    QString type;
    bool isOneOfMany = false, isNegated = false;
    QString parameter;
};
/// (sa(sv)): a unit that is made along with another.
struct Companion {
    QString unit;
    QList<Setting> settings;
};

/// Once is enough; more do no harm.
void registerSettingTypes();

} // namespace qd::nodeunits
