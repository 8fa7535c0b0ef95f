// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/engine/diagnosis.h"

#include "agent/fleet/scheduler/requirements.h"
#include "shared/formats/unitfile/check.h"
#include "shared/formats/unitfile/fleet_section.h"
#include "shared/formats/unitfile/legacy_docker.h"
#include "shared/formats/unitfile/support.h"
#include "shared/formats/unitfile/unit_name.h"

namespace qd::fleet {

namespace {

UnitDiagnostic said(const unitfile::Problem &problem)
{
    const bool error = problem.severity == unitfile::Problem::Error;
    return {
        problem.line, error ? UnitDiagnostic::Severity::Error : UnitDiagnostic::Severity::Warning,
        problem.message};
}

/// What a file can make; a machine has its devices, scopes and snapshots without one.
bool isOfFile(const QString &type)
{
    static const QStringList types{"service",   "socket", "timer",  "path", "mount",
                                   "automount", "swap",   "target", "slice"};
    return types.contains(type);
}

/// Where the section that asks something of the machine begins to ask.
int firstRequirement(const unitfile::UnitFile &file)
{
    for (const unitfile::Option &option : file.options) {
        if (option.section == QLatin1String("X-Fleet"))
            return option.line;
    }
    return 0;
}

} // namespace

QList<UnitDiagnostic> diagnose(const QString &name, const QString &text, bool hasSystemd)
{
    QList<UnitDiagnostic> out;
    const auto refuse = [&](int line, const QString &why) {
        out.append({line, UnitDiagnostic::Severity::Error, why});
    };
    if (const auto ok = validateName(name); !ok)
        refuse(0, ok.error().message);
    else if (!isOfFile(unitfile::nameType(name)))
        refuse(
            0, QStringLiteral("units of type %1 cannot be defined by a unit file")
                   .arg(unitfile::nameType(name)));
    const QByteArray bytes = text.toUtf8();
    const unitfile::UnitFile file = unitfile::parse(bytes);
    const auto refusal = hasSystemd ? unitfile::Problem::Warning : unitfile::Problem::Error;
    for (const unitfile::Problem &problem : unitfile::check(name, bytes) +
                                                unitfile::checkSupport(name, file, refusal) +
                                                unitfile::checkLegacyDocker(file))
        out.append(said(problem));
    QList<unitfile::Problem> odd;
    const Requirements need = readRequirements(name, file, &odd);
    for (unitfile::Problem &problem : odd) {
        problem.line = problem.line > 0 ? problem.line : firstRequirement(file);
        out.append(said(problem));
    }
    if (const auto ok = validate(need); !ok)
        refuse(firstRequirement(file), ok.error().message);
    std::stable_sort(
        out.begin(), out.end(), [](const auto &a, const auto &b) { return a.line < b.line; });
    return out;
}

Result<void> acceptable(const QString &name, const QString &text, bool isStrict, bool hasSystemd)
{
    if (text.size() > kMostText)
        return fail(
            code::limit, QStringLiteral("The unit file of %1 exceeds %2 KiB.")
                             .arg(name.left(256))
                             .arg(kMostText / 1024));
    for (const UnitDiagnostic &problem : diagnose(name, text, hasSystemd)) {
        if (problem.severity != UnitDiagnostic::Severity::Error)
            continue;
        const QString line = QString::number(problem.line);
        const QString where = problem.line > 0 ? name + QStringLiteral(", line ") + line : name;
        return fail(Error{
            code::badInput,
            QStringLiteral("%1: %2").arg(where, problem.message),
            {{QStringLiteral("unit"), name}, {QStringLiteral("line"), line}},
            nullptr});
    }
    const QString refusal =
        isStrict ? unitfile::strictRefusal(unitfile::parse(text.toUtf8())) : QString();
    return refusal.isEmpty() ? Result<void>() : fail(code::badInput, refusal);
}

} // namespace qd::fleet
