// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/formats/unitfile/fleet_section.h"

#include <QMap>
#include <QSet>

namespace qd::unitfile {

namespace {

const QString kSection = QStringLiteral("X-Fleet");

/// Whether it asks for something that a unit on every machine cannot have.
bool contradictsGlobal(const QString &key, const QString &value)
{
    static const QStringList lists{"MachineID", "MachineOf", "Replaces"};
    if (key == QLatin1String("RunOnce") || key == QLatin1String("SingleInstance"))
        return isFleetYes(value);
    if (key == QLatin1String("MaxPerNode") || key == QLatin1String("MovesOnFailure"))
        return value.toLongLong() > 0;
    return lists.contains(key) && !value.isEmpty();
}

} // namespace

QString modernFleetKey(const QString &key)
{
    static const QMap<QString, QString> old{
        {QStringLiteral("X-ConditionMachineID"), QStringLiteral("MachineID")},
        {QStringLiteral("X-ConditionMachineBootID"), QStringLiteral("MachineID")},
        {QStringLiteral("X-ConditionMachineOf"), QStringLiteral("MachineOf")},
        {QStringLiteral("X-ConditionMachineMetadata"), QStringLiteral("MachineMetadata")},
        {QStringLiteral("X-Conflicts"), QStringLiteral("Conflicts")},
        {QStringLiteral("ConditionMachineOf"), QStringLiteral("MachineOf")}};
    return old.value(key, key);
}

bool isFleetYes(const QString &value)
{
    static const QSet<QString> yes{
        QStringLiteral("true"), QStringLiteral("yes"), QStringLiteral("1"), QStringLiteral("on"),
        QStringLiteral("t")};
    return yes.contains(value.toLower());
}

bool isGlobal(const UnitFile &file)
{
    return isFleetYes(file.value(kSection, QStringLiteral("Global")).remove(u'"'));
}

QList<Problem> checkFleetSection(const QString &unitName, const UnitFile &file)
{
    QList<Problem> out;
    const auto warn = [&](const Option &option, const QString &what) {
        out.append(
            {option.line, Problem::Warning, QStringLiteral("Unit %1: %2").arg(unitName, what)});
    };
    const bool global = isGlobal(file);
    QSet<QString> voided;
    for (const Option &option : file.options) {
        if (option.section != kSection)
            continue;
        const QString key = modernFleetKey(option.name);
        if (key != option.name)
            warn(option, QStringLiteral("deprecated option %1, use %2").arg(option.name, key));
        if (global && contradictsGlobal(key, option.value) && !voided.contains(key)) {
            voided.insert(key);
            warn(option, QStringLiteral("%1 has no effect together with Global=true").arg(key));
        }
    }
    return out;
}

QString strictRefusal(const UnitFile &file)
{
    for (const Option &option : isGlobal(file) ? file.options : QList<Option>()) {
        const QString key = modernFleetKey(option.name);
        if (option.section != kSection || !contradictsGlobal(key, option.value))
            continue;
        if (key == QLatin1String("MachineID"))
            return QStringLiteral("MachineID cannot be used with Global");
        return QStringLiteral("Global cannot be used with ") +
               (key == QLatin1String("MachineOf") ? QStringLiteral("Peers") : key);
    }
    return {};
}

} // namespace qd::unitfile
