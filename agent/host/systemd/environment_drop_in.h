// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>
#include <QString>
#include <QStringList>

/// Environment variables for single units of the host's systemd. Its manager environment is left
/// alone, because the host's own services would inherit it.
namespace qd::systemd {

/// Whether `socket` leads to the host's systemd rather than to quarterdeck-unitd.
bool isHostSystemd(const QString &socket);

/// Writes a runtime drop-in with those NAME=value assignments that `unitText` does not make itself.
void writeEnvironmentDropIn(
    const QString &unit, const QByteArray &unitText, const QStringList &assignments);
void removeEnvironmentDropIn(const QString &unit);

} // namespace qd::systemd
