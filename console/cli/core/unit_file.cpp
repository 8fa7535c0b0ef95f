// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/unit_file.h"

#include "shared/os/text_file.h"

#include <QFileInfo>

namespace qd::cli {

Result<UnitFile> readUnitFile(const QString &path)
{
    const QString name = QFileInfo(path).fileName();
    const auto text = readTextFile(path, kMaxUnitFileBytes, LineEnds::Keep);
    if (!text)
        return fail(text.error());
    if (const int line = firstNonUtf8Line(*text); line > 0)
        return fail(
            code::badInput,
            QStringLiteral("%1 was not submitted: %2, line %3: not valid UTF-8 text.")
                .arg(name, path, QString::number(line)));
    return UnitFile{name, QString::fromUtf8(*text)};
}

void findWarnings(
    Invocation &run, const UnitFile &file, std::function<void(const QStringList &)> use)
{
    run.settle(
        run.api().unitCheck(file.name, file.text),
        [name = file.name, use = std::move(use)](const Result<QList<UnitDiagnostic>> &found) {
            QStringList warnings;
            if (!found)
                warnings.append(
                    QStringLiteral("%1: warning: not checked: %2").arg(name, found.error().text()));
            for (const UnitDiagnostic &each : found.value_or(QList<UnitDiagnostic>())) {
                const QString place =
                    each.line > 0 ? name + u':' + QString::number(each.line) : name;
                if (each.severity == UnitDiagnostic::Severity::Warning)
                    warnings.append(QStringLiteral("%1: warning: %2").arg(place, each.message));
            }
            use(warnings);
        });
}

void printWarnings(Invocation &run, const QStringList &warnings)
{
    for (const QString &warning : warnings)
        run.out().note(warning);
}

} // namespace qd::cli
