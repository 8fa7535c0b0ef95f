// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/simulation/operations/files.h"

#include "agent/cluster/control/disk_space.h"
#include "shared/os/files.h"
#include "shared/os/text_file.h"
#include "tests/simulation/operations/event_loop.h"

#include <QDirIterator>

#include <unistd.h>

namespace qd::opsim {
namespace {

quint64 g_syncs = 0;

} // namespace

Files readTree(const QString &directory)
{
    Files files;
    QDirIterator each(
        directory, QDir::AllEntries | QDir::Hidden | QDir::NoDotAndDotDot,
        QDirIterator::Subdirectories);
    while (each.hasNext()) {
        const QString name = each.next().mid(directory.size() + 1);
        if (each.fileInfo().isDir())
            files.insert(name + u'/', {});
        else
            files.insert(name, readOrEmpty(each.filePath(), 1 << 30));
    }
    return files;
}

void writeTree(const QString &directory, const Files &files)
{
    QDir(directory).removeRecursively();
    QDir().mkpath(directory);
    for (const auto &[name, bytes] : files.asKeyValueRange()) {
        const QString path = directory + u'/' + name;
        if (!QDir().mkpath(path.section(u'/', 0, -2)) ||
            (!name.endsWith(u'/') && !appendToFile(path, bytes)))
            violated("cannot write " + path);
    }
}

void noteFileChange()
{
    ++g_syncs;
}

quint64 fileChanges()
{
    return g_syncs;
}

} // namespace qd::opsim

qd::control::DiskSpace qd::control::diskSpace(const QString &)
{
    DiskSpace space;
    space.freeBytes = space.totalBytes = qint64(1) << 40;
    return space;
}

int fsync(int file)
{
    using namespace qd::opsim;
    ++g_syncs;
    if (!g_syncMounted)
        return 0;
    const QString path = QFile::symLinkTarget("/proc/self/fd/" + QString::number(file));
    return path.contains(u"/.mounted/") && !g_syncMounted(path) ? -1 : 0;
}

int syncfs(int) noexcept
{
    qd::opsim::noteFileChange();
    return 0;
}
