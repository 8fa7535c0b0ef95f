// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/backup/engine/volume_source.h"

#include "agent/operations/backup/engine/policy.h"
#include "shared/base/string_utils.h"

namespace qd::backup {

QList<VolumeSource>
lastBackupsOf(const Contents &contents, const QString &series, const QStringList &words)
{
    QList<VolumeSource> sources;
    for (const Manifest &manifest : contents.backups) {
        for (const SavedVolume &volume : manifest.volumes) {
            if (manifest.series != series ||
                !(words.contains(volume.name) || words.contains(volume.claim)))
                continue;
            sources.removeIf(
                [&](const VolumeSource &each) { return each.volume.name == volume.name; });
            sources.append({manifest, volume});
        }
    }
    return sources;
}

QString choicesText(const QList<VolumeSource> &sources)
{
    QStringList choices;
    for (const VolumeSource &each : sources)
        choices.append(
            "--backup " + each.manifest.id + " (volume " + each.volume.name + ", " +
            formatSize(each.volume.data.sizeBytes) + u')');
    return choices.join(" or ");
}

Result<VolumeSource> chooseVolumeSource(
    const Contents &contents, const QString &series, const QStringList &words, const QString &id)
{
    if (!id.isEmpty() || !contents.unreadable.isEmpty()) {
        QD_TRY_ASSIGN(manifest, chooseBackup(contents, id));
        for (const QString &word : words) {
            if (const SavedVolume *const saved = manifest->findVolume(word))
                return VolumeSource{*manifest, *saved};
        }
        return fail(code::notFound, "The backup " + id + " lacks the volume " + words.last());
    }
    const QList<VolumeSource> sources = lastBackupsOf(contents, series, words);
    if (sources.isEmpty())
        return fail(code::notFound, "No backup of this cluster has the volume " + words.last());
    if (sources.size() > 1)
        return fail(
            code::conflict, "The claim " + words.last() +
                                " has had several volumes. Choose one; the oldest is first: " +
                                choicesText(sources));
    QD_TRY(requireConsistent(sources.first().manifest.id, sources.first().volume.data.flaw));
    return sources.first();
}

} // namespace qd::backup
