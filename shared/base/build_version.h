// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QCoreApplication>
#include <QFile>
#include <QString>

/// The full version, such as 0.1.0+git20261226.101500. It comes from a file of the agent's package,
/// so that a new commit recompiles nothing. Without that file, it is the release number.
namespace qd {

/// Of the programs on disk now.
inline QString installedVersion()
{
    constexpr qint64 kMaxVersionBytes = 100;
    static const QString path =
        QCoreApplication::applicationDirPath() + QStringLiteral("/../lib/quarterdeck/version");
    QFile file(path);
    const QByteArray text =
        file.open(QIODevice::ReadOnly) ? file.readLine(kMaxVersionBytes).trimmed() : QByteArray();
    return text.isEmpty() ? QStringLiteral(QD_VERSION) : QString::fromUtf8(text);
}

/// Of this process. Call it first at startup, before an upgrade can replace the file.
inline QString runningVersion()
{
    static const QString version = installedVersion();
    return version;
}

} // namespace qd
