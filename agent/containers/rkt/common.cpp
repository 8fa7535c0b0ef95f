// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/rkt/common.h"

#include "shared/base/nesting_limits.h"
#include "shared/os/remove_tree.h"

#include <QDir>
#include <QTemporaryDir>

namespace qd::appc {

void printLine(const QString &line)
{
    fprintf(stdout, "%s\n", qUtf8Printable(line));
    fflush(stdout);
}

void printNote(const QString &line)
{
    fprintf(stderr, "%s\n", qUtf8Printable(line));
    fflush(stderr);
}

void printWarnings(const QStringList &warnings)
{
    for (const QString &warning : warnings)
        printNote("warning: " + warning);
}

void notifyAgent()
{
    // This fails if no agent has created the directory.
    ignore(writeFile(kAgentRunDirectory + "/rkt/changed", {}));
}

Result<Scratch> makeScratch(const QString &parent)
{
    QTemporaryDir directory(QDir(parent).absoluteFilePath(".rkt-XXXXXX"));
    if (!directory.isValid())
        return fail(
            code::io, "cannot create a directory in " + parent + ": " + directory.errorString());
    directory.setAutoRemove(false);
    return Scratch(new QString(directory.path()), [](const QString *path) {
        ignore(removeTree(*path));
        delete path;
    });
}

Result<FileDescriptor> lockDirectory(const QString &path, int operation)
{
    FileDescriptor directory = openFile(path, O_RDONLY | O_DIRECTORY);
    if (directory.isValid() && flock(directory.get(), operation) == 0)
        return directory;
    if (errno == EWOULDBLOCK)
        return fail(code::conflict, path + " is in use");
    return systemError(u"cannot lock", path);
}

QStringList directoryEntries(const QString &path)
{
    return QDir(path).entryList(QDir::AllEntries | QDir::Hidden | QDir::NoDotAndDotDot, QDir::Name);
}

Result<QCborMap> readRecordFile(const QString &path, int maxVersion)
{
    constexpr qsizetype maxRecordBytes = 32 << 20;
    QD_TRY_ASSIGN(text, readFileBytes(path, maxRecordBytes));
    QD_TRY(checkJsonNesting(*text));
    const QJsonObject record = QJsonDocument::fromJson(*text).object();
    if (const int version = record[u"version"].toInt(); version < 1 || version > maxVersion)
        return fail(code::corrupt, path + " is damaged, or from a later release");
    return QCborMap::fromJsonObject(record);
}

QByteArray recordJson(const QCborMap &record)
{
    return QJsonDocument(record.toJsonObject()).toJson();
}

} // namespace qd::appc
