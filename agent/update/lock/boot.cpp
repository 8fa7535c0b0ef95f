// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/lock/boot.h"

#include "shared/os/replace_file.h"
#include "shared/os/text_file.h"

#include <QFile>

namespace qd::node {

namespace {

QByteArray contentsOf(const QString &path)
{
    QFile file(path);
    return file.open(QIODevice::ReadOnly) ? file.readAll().trimmed() : QByteArray();
}

/// The kernel makes another one at each start.
QByteArray thisBoot()
{
    return contentsOf(QStringLiteral("/proc/sys/kernel/random/boot_id"));
}

} // namespace

bool isNewBoot(const NodePaths &paths)
{
    return contentsOf(paths.bootId()) != thisBoot();
}

Result<void> noteBoot(const NodePaths &paths)
{
    return replaceFile(paths.bootId(), thisBoot() + '\n').map_error(uncapitalized);
}

} // namespace qd::node
