// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/compose/compose.h"
#include "shared/protocol/application/definition.h"

/// Records the files of a Compose project, and gives them to the converter again.
namespace qd::definition {

/// The size of a path whose content is in a volume. It makes the converter mount that volume.
inline constexpr qint64 kInVolume = qint64(1) << 40;

/// Hides the content of the project's uploads, except for small single files. A directory then
/// has one large file, named "...".
compose::Files withoutVolumeData(const compose::Files &files, const compose::Project &project);
/// What converting the project reads. Empty if that would not yield its objects again.
QList<SourceFile> recordFiles(
    const compose::Options &options, const compose::Files &files, const compose::Project &project);
compose::Files replayFiles(const QList<SourceFile> &files);
/// Gives the workloads the checksums of uploads that they have in `from`, as only the real files
/// can yield those.
void copyUploadChecksums(Objects &objects, const Objects &from);

} // namespace qd::definition
