// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/formats/unitfile/support.h"

#include "shared/formats/unitfile/check.h"
#include "shared/formats/unitfile/known_keys.h"
#include "shared/formats/unitfile/value_check.h"
#include "shared/formats/unitfile/values.h"

#include <QRegularExpression>
#include <QSet>

namespace qd::unitfile {
namespace {

bool asksForNothing(const Option &option)
{
    return option.value.isEmpty() || option.value == u"auto" || option.value == u"none" ||
           parseBool(option.value) == std::optional(false);
}

/// Debian's user@.service. That PAM service registers the session, and admits every user.
bool isUserManagerSession(const Option &option)
{
    return option.name == u"PAMName" && option.value == u"systemd-user";
}

/// Whether a part of the value that cannot be read would leave the unit less confined, or with
/// other files. Lists of system calls, capabilities and address families do not count, because
/// packaged units name those of other kernels and architectures.
bool mustBeValid(const Directive &directive)
{
    static const QStringList kinds{"SANDBOXPATHS", "BINDS",      "DIRECTORIES",
                                   "PREFIXES",     "NAMESPACES", "SLICE"};
    static const QRegularExpression names(QRegularExpression::anchoredPattern(
        "(Private|Protect).*|Restrict(Realtime|SUIDSGID)|.*NamespacePath|DynamicUser|"
        "NoNewPrivileges|MemoryDenyWriteExecute|LockPersonality|ProcSubset|TemporaryFileSystem"));
    return kinds.contains(directive.kind) || names.match(directive.name).hasMatch();
}

bool hasInvalidValue(const QString &unit, const Option &option)
{
    if (checkOption(unit, option))
        return true;
    const auto warning = checkValue(unit, option);
    return warning && warning->isInvalid;
}

/// Whether the line replaces the earlier ones of its option, instead of adding to them.
bool resetsOption(const Option &option, const Directive &directive)
{
    static const QStringList scalars{"BOOLEAN", "SWITCH", "CHOICE", "SLICE"};
    return option.value.isEmpty() || scalars.contains(directive.kind);
}

std::optional<UnappliedOption>
judgeOption(const QString &unit, const Option &option, const Directive &directive)
{
    if (directive.support == Support::Works) {
        if (!mustBeValid(directive) || !hasInvalidValue(unit, option))
            return std::nullopt;
        const QString message = "%1= has an invalid value, so the unit engine refuses the unit: %2";
        return UnappliedOption{option, true, message.arg(option.name, option.value)};
    }

    if (asksForNothing(option))
        return std::nullopt;
    if (directive.support == Support::Harmless || isUserManagerSession(option))
        return UnappliedOption{option, false, option.name + "= is not supported, ignoring."};
    return UnappliedOption{
        option, true, option.name + "= is not supported, so the unit engine refuses the unit."};
}

} // namespace

QList<UnappliedOption> unappliedOptions(const QString &unit, const QList<Option> &options)
{
    QList<UnappliedOption> found;
    QSet<const Directive *> reset; // by a later line
    for (auto option = options.crbegin(); option != options.crend(); ++option) {
        const Directive *directive = directiveOf(option->section, option->name);
        if (!directive || reset.contains(directive))
            continue;
        if (const auto unapplied = judgeOption(unit, *option, *directive))
            found.prepend(*unapplied);
        if (resetsOption(*option, *directive))
            reset.insert(directive);
    }
    return found;
}

QList<Problem> checkSupport(const QString &unit, const UnitFile &file, Problem::Severity refusal)
{
    QList<Problem> problems;
    for (const auto &[option, refusesUnit, message] : unappliedOptions(unit, file.options))
        problems.append({option.line, refusesUnit ? refusal : Problem::Warning, message});
    return problems;
}

} // namespace qd::unitfile
