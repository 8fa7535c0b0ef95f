// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/simulation/operations/disk.h"

#include "agent/cluster/control/disk_space.h"
#include "shared/base/string_utils.h"
#include "shared/os/files.h"
#include "tests/simulation/operations/world.h"

#include <QDirIterator>

#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace qd::opsim {
namespace {

constexpr qint64 kWritebackMs = 30'000;

struct DirtyFile {
    FileDescriptor file; ///< follows it through renames
    off_t durableBytes = 0;
    qint64 sinceMs = 0;
};

struct Rename {
    QString from;
    QString to;
    qint64 timeMs = 0;
};

struct Disk {
    std::map<ino_t, DirtyFile> dirty;
    QList<Rename> journal;
    std::optional<qint64> quotaBytes; ///< what the node's files may take in all
};

std::array<Disk, kNodes> g_disks;
int g_durableScopes = 0;

/// Null for a path in a mounted image, or outside the nodes.
const Machine *machineAt(const QString &path)
{
    for (const Machine &machine : world().machines) {
        if (isPathWithin(path, machine.directory) && !path.contains(u"/.mounted/"))
            return &machine;
    }
    return nullptr;
}

QString pathOfDescriptor(int file)
{
    return QFile::symLinkTarget("/proc/self/fd/" + QString::number(file));
}

qint64 inBlocks(qint64 bytes)
{
    return (bytes + kBlockBytes - 1) / kBlockBytes * kBlockBytes;
}

Disk &afterWriteback(int node)
{
    Disk &disk = g_disks.at(node);
    const qint64 oldestMs = nowMs() - kWritebackMs;
    std::erase_if(disk.dirty, [=](const auto &each) { return each.second.sinceMs < oldestMs; });
    disk.journal.removeIf([=](const Rename &each) { return each.timeMs < oldestMs; });
    return disk;
}

/// False if the disk has no room for the write.
bool noteWrite(int file, qint64 size)
{
    struct stat info {};
    if (currentProcess().node < 0 || fstat(file, &info) != 0 || !S_ISREG(info.st_mode))
        return true;
    if (g_durableScopes > 0) {
        g_disks.at(currentProcess().node).dirty.erase(info.st_ino);
        return true;
    }
    const QString path = pathOfDescriptor(file);
    const Machine *const machine = machineAt(path);
    if (!machine || isPathWithin(path, machine->directory + "/run"))
        return true;
    if (inBlocks(info.st_size + size) - inBlocks(info.st_size) > freeSpaceAt(path))
        return false;
    afterWriteback(machine->index)
        .dirty.try_emplace(
            info.st_ino, DirtyFile{FileDescriptor(dup(file)), info.st_size, nowMs()});
    return true;
}

void noteRename(const QString &from, const QString &to)
{
    if (currentProcess().node < 0 || g_durableScopes > 0)
        return;
    if (const Machine *const machine = machineAt(to))
        g_disks.at(machine->index).journal.append({from, to, nowMs()});
}

bool noteSync(int file, bool isWholeDisk)
{
    noteFileChange();
    const QString path = pathOfDescriptor(file);
    if (path.contains(u"/.mounted/"))
        return isWholeDisk || !g_syncMounted || g_syncMounted(path);
    const Machine *const machine = machineAt(path);
    if (struct stat info{}; machine && fstat(file, &info) == 0) {
        Disk &disk = g_disks.at(machine->index);
        disk.journal.clear();
        std::erase_if(
            disk.dirty, [&](const auto &each) { return isWholeDisk || each.first == info.st_ino; });
    }
    return true;
}

} // namespace

DurableWrites::DurableWrites()
{
    ++g_durableScopes;
}

DurableWrites::~DurableWrites()
{
    --g_durableScopes;
}

bool hasUnsyncedFiles(int node)
{
    const Disk &disk = afterWriteback(node);
    return !disk.journal.isEmpty() || std::ranges::any_of(disk.dirty, [](const auto &each) {
        struct stat info {};
        return fstat(each.second.file.get(), &info) == 0 && info.st_nlink > 0;
    });
}

void loseUnsyncedFiles(int node)
{
    if (!hasUnsyncedFiles(node))
        return;
    const DurableWrites durable;
    Disk &disk = g_disks.at(node);
    for (const auto &[inode, each] : std::exchange(disk.dirty, {})) {
        trace("lost the data of " + pathOfDescriptor(each.file.get()));
        if (ftruncate(each.file.get(), each.durableBytes) != 0)
            violated("cannot truncate a file");
    }
    QList<Rename> journal = std::exchange(disk.journal, {});
    const int committed = journal.isEmpty() || oneIn(2) ? 0 : between(0, int(journal.size()) - 1);
    while (journal.size() > committed) {
        const Rename last = journal.takeLast();
        if (!QFileInfo::exists(last.from) && renamePath(last.to, last.from))
            trace("lost the rename to " + last.to);
    }
    noteFileChange();
}

qint64 bytesBelow(const QString &path)
{
    qint64 bytes = kBlockBytes;
    QDirIterator each(
        path, QDir::AllEntries | QDir::Hidden | QDir::NoDotAndDotDot, QDirIterator::Subdirectories);
    while (each.hasNext()) {
        const QFileInfo entry = each.nextFileInfo();
        bytes += entry.isDir() ? kBlockBytes : inBlocks(entry.size());
    }
    return bytes;
}

void setFreeSpace(int node, qint64 bytes)
{
    const Machine &machine = world().machines.at(node);
    trace(QStringLiteral("%1 has %2 free bytes").arg(machine.name).arg(bytes));
    g_disks.at(node).quotaBytes =
        bytes < kDiskBytes ? std::optional(bytesBelow(machine.directory) + bytes) : std::nullopt;
}

qint64 freeSpaceAt(const QString &path)
{
    const Machine *const machine = machineAt(path);
    if (!machine)
        return kDiskBytes;
    // A full disk may cost the trash its entries, which most workflows would take for a loss. So
    // the fault spares a node that has a trash; setFreeSpace() does not.
    if (machine->isDiskFull &&
        !QFileInfo::exists(machine->directory + "/state/kube/volumes/.trash"))
        return 0;
    const std::optional<qint64> quota = g_disks.at(machine->index).quotaBytes;
    return quota ? std::max<qint64>(*quota - bytesBelow(machine->directory), 0) : kDiskBytes;
}

} // namespace qd::opsim

qd::control::DiskSpace qd::control::diskSpace(const QString &path)
{
    DiskSpace space;
    space.freeBytes = opsim::freeSpaceAt(path);
    space.totalBytes = opsim::kDiskBytes;
    return space;
}

ssize_t write(int file, const void *bytes, size_t size)
{
    if (qd::opsim::noteWrite(file, qint64(size)))
        return syscall(SYS_write, file, bytes, size);
    errno = ENOSPC;
    return -1;
}

int rename(const char *from, const char *to) noexcept
{
    if (renameat(AT_FDCWD, from, AT_FDCWD, to) != 0)
        return -1;
    qd::opsim::noteRename(QFile::decodeName(from), QFile::decodeName(to));
    return 0;
}

int fsync(int file)
{
    return qd::opsim::noteSync(file, false) ? 0 : -1;
}

int syncfs(int file) noexcept
{
    return qd::opsim::noteSync(file, true) ? 0 : -1;
}
