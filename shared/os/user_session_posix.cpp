// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/os/user_session.h"

#include "shared/os/libc/libc.h"

namespace qd::os {

QProcessEnvironment shellEnvironment(const QString &)
{
    return QProcessEnvironment::systemEnvironment();
}

QString defaultBrowser()
{
    return QSysInfo::kernelType() == u"darwin" ? "open" : "xdg-open";
}

void reportFatalError(const QString &text)
{
    libc::writeStream(stderr, QByteArray(text.toUtf8() + '\n'));
}

} // namespace qd::os
