// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/os/user_session.h"

#include "shared/os/home_directory.h"
#include "shared/os/libc/libc.h"

#include <windows.h>

namespace qd::os {

QProcessEnvironment shellEnvironment(const QString &directory)
{
    auto variables = QProcessEnvironment::systemEnvironment();
    variables.insert("PWD", variables.value("PWD", directory));
    variables.insert("HOME", variables.value("HOME", homeDirectory()));
    return variables;
}

QString defaultBrowser()
{
    return "rundll32 url.dll,FileProtocolHandler";
}

void reportFatalError(const QString &text)
{
    if (GetFileType(GetStdHandle(STD_ERROR_HANDLE)) == FILE_TYPE_UNKNOWN)
        MessageBoxW(nullptr, text.toStdWString().c_str(), L"Quarterdeck", MB_ICONERROR);
    else
        libc::writeStream(stderr, QByteArray(text.toUtf8() + '\n'));
}

} // namespace qd::os
