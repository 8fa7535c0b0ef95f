// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/bus/install_section.h"

#include "agent/units/bus/errors.h"
#include "shared/formats/unitfile/specifier.h"
#include "shared/formats/unitfile/unit_file.h"
#include "shared/formats/unitfile/unit_name.h"

namespace qd::units::bus {

namespace {

using unitfile::NameKind;

/// Of several complaints the first one is told.
void refuse(std::optional<Error> &place, const QString &sentence)
{
    if (!place)
        place = Error{error::badUnitSetting, sentence, {}, nullptr};
}

/// Units of the other types have the one name that follows from what they are.
bool mayHaveAliases(const QString &unit)
{
    static const QStringList types{QStringLiteral("service"), QStringLiteral("socket"),
                                   QStringLiteral("target"),  QStringLiteral("device"),
                                   QStringLiteral("timer"),   QStringLiteral("path")};
    return types.contains(unitfile::nameType(unit));
}

void assign(InstallSection &out, const QString &name, const QString &value)
{
    const struct {
        const char *name;
        QStringList &list;
    } lists[] = {
        {"WantedBy", out.wantedBy},
        {"RequiredBy", out.requiredBy},
        {"Alias", out.alias},
        {"Also", out.also}};
    for (const auto &[listName, list] : lists) {
        if (name != QLatin1String(listName))
            continue;
        const QStringList words = value.simplified().split(u' ', Qt::SkipEmptyParts);
        list = words.isEmpty() ? QStringList() : list + words; // an empty assignment resets
    }
    if (name == u"DefaultInstance")
        out.defaultInstance = value.trimmed();
}

/// Alias=multi-user.target.wants/a.service, an old way to write WantedBy=.
bool isOldDependency(const QString &alias, const QString &unit)
{
    const QString folder = alias.section(u'/', 0, 0);
    return alias.section(u'/', 1) == unit &&
           (folder.endsWith(u".wants") || folder.endsWith(u".requires"));
}

/// What `unit` is called when its file asks for `alias`; empty when it cannot be called so. An
/// instance hands its instance on to a template.
QString nameBy(const QString &alias, const QString &unit)
{
    const NameKind own = unitfile::nameKind(unit);
    const QString name =
        own == NameKind::Instance && unitfile::nameKind(alias) == NameKind::Template
            ? unitfile::instanceOf(alias, unitfile::nameInstance(unit))
            : alias;
    const NameKind kind = unitfile::nameKind(name);
    const bool fits = kind == own || (kind == NameKind::Instance && own == NameKind::Template);
    const bool isSameInstance =
        own != NameKind::Instance || unitfile::nameInstance(name) == unitfile::nameInstance(unit);
    const bool isSameType = unitfile::nameType(name) == unitfile::nameType(unit);
    return kind != NameKind::Invalid && fits && isSameInstance && isSameType ? name : QString();
}

void addAliases(
    InstallLinks &out, const QStringList &aliases, const QString &unit, const QString &started)
{
    for (const QString &written : aliases) {
        const auto alias = expandInstall(written, started);
        if (!alias) {
            refuse(out.refusedAlias, alias.error().message);
            continue;
        }
        const QString name = isOldDependency(*alias, unit) ? *alias : nameBy(*alias, unit);
        if (name.isEmpty())
            refuse(out.refusedAlias, QStringLiteral("Cannot alias %1 as %2.").arg(unit, *alias));
        else if (name != unit)
            out.aliases.append(name);
    }
}

/// A mistake counts unless an option before this one makes links: the unit is enabled then.
void addDependencies(
    InstallLinks &all, const QStringList &targets, const QString &suffix, const QString &started)
{
    InstallLinks out;
    for (const QString &written : targets) {
        const auto target = expandInstall(written, started);
        if (!target) {
            refuse(out.refusedTarget, target.error().message);
            continue;
        }
        const NameKind kind = unitfile::nameKind(*target);
        // A template without an instance gets one from a template that wants it, and from no other.
        const bool hasNoInstance =
            kind == NameKind::Plain && unitfile::nameKind(started) == NameKind::Template;
        if (kind == NameKind::Invalid)
            refuse(
                out.refusedTarget, QStringLiteral("\"%1\" is not a valid unit name.").arg(*target));
        else if (hasNoInstance)
            refuse(
                out.refusedTarget,
                QStringLiteral("Destination unit %1 is a non-template unit.").arg(*target));
        else
            out.dependencies.append(*target + suffix + started);
    }
    if (!all.refusedTarget && all.aliases.isEmpty() && all.dependencies.isEmpty())
        all.refusedTarget = out.refusedTarget;
    all.dependencies += out.dependencies;
}

} // namespace

InstallSection parseInstall(const QString &unit, const QList<QByteArray> &texts)
{
    InstallSection out;
    for (const QByteArray &text : texts) {
        for (const unitfile::Option &option : unitfile::parse(text).options) {
            if (option.section == u"Install")
                assign(out, option.name, option.value);
        }
    }
    if (!mayHaveAliases(unit))
        out.alias.clear();
    if (unitfile::nameKind(unit) != NameKind::Template)
        out.defaultInstance.clear();
    return out;
}

Result<QString> expandInstall(const QString &text, const QString &unit)
{
    unitfile::SpecifierContext context;
    context.unit = unit;
    auto out = unitfile::expandSpecifiers(text, context);
    if (!out)
        return fail(
            error::badUnitSetting, QStringLiteral("Cannot resolve specifiers in %1.").arg(text));
    return out;
}

InstallLinks linksFor(const QString &unit, const InstallSection &install)
{
    QString started = unit;
    if (!install.defaultInstance.isEmpty()) {
        const auto instance = expandInstall(install.defaultInstance, unit);
        started = unitfile::instanceOf(unit, instance.value_or(QString()));
    }
    InstallLinks out;
    addAliases(out, install.alias, unit, started);
    addDependencies(out, install.wantedBy, QStringLiteral(".wants/"), started);
    addDependencies(out, install.requiredBy, QStringLiteral(".requires/"), started);
    return out;
}

} // namespace qd::units::bus
