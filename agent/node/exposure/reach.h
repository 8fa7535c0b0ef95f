// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/node/firewall/ruleset.h"
#include "shared/protocol/api/methods/open_ports.h"

namespace qd::exposure {

/// A socket, or a rule that forwards a port.
struct Listener {
    enum class Path {
        Input,
        Forwarded,
        ToPod, ///< forwarded, and subject to firewall::denialChanges()
    };
    QString protocol; ///< "tcp" or "udp"
    int port = 0;
    QHostAddress address; ///< or Any, AnyIPv4 or AnyIPv6
    QString reason;
    Path path = Path::Input;
    std::optional<QList<firewall::Range>> allowed = {}; ///< its own address list
    firewall::Match interface = {};
};

struct Machine {
    QList<std::pair<QString, QHostAddress>> addresses; ///< with their interfaces
    firewall::Ruleset rules;
    QList<Listener> listeners; ///< the first one for an address and a port gets its traffic
};

/// Follows a new connection to each port and address through the rules. The rows lack their node.
/// Pure.
QList<api::OpenPort> openPorts(const Machine &machine);

} // namespace qd::exposure
