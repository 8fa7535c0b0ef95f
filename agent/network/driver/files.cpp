// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/driver/files.h"

#include "shared/base/text_file.h"

#include <QDir>
#include <QFileInfo>
#include <QSaveFile>

namespace qd::network {

QByteArray readOrEmpty(const QString &path)
{
    return readFileBytes(path, kMaxOverlayFileBytes).value_or(QByteArray());
}

Result<bool> updateFile(const QString &path, const QByteArray &content)
{
    if (content.isEmpty())
        return QFile::remove(path);
    if (readOrEmpty(path) == content)
        return false;
    QDir().mkpath(QFileInfo(path).path());
    QSaveFile file(path);
    if (!file.open(QIODevice::WriteOnly) || file.write(content) != content.size() || !file.commit())
        return fail(code::io, "Cannot write " + path + ": " + file.errorString());
    return true;
}

} // namespace qd::network
