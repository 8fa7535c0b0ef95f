// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/disk/boot_record.h"

#include "shared/os/text_file.h"

#include <QFile>

namespace qd::update {

QByteArray BootRecord::toText() const
{
    return QStringLiteral(
               "DISK=%1\nPARTITION=%2\nBOARD=%3\nVERSION=%4\nETC=%5\nSHARE=%6\nKEYS=%7\n")
        .arg(
            disk, QString::number(partition), board, version, configDirectory, defaultsDirectory,
            keyDirectories.join(u':'))
        .toUtf8();
}

QString bootRecordPath(const QString &runDirectory)
{
    return runDirectory + QStringLiteral("/boot.env");
}

Result<BootRecord> loadBootRecord(const QString &runDirectory)
{
    const QString path = bootRecordPath(runDirectory);
    BootRecord record;
    if (!QFile::exists(path))
        return record;
    QD_TRY_ASSIGN(text, readTextFile(path, kMaxBootRecordBytes));
    QMap<QString, QString> values;
    for (const QString &line : QString::fromUtf8(*text).split(u'\n'))
        values.insert(line.section(u'=', 0, 0), line.section(u'=', 1));
    record.disk = values.value("DISK");
    record.partition = values.value("PARTITION").toInt();
    record.board = values.value("BOARD");
    record.version = values.value("VERSION");
    record.configDirectory = values.value("ETC", record.configDirectory);
    record.defaultsDirectory = values.value("SHARE", record.defaultsDirectory);
    if (values.contains("KEYS"))
        record.keyDirectories = values.value("KEYS").split(u':', Qt::SkipEmptyParts);
    if (record.hasSlots() && (record.partition < 1 || record.board.isEmpty()))
        return fail(code::corrupt, QStringLiteral("%1 lacks PARTITION or BOARD").arg(path));
    return record;
}

} // namespace qd::update
