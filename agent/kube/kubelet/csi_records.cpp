// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/csi_records.h"

#include "agent/kube/core/settings.h"
#include "agent/kube/kubelet/engine/csi_plan.h"
#include "agent/kube/kubelet/nfs_volumes.h"
#include "shared/formats/kube/labels.h"
#include "shared/os/files.h"
#include "shared/os/replace_file.h"
#include "shared/os/text_file.h"

#include <QFileInfo>
#include <sys/mount.h>

namespace qd::kube::kubelet::csi {
namespace {

constexpr int kMountRecordsVersion = 1;

QString recordsFileOf(const PodPaths &paths)
{
    return paths.state + "/csi.json";
}

} // namespace

Result<MountRecords> loadRecords(const PodPaths &paths)
{
    const QString path = recordsFileOf(paths);
    MountRecords records;
    if (!QFileInfo::exists(path))
        return records;
    const auto stored = readFileBytes(path, kMaxObjectBytes).and_then(parseJsonObject);
    if (!stored)
        return fail(stored.error().during("Cannot read " + path));
    if (integerAt(*stored, "version") != kMountRecordsVersion)
        return fail(code::unsupported, path + " has an unknown format");
    for (const QJsonObject &each : objectsAt(*stored, "volumes")) {
        if (!isDnsSubdomain(stringAt(each, "name")) ||
            !kinds::isCsiDriverName(stringAt(each, "driver")))
            return fail(code::corrupt, path + " has an invalid name");
        records.insert(
            stringAt(each, "name"), {{stringAt(each, "driver"), stringAt(each, "handle")},
                                     boolAt(each, "attached"),
                                     boolAt(each, "staged"),
                                     boolAt(each, "published")});
    }
    return records;
}

Result<void> saveRecords(const PodPaths &paths, const MountRecords &records)
{
    QJsonArray list;
    for (auto each = records.begin(); each != records.end(); ++each)
        list.append(QJsonObject{
            {"name", each.key()},
            {"driver", each->id.driver},
            {"handle", each->id.handle},
            {"attached", each->isAttached},
            {"staged", each->mayBeStaged},
            {"published", each->mayBePublished}});
    return replaceFile(
        recordsFileOf(paths), toCompactJson({{"version", kMountRecordsVersion}, {"volumes", list}}),
        0600);
}

Result<void> prepareMountPoint(const QString &path, const QJsonObject &description)
{
    const QString parent = QFileInfo(path).path();
    QD_TRY(makeDirectory(parent, 0750));
    return overwriteFile(parent + "/vol_data.json", toCompactJson(description));
}

Result<void> removeMountPoint(const QString &path)
{
    const auto removeEmpty = [](const QString &each) {
        return rmdir(QFile::encodeName(each).constData()) == 0 || errno == ENOENT;
    };
    if (!removeEmpty(path) && errno == EBUSY)
        return fail(code::conflict, "the driver has left " + path + " mounted");
    QString parent = QFileInfo(path).path();
    QD_TRY(removeFile(parent + "/vol_data.json"));
    // The parents of a staging path are shared with volumes that are being set up.
    do {
        if (!removeEmpty(parent))
            break;
        parent = QFileInfo(parent).path();
    } while (parent.startsWith(kKubeletDirectory + "/pods/"));
    return {};
}

Result<void> detachMounts(const PodPaths &paths, const QString &podUid)
{
    QD_TRY_ASSIGN(records, loadRecords(paths));
    Result<void> outcome;
    for (const auto &[directory, record] : records->asKeyValueRange()) {
        for (const QString &path : {targetPathOf(podUid, directory), stagingPathOf(record.id)}) {
            const QByteArray native = QFile::encodeName(path);
            while (umount2(native.constData(), MNT_DETACH | UMOUNT_NOFOLLOW) == 0) {
            }
            if (const int error = errno; error != EINVAL && error != ENOENT)
                outcome = fail(code::io, "cannot unmount " + path + ": " + qt_error_string(error));
        }
    }
    return outcome;
}

QString linkOf(const PodPaths &paths, const QString &volume)
{
    return paths.run + "/volumes/" + volume;
}

Result<void> linkVolume(const PodPaths &paths, const QString &volume, const QString &target)
{
    if (!openFile(target, O_PATH | O_DIRECTORY).isValid())
        return systemError(u"Cannot open the published volume", target);
    const QString path = linkOf(paths, volume);
    QD_TRY(markRemoteVolume(paths, volume));
    QD_TRY(removeFile(path));
    if (symlink(QFile::encodeName(target).constData(), QFile::encodeName(path).constData()) != 0)
        return systemError(u"Cannot create", path);
    return {};
}

} // namespace qd::kube::kubelet::csi
