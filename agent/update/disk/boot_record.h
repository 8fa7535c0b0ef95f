// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QStringList>

namespace qd::update {

/// What the boot loader (the initrd or the node host) passes to the agent, as KEY=VALUE lines in
/// RUN/boot.env. Unknown keys are ignored. Without the file, the node has no slots.
struct BootRecord {
    QString disk;      ///< DISK
    int partition = 0; ///< PARTITION: the running slot
    QString board;     ///< BOARD
    QString version;   ///< VERSION; empty: that of the programs
    /// ETC: the directory of update.conf
    QString configDirectory = QStringLiteral("/etc/coreos");
    /// SHARE: the directory of the release's default update.conf
    QString defaultsDirectory = QStringLiteral("/usr/share/coreos");
    /// KEYS, separated by colons: the directories of the keys that may sign releases
    QStringList keyDirectories = {
        QStringLiteral("/usr/share/quarterdeck/update-keys"),
        QStringLiteral("/etc/quarterdeck/update-keys")};

    bool hasSlots() const { return !disk.isEmpty(); }
    QByteArray toText() const;
};

inline constexpr qint64 kMaxBootRecordBytes = 65'536;

QString bootRecordPath(const QString &runDirectory);
/// The defaults if the file does not exist.
Result<BootRecord> loadBootRecord(const QString &runDirectory);

} // namespace qd::update
