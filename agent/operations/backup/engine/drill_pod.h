// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QJsonObject>
#include <QStringList>

namespace qd::backup {

struct ConfinedPod {
    QJsonObject spec;
    QStringList removed; ///< what the application may miss, for the user
};

/// A pod's spec without anything that reaches its node or other storage, and without its rules of
/// placement, its priority and its requests. Pure.
ConfinedPod confinePod(QJsonObject spec);

} // namespace qd::backup
