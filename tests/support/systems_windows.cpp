// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/support/systems.h"

#include <QRegularExpression>
#include <windows.h>

#include <sddl.h>

/// Reads the access list itself, because Qt's check fails under Wine.
bool qd::test::isPrivate(const QString &path)
{
    DWORD size = 64 << 10;
    QByteArray descriptor(size, 0);
    char *text = nullptr;
    if (GetFileSecurityW(
            path.toStdWString().c_str(), DACL_SECURITY_INFORMATION, descriptor.data(), size, &size))
        ConvertSecurityDescriptorToStringSecurityDescriptorA(
            descriptor.data(), SDDL_REVISION_1, DACL_SECURITY_INFORMATION, &text, nullptr);
    const QString list = QString::fromLatin1(text);
    LocalFree(text);
    static const QRegularExpression systemAndUser(
        R"(^D:\w*\(A;[\w;]*;SY\)\(A;[\w;]*;S-1-5-21[-\d]*\)$)");
    return list.contains(systemAndUser);
}
