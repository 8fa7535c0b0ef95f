// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/diagnostics/disk_probe.h"

#include "shared/os/file_descriptor.h"

#include <QElapsedTimer>
#include <QFile>
#include <fcntl.h>
#include <sys/statvfs.h>

namespace qd::diagnostics {

api::DiskProbe probeDisk(const QString &directory)
{
    api::DiskProbe disk;
    disk.path = directory;
    QByteArray path = QFile::encodeName(directory);
    struct statvfs usage = {};
    if (statvfs(path.constData(), &usage) != 0) {
        disk.error = qt_error_string(errno);
        return disk;
    }
    disk.availableBytes = qint64(usage.f_bavail) * qint64(usage.f_frsize);
    disk.totalBytes = qint64(usage.f_blocks) * qint64(usage.f_frsize);
    disk.freeInodes = usage.f_files == 0 ? -1 : qint64(usage.f_favail);

    QElapsedTimer timer;
    timer.start();
    path += "/.doctor-XXXXXX";
    const FileDescriptor file(mkostemp(path.data(), O_CLOEXEC));
    const QByteArray block(4096, 'x');
    errno = ENOSPC; // a short write sets none
    if (!file.isValid() || unlink(path.constData()) != 0 ||
        write(file.get(), block.constData(), size_t(block.size())) != block.size() ||
        fdatasync(file.get()) != 0)
        disk.error = qt_error_string(errno);
    disk.syncMs = timer.elapsed();
    return disk;
}

} // namespace qd::diagnostics
