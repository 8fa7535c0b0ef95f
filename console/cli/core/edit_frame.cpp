// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/edit_frame.h"

#include <QStringList>

namespace qd::cli {
namespace {

const QString kBegin = QStringLiteral(
    "### Anything between here and the comment below will become the new contents of the file");
const QString kEnd = QStringLiteral("### Lines below this comment will be discarded");

} // namespace

QString framed(const UnitText &dropIn, const QList<UnitText> &files)
{
    QString out = QStringLiteral("### Editing %1\n%2\n\n%3\n\n%4\n")
                      .arg(dropIn.path, kBegin, dropIn.text, kEnd);
    for (const UnitText &file : files) {
        if (file.path == dropIn.path)
            continue;
        out += QStringLiteral("\n### %1\n").arg(file.path);
        const QStringList lines = file.text.trimmed().split(u'\n');
        for (const QString &line : lines)
            out += (line.isEmpty() ? QStringLiteral("#") : QStringLiteral("# ") + line) + u'\n';
    }
    return out;
}

QString unframed(const QString &text)
{
    qsizetype from = text.indexOf(kBegin);
    from = from < 0 ? 0 : from + kBegin.size();
    const qsizetype to = text.indexOf(kEnd, from);
    const QString written = text.mid(from, to < 0 ? -1 : to - from).trimmed();
    return written.isEmpty() ? written : written + u'\n';
}

} // namespace qd::cli
