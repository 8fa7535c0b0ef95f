// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/diagnostics/disk_probe.h"

#include "shared/os/file_descriptor.h"
#include "shared/os/mounts.h"

#include <QElapsedTimer>
#include <QFile>
#include <fcntl.h>

namespace qd::diagnostics {

api::DiskProbe probeDisk(const QString &directory)
{
    api::DiskProbe disk;
    disk.path = directory;
    const auto usage = os::fileSystemUsage(directory);
    if (!usage) {
        disk.error = usage.error().message;
        return disk;
    }
    disk.availableBytes = usage->availableBytes;
    disk.totalBytes = usage->totalBytes;
    disk.freeInodes = usage->availableInodes.value_or(-1);

    QElapsedTimer timer;
    timer.start();
    QByteArray path = QFile::encodeName(directory + "/.doctor-XXXXXX");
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
