// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/overlay/engine/subnet.h"

namespace qd::network {

/// What container runtimes need to know about the node's part of the overlay.
struct LocalNetwork {
    Subnet network;
    Subnet subnet;
    int mtu = 0;
    bool masquerade = true;    ///< done by the overlay; otherwise each runtime masquerades
    QString sealedUplink = {}; ///< an interface that must not carry pod addresses in plain text
    std::optional<Subnet> mesh = {};

    /// The lower half of the subnet, or all of a subnet that is too small to split.
    Subnet dockerRange() const;
    /// The upper half, for the native runtime.
    std::optional<Subnet> nativeRange() const;
};

/// flannel's subnet.env.
QByteArray subnetEnvironment(const LocalNetwork &local);
/// Empty if the native runtime has no range.
QByteArray nativeEnvironment(const LocalNetwork &local);
/// flannel_docker_opts.env. Keeps the lines of `existing` that set other variables.
QByteArray dockerEnvironment(const std::optional<LocalNetwork> &local, const QByteArray &existing);

} // namespace qd::network
