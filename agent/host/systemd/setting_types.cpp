// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/systemd/setting_types.h"

#include <QDBusMetaType>

namespace qd::nodeunits {
namespace {

template <class... Fields>
QDBusArgument &put(QDBusArgument &out, const Fields &...fields)
{
    out.beginStructure();
    (void)(out << ... << fields);
    out.endStructure();
    return out;
}

template <class... Fields>
const QDBusArgument &take(const QDBusArgument &in, Fields &...fields)
{
    in.beginStructure();
    (void)(in >> ... >> fields);
    in.endStructure();
    return in;
}

} // namespace

// QtDBus finds them by their arguments.
#define QD_SETTING_FIELDS(Type, ...)                                                               \
    static QDBusArgument &operator<<(QDBusArgument &out, const Type &v)                            \
    {                                                                                              \
        return put(out, __VA_ARGS__);                                                              \
    }                                                                                              \
    static const QDBusArgument &operator>>(const QDBusArgument &in, Type &v)                       \
    {                                                                                              \
        return take(in, __VA_ARGS__);                                                              \
    }

QD_SETTING_FIELDS(Setting, v.name, v.value)
QD_SETTING_FIELDS(CommandSetting, v.path, v.argv, v.ignoresFailure)
QD_SETTING_FIELDS(NamedText, v.name, v.text)
QD_SETTING_FIELDS(NamedNumber, v.name, v.number)
QD_SETTING_FIELDS(FlaggedCommand, v.path, v.argv, v.flags)
QD_SETTING_FIELDS(LinkedFolder, v.name, v.link, v.flags)
QD_SETTING_FIELDS(NamedBytes, v.name, v.bytes)
QD_SETTING_FIELDS(OptionalFile, v.path, v.mayBeMissing)
QD_SETTING_FIELDS(OptionalProfile, v.mayBeMissing, v.name)
QD_SETTING_FIELDS(Permissions, v.allows, v.names)
QD_SETTING_FIELDS(Endings, v.statuses, v.signalNumbers)
QD_SETTING_FIELDS(BoundPlace, v.source, v.target, v.mayBeMissing, v.flags)
QD_SETTING_FIELDS(ConditionSetting, v.type, v.isOneOfMany, v.isNegated, v.parameter)
QD_SETTING_FIELDS(Companion, v.unit, v.settings)

template <class... Types>
static void registerWithLists()
{
    ((qDBusRegisterMetaType<Types>(), qDBusRegisterMetaType<QList<Types>>()), ...);
}

void registerSettingTypes()
{
    registerWithLists<Setting, CommandSetting, NamedText, NamedNumber, Companion>();
    registerWithLists<FlaggedCommand, NamedBytes, OptionalFile, BoundPlace, ConditionSetting>();
    registerWithLists<LinkedFolder, OptionalProfile, Permissions, Endings>();
    qDBusRegisterMetaType<QList<QByteArray>>();
}

} // namespace qd::nodeunits
