// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/nodeunits/run_plan.h"

#include "shared/formats/unitfile/unit_name.h"

namespace qd::nodeunits {
namespace {

template <class T>
Setting setting(const char *name, const T &value)
{
    return {QString::fromLatin1(name), QDBusVariant(QVariant::fromValue(value))};
}

} // namespace

Result<RunPlan> planOf(const UnitRun &wish, const QString &program, const QString &spare)
{
    const QString type = QStringLiteral(".service");
    const QString name = wish.unit.isEmpty() ? spare : wish.unit;
    RunPlan out;
    out.service = name.endsWith(type) ? name : name + type;
    if (!unitfile::isValidName(out.service))
        return fail(code::badInput, QStringLiteral("Invalid service name \"%1\".").arg(wish.unit));
    if (wish.command.isEmpty())
        return fail(code::badInput, QStringLiteral("No command specified."));
    const auto own = settingsOf(out.service, wish.settings);
    if (!own)
        return fail(own.error());
    const Setting described = setting("Description", wish.command.join(u' '));
    out.settings.append(described);
    out.settings.append(
        setting("ExecStart", QList<CommandSetting>{{program, wish.command, false}}));
    out.settings += *own; // a description among them comes last, and counts
    if (wish.timer.isEmpty())
        return out;
    out.timer = out.service.chopped(type.size()) + QStringLiteral(".timer");
    const auto moments = settingsOf(out.timer, wish.timer);
    if (!moments)
        return fail(moments.error());
    // Both are gone after the last time.
    out.timerSettings = QList<Setting>{described, setting("RemainAfterElapse", false)} + *moments;
    return out;
}

QVariantList argumentsOf(const RunPlan &plan)
{
    const QString mode = QStringLiteral("fail");
    if (plan.timer.isEmpty())
        return {
            plan.service, mode, QVariant::fromValue(plan.settings),
            QVariant::fromValue(QList<Companion>())};
    return {
        plan.timer, mode, QVariant::fromValue(plan.timerSettings),
        QVariant::fromValue(QList<Companion>{{plan.service, plan.settings}})};
}

} // namespace qd::nodeunits
