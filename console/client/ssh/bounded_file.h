// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QFile>

namespace qd::ssh {

/// The content of a file of at most `maxBytes`. Errors: code::notFound, code::io, code::limit.
inline Result<QByteArray> readBoundedFile(const QString &path, qint64 maxBytes)
{
    QFile file(path);
    if (!file.open(QIODevice::ReadOnly))
        return fail(
            file.exists() ? code::io : code::notFound,
            QStringLiteral("Cannot read %1: %2").arg(path, file.errorString()));
    QByteArray content = file.read(maxBytes + 1);
    if (content.size() > maxBytes)
        return fail(
            code::limit,
            QStringLiteral("Cannot read %1: larger than %2 KiB").arg(path).arg(maxBytes / 1024));
    return content;
}

} // namespace qd::ssh
