// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/simulation/operations/files.h"

#include "shared/os/files.h"
#include "shared/os/text_file.h"
#include "tests/simulation/operations/disk.h"
#include "tests/simulation/operations/event_loop.h"

#include <QDirIterator>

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
    const DurableWrites durable;
    if (const auto written = copyTree(directory, files); !written)
        violated(written.error().text());
}

Result<void> copyTree(const QString &directory, const Files &files)
{
    QDir(directory).removeRecursively();
    QDir().mkpath(directory);
    for (const auto &[name, bytes] : files.asKeyValueRange()) {
        const QString path = directory + u'/' + name;
        if (!QDir().mkpath(path.section(u'/', 0, -2)))
            violated("cannot create the directory of " + path);
        if (!name.endsWith(u'/'))
            QD_TRY(appendToFile(path, bytes));
    }
    return {};
}

Files firstHalfOf(const Files &files)
{
    qsizetype left = 0;
    for (const QByteArray &bytes : files)
        left += bytes.size();
    left /= 2;
    Files half;
    for (auto each = files.cbegin(); each != files.cend() && left > 0; ++each) {
        half.insert(each.key(), each->left(left));
        left -= each->size();
    }
    return half;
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
