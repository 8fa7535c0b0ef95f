// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/overlay/engine/subnet.h"
#include "shared/base/result.h"

#include <QStringList>

namespace qd::network {

inline const QString kDefaultPrefix = QStringLiteral("/coreos.com/network");

/// flanneld's FLANNELD_* variables, as far as they apply to the agent.
struct FlannelOptions {
    QString prefix = kDefaultPrefix;
    QString subnetFile = QStringLiteral("/run/flannel/subnet.env");
    QString interface; ///< a name or an address; empty: the one that has the node's address
    Ipv4 publicIp = 0; ///< 0: the interface's address
    bool masquerade = true;
    qint64 renewMarginMs = 60 * 60'000;
    QStringList warnings; ///< about variables that have no effect; without their values
};

/// Parses an environment file. A later assignment overrides an earlier one.
Result<FlannelOptions> parseFlannelOptions(const QByteArray &text);

} // namespace qd::network
