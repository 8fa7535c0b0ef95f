// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/backup/engine/saved_files.h"

#include "shared/base/invalid.h"

namespace qd::backup {

Result<QString> cleanVolumePath(const QString &path)
{
    QD_TRY(require(path.size() <= kMaxPathLength, "The path is longer than 4,096 characters"));
    QStringList parts = path.split(u'/', Qt::SkipEmptyParts);
    parts.removeAll(".");
    QD_TRY(require(
        !parts.contains("..") && !path.contains(QChar(0)),
        R"(Invalid path; expected one within the volume, without "..")"));
    return parts.join(u'/');
}

std::optional<api::BackupFile> parseSavedFile(const QCborMap &line, const QString &root)
{
    const auto field = [&line](const char *name) { return line.value(QLatin1String(name)); };
    const QString path = field("path").toString();
    if (path != root && !path.startsWith(root + u'/'))
        return std::nullopt;
    return api::BackupFile{
        .path = path.mid(root.size() + 1),
        .type = field("type").toString(),
        .sizeBytes = field("size").toInteger(),
        .mode = int(field("mode").toInteger() & 0777),
        .uid = field("uid").toInteger(),
        .gid = field("gid").toInteger(),
        .modified = QDateTime::fromString(field("mtime").toString(), Qt::ISODate)};
}

} // namespace qd::backup
