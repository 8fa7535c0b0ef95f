// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/files/remote_files.h"
#include "console/client/logs/log_styles.h"
#include "console/models/pods/manifest_schema.h"
#include "tests/fuzz/target.h"

namespace qd::fuzz {
namespace {

/// Reads the input as a log message, a directory listing and a manifest.
Finding readConsoleText(const QByteArray &input)
{
    const QString text = QString::fromUtf8(input);
    if (!text.contains(u'\x1b') && logs::styledText(text, false) != text)
        return {"a plain message was changed", {}};
    const auto entries = files::parseListing(input).value_or(QList<files::Entry>());
    for (const files::Entry &entry : entries) {
        if (entry.name.isEmpty() || entry.name.contains(u'/') || entry.name == u"..")
            return {"a name leads out of its directory", {}};
    }
    const int position = int(text.size() * 3 / 4);
    const auto cursor = models::manifestCursorAt(text, position);
    if (cursor.from < 0 || cursor.from > position || cursor.to < position ||
        cursor.to > text.size())
        return {"the word is not at the cursor", {}};
    QByteArray way;
    for (const qsizetype count :
         {logs::styledRuns(text, true).size(), entries.size(), cursor.path.size()})
        way += QByteArray::number(qMin(count, qsizetype(9)));
    return {{}, way};
}

QByteArrayList consoleTextSeeds()
{
    return {
        "\x1b[1;38;5;9mred\x1b[48:2::1:2:3m\x1b[m", R"([a] {"level":"info","msg":"a\"b","c":[{}]})",
        "drwxr-xr-x 0 1 ././\nlrwxrwxrwx 3 1 ./a/\n./a/\n",
        "a: b\n---\nkind: Pod\nspec:\n  containers:\n  - name: a\n    image: b\n"};
}

} // namespace

Target consoleTextTarget()
{
    return {"console-text", consoleTextSeeds, readConsoleText};
}

} // namespace qd::fuzz
