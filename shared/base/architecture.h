// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QString>
#include <QSysInfo>

namespace qd {

/// This node's CPU architecture as Go and container images name it, such as "amd64" or "arm64".
inline QString nodeArchitecture()
{
    const QString name = QSysInfo::buildCpuArchitecture();
    return name == u"x86_64"    ? QStringLiteral("amd64")
           : name == u"i386"    ? QStringLiteral("386")
           : name == u"power64" ? QStringLiteral("ppc64le")
                                : name;
}

} // namespace qd
