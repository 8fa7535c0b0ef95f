// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/containers/run_form.h"

#include "console/models/common/form_field.h"

namespace qd::models {
namespace {

/// A positive number multiplied by `scale`, or 0 for an empty text.
Result<qint64> parseLimit(const QString &text, double scale, const QString &errorPattern)
{
    if (text.isEmpty())
        return 0;
    constexpr double kMaxLimit = 1e15;
    const double value = text.toDouble() * scale;
    if (value >= 1 && value <= kMaxLimit)
        return qRound64(value);
    return fail(code::badInput, errorPattern.arg(text));
}

} // namespace

Result<api::ContainerRun> parseRunForm(const QVariantMap &form)
{
    const auto text = [&form](const char *field) {
        return form.value(QLatin1String(field)).toString().trimmed();
    };
    api::ContainerRun request;
    request.image = text("image");
    request.name = text("name");
    request.node = text("node");
    request.runtime = text("runtime");
    request.network = text("network");
    request.restart = text("restart");
    for (const auto &[field, list] :
         {std::pair("command", &request.command), std::pair("ports", &request.ports),
          std::pair("volumes", &request.volumes), std::pair("environment", &request.environment)}) {
        QD_TRY_ASSIGN(words, splitFormField(QLatin1String(field), text(field)));
        *list = *words;
    }
    const auto memory = parseLimit(
        text("memory"), 1024 * 1024,
        QObject::tr("Invalid memory limit \"%1\"; expected a number of MiB, such as 256"));
    QD_TRY(memory);
    const auto cpu = parseLimit(
        text("cpus"), 1000,
        QObject::tr("Invalid CPU limit \"%1\"; expected a number of cores, such as 0.5"));
    QD_TRY(cpu);
    request.memoryBytes = *memory;
    request.cpuMillicores = *cpu;
    return request;
}

} // namespace qd::models
