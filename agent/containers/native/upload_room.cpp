// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/native/upload_room.h"

#include "agent/containers/native/root_directory.h"
#include "shared/async/async.h"
#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"
#include "shared/formats/tree/tool.h"

#include <QFileInfo>

namespace qd::nativeruntime {
namespace {

/// Up to this size, such as a changed configuration file, may use the room of an empty trash.
constexpr qint64 kSmallUploadBytes = 1 << 20;

/// UploadRoom::path for a destination in a container. It blocks while that file system does.
Result<QString> findUploadDisk(const Layout &layout, int pid, QString destination, qint64 bytes)
{
    const QString rootPath = QStringLiteral("/proc/%1/root").arg(pid);
    QD_TRY_ASSIGN(root, RootDirectory::open(rootPath));
    auto directory = root->openDirectory(destination);
    while (!directory && destination.size() > 1) {
        destination = QFileInfo(destination).path();
        directory = root->openDirectory(destination);
    }
    QD_TRY(directory);
    const QString opened = "/proc/self/fd/" + QString::number(directory->get());
    const quint64 device = control::deviceOf(opened);
    if (device == control::deviceOf(rootPath)) // the overlay has a device of its own
        return layout.containers();
    for (const QString &path : {layout.stateDirectory + "/kube/volumes", layout.volume({})}) {
        if (device == control::deviceOf(path))
            return path;
    }
    const control::DiskSpace space = control::diskSpace(opened);
    if (space.totalBytes > 0 && bytes > space.freeBytes)
        return fail(
            code::noSpace, QStringLiteral("not enough space in the volume (%1 needed, %2 free)")
                               .arg(formatSize(bytes), formatSize(space.freeBytes)));
    return QString();
}

} // namespace

Task<UploadRoom> reserveUpload(QThreadPool *workers, Layout layout, int pid, QStringList *command)
{
    if (command->value(0) != QLatin1String(tree::kToolCommand) || command->value(1) != u"write")
        co_return UploadRoom();
    qint64 bytes = 0;
    if (const QLatin1String option(tree::kRoomOption); command->last().startsWith(option)) {
        const QString number = command->takeLast().mid(option.size());
        QD_CO_TRY(require(matchesWhole(number, "[0-9]{1,18}"), "Invalid size of the upload"));
        bytes = number.toLongLong();
    }
    QD_CO_TRY_ASSIGN(
        path, co_await inWorker(*workers, findUploadDisk, layout, pid, command->value(2), bytes));
    if (path->isEmpty())
        co_return UploadRoom();
    const auto use =
        bytes > kSmallUploadBytes ? control::RoomUse::Volume : control::RoomUse::Replaceable;
    QD_CO_TRY_ASSIGN(reservation, co_await control::reserveRoom(*path, bytes, use));
    co_return UploadRoom{*path, *reservation};
}

} // namespace qd::nativeruntime
