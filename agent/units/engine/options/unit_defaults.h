// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/units/engine/resources.h"
#include "agent/units/engine/settings.h"
#include "shared/formats/unitfile/specifier.h"

#include <QByteArrayList>

/// What holds for units that say nothing themselves (systemd-system.conf(5)). Pure.
namespace qd::units {

struct UnitDefaults {
    quint64 timeoutStartUs = 90 * unitfile::kSecond; ///< of sockets, mounts and swaps any step
    quint64 timeoutStopUs = 90 * unitfile::kSecond;
    std::optional<quint64> timeoutAbortUs;            ///< else as for a stop
    quint64 timeoutDeviceUs = 90 * unitfile::kSecond; ///< who needs a device waits so long for it
    quint64 restartUs = 100'000;
    quint64 startLimitIntervalUs = 10 * unitfile::kSecond;
    int startLimitBurst = 5;
    quint64 timerAccuracyUs = 60 * unitfile::kSecond;
    QString standardOutput = QStringLiteral("journal");
    QString standardError = QStringLiteral("inherit");
    std::optional<int> oomScoreAdjust;
    QMap<QString, Limit> limits; ///< "NOFILE" -> ...
    UsualResources resources;
    QStringList environment; ///< of every process
};

/// Of the texts of system.conf and its drop-ins, in the order in which they count. A value that is
/// none leaves the one before.
UnitDefaults readDefaults(
    const QByteArrayList &texts, const MachineSizes &sizes, const unitfile::SpecifierContext &node);

} // namespace qd::units
