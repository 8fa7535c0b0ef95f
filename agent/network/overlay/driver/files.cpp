// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/overlay/driver/files.h"

#include "shared/os/files.h"
#include "shared/os/replace_file.h"

#include <QDir>
#include <QFile>
#include <QFileInfo>

namespace qd::network {

Result<bool> updateFile(const QString &path, const QByteArray &content)
{
    if (content.isEmpty())
        return QFile::remove(path);
    if (readOrEmpty(path) == content)
        return false;
    QDir().mkpath(QFileInfo(path).path());
    return replaceFile(path, content).map([] { return true; });
}

} // namespace qd::network
