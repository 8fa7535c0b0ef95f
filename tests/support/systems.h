// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/os/system.h"

#include <QFileInfo>
#include <QTest>

/// Skips the rest of a case on Windows, which lacks `what`.
#define QD_NEEDS_UNIX(what)                                                                        \
    if (qd::os::kHasWindowsFiles)                                                                  \
    QSKIP("Windows lacks " what)

namespace qd::test {

/// Whether other users have no access to the file.
#ifdef Q_OS_WIN
bool isPrivate(const QString &path);
#else
inline bool isPrivate(const QString &path)
{
    const auto shared = QFile::ReadOther | QFile::WriteOther | QFile::ExeOther | QFile::ReadGroup |
                        QFile::WriteGroup | QFile::ExeGroup;
    return QFileInfo::exists(path) && !(QFile::permissions(path) & shared);
}
#endif

} // namespace qd::test
