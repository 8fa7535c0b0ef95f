// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/backup/engine/records.h"

/// Which backup a volume is restored from. Pure.
namespace qd::backup {

struct VolumeSource {
    Manifest manifest;
    SavedVolume volume;
};

/// The newest backup of each volume that `words` name, by its own name or by its claim's. A claim
/// that was created again has had several volumes. The last one is the most recent.
QList<VolumeSource>
lastBackupsOf(const Contents &contents, const QString &series, const QStringList &words);
/// "--backup ID (volume NAME, SIZE) or ..."
QString choicesText(const QList<VolumeSource> &sources);

/// `words` are in order of preference. Without an ID, it fails if they name several volumes, or
/// if the newest backup of the volume is inconsistent.
Result<VolumeSource> chooseVolumeSource(
    const Contents &contents, const QString &series, const QStringList &words, const QString &id);

} // namespace qd::backup
