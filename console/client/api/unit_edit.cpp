// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/api/unit_edit.h"

#include "shared/formats/unitfile/check.h"
#include "shared/formats/unitfile/legacy_docker.h"
#include "shared/formats/unitfile/support.h"

namespace qd::session {

QList<UnitDiagnostic>
checkEdit(const QString &unit, const QString &text, bool full, const QList<UnitText> &files)
{
    QList<QByteArray> before;
    for (const UnitText &file : files) {
        if (file.path.endsWith(QLatin1String("/override.conf")))
            break;
        before.append(file.text.toUtf8());
    }
    const QByteArray bytes = text.toUtf8();
    auto problems =
        full ? unitfile::check(unit, bytes) : unitfile::checkDropIn(unit, bytes, before);
    const unitfile::UnitFile file = unitfile::parse(bytes);
    problems += unitfile::checkSupport(unit, file, unitfile::Problem::Warning) +
                unitfile::checkLegacyDocker(file);
    QList<UnitDiagnostic> out;
    for (const unitfile::Problem &problem : std::as_const(problems))
        out.append(
            {problem.line,
             problem.severity == unitfile::Problem::Error ? UnitDiagnostic::Severity::Error
                                                          : UnitDiagnostic::Severity::Warning,
             problem.message});
    return out;
}

} // namespace qd::session
