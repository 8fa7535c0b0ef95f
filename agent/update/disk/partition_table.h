// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/update/disk/boot_rule.h"
#include "shared/base/result.h"

#include <QString>
#include <functional>

/// GPT, through libfdisk. `disk` is a block device or an image file. All calls block.
namespace qd::update {

inline const QString kUsrType = QStringLiteral("5DFBF5F4-2848-4BAC-AA5E-0D9A20B745A6");

struct Partition {
    int number = 0; ///< from 1
    qint64 offsetBytes = 0;
    qint64 sizeBytes = 0;
    QString label;
    QString type; ///< a GUID in upper case
    QString uuid; ///< likewise; empty for a random one when creating
    quint64 attributes = 0;

    BootFlags flags() const { return BootFlags::fromAttributes(attributes); }
};

struct PartitionTable {
    qint64 diskBytes = 0;
    qint64 sectorBytes = 512;
    QList<Partition> partitions;

    /// Those of kUsrType.
    QList<Partition> systemPartitions() const;
};

/// Uses the backup table if the primary one is damaged.
Result<PartitionTable> readPartitionTable(const QString &disk);

/// Replaces the table of a disk or of an existing file.
Result<void> createPartitionTable(const QString &disk, const QList<Partition> &partitions);

/// Changes the flags of the system partitions, given in table order, under a lock on the disk.
/// Writes and syncs both tables, which also repairs a damaged one. An interrupted write leaves
/// either the old flags or the new ones.
using FlagEdit = std::function<Result<QList<BootFlags>>(const QList<Partition> &system)>;
Result<void> editBootFlags(const QString &disk, const FlagEdit &edit);
/// The same for an edit that concerns one partition, whose position in `all` is `index`.
using SlotFlagEdit = std::function<Result<void>(QList<BootFlags> &all, qsizetype index)>;
Result<void> editBootFlags(const QString &disk, int number, const SlotFlagEdit &edit);

QList<BootFlags> flagsOf(const QList<Partition> &partitions);

} // namespace qd::update
