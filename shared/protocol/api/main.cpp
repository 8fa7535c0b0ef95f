// SPDX-License-Identifier: GPL-3.0-or-later
// qd-generate [--check] SOURCE_DIR: updates the generated parts of the protocol reference and the
// script typings. With --check it only reports those that are out of date.
#include "shared/protocol/api/reference.h"

#include "shared/os/replace_file.h"

#include <QFile>
#include <cstdio>

namespace {

qd::Result<void> update(const QString &path, const QString &generated, bool checkOnly)
{
    QFile in(path);
    if (!in.open(QIODevice::ReadOnly))
        return qd::fail(qd::code::io, in.errorString());
    const QString current = QString::fromUtf8(in.readAll());
    QD_TRY_ASSIGN(wanted, qd::api::replaceGenerated(current, generated));
    if (*wanted == current)
        return {};
    if (checkOnly)
        return qd::fail(qd::code::conflict, "Out of date. Run ./qd generate.");
    return qd::replaceFile(path, wanted->toUtf8());
}

} // namespace

int main(int argc, char **argv)
{
    const bool checkOnly = argc == 3 && qstrcmp(argv[1], "--check") == 0;
    if (argc != 2 && !checkOnly) {
        std::fputs("usage: qd-generate [--check] SOURCE_DIR\n", stderr);
        return 2;
    }
    const QString root = QFile::decodeName(argv[argc - 1]);
    const qd::api::Catalog catalog = qd::api::catalog();
    const std::pair<QString, QString> documents[] = {
        {root + "/docs/protocol.md", qd::api::protocolTables(catalog)},
        {root + "/resources/scripts/quarterdeck.d.ts", qd::api::typeScriptDeclarations(catalog)}};
    int status = 0;
    for (const auto &[path, generated] : documents) {
        if (const auto updated = update(path, generated, checkOnly); !updated) {
            std::fprintf(stderr, "%s: %s\n", qPrintable(path), qPrintable(updated.error().text()));
            status = 1;
        }
    }
    return status;
}
