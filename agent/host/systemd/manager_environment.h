// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/host/systemd/client.h"

#include <QStringList>

namespace qd::systemd {

/// Adds NAME=value assignments to the environment of all units, until the machine reboots. An
/// ETCDCTL_API that the administrator has set is kept. `done` gets the reply to the last call.
void setManagerEnvironment(
    Client &client, const QStringList &assignments, const Client::ReplyHandler &done);

} // namespace qd::systemd
