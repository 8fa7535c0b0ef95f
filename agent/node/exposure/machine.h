// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/node/exposure/reach.h"

namespace qd::exposure {

/// What the agent knows without asking the kernel.
struct Known {
    QList<Listener> services;
    QMap<QString, QString> ownPorts; ///< reasons, by "PORT/PROTOCOL"
    QMap<QString, QString> pods;     ///< names, by address
};

/// Rules that cannot be read count as none, with a warning. Blocks.
Result<api::OpenPorts> listOpenPorts(const Known &known);

} // namespace qd::exposure
