// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/journal_place.h"

#include "shared/os/replace_file.h"
#include "shared/os/text_file.h"

#include <QFile>

namespace qd::cli {
namespace {

const QString kFile = QStringLiteral("cursor-file");

Result<logs::LogPosition> placeNoted(const QString &path)
{
    if (!QFile::exists(path))
        return logs::LogPosition();
    const auto bytes = readTextFile(path, kMaxConfigFileBytes);
    if (!bytes)
        return fail(bytes.error());
    const QString text = QString::fromUtf8(*bytes).section(u'\n', 0, 0).trimmed();
    return text.isEmpty() ? logs::LogPosition() : logs::LogPosition::parse(text);
}

} // namespace

Result<logs::LogPosition> placeToBegin(const Values &values)
{
    const bool included = values.has(QStringLiteral("cursor"));
    const bool after = values.has(QStringLiteral("after-cursor"));
    if (int(included) + int(after) + int(values.has(kFile)) > 1)
        return fail(
            code::badInput,
            QStringLiteral("--cursor, --after-cursor and --cursor-file cannot be combined."));
    if (values.has(kFile))
        return placeNoted(values.text(kFile));
    if (!included && !after)
        return logs::LogPosition();
    auto out = logs::LogPosition::parse(
        values.text(included ? QStringLiteral("cursor") : QStringLiteral("after-cursor")));
    if (out && included) {
        out->others.included = true;
        for (logs::LogStart &start : out->nodes)
            start.included = true;
    }
    return out;
}

Result<void> notePlace(const Values &values, const logs::LogPosition &position)
{
    if (!values.has(kFile) || position.isEmpty())
        return {};
    return replaceFile(values.text(kFile), position.text().toUtf8() + '\n');
}

} // namespace qd::cli
