// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/session/client.h"
#include "shared/async/task.h"
#include "shared/protocol/model/node.h"

namespace qd::session {

enum class Departure {
    WithConsent, ///< a drain or removal, for which lossesOf() names the sites that do not return
    Whole,
};

/// Warnings that name the sites that go down with the node, or that say why they are unknown. It
/// never fails.
Task<QStringList> siteWarnings(Client &client, Node node, Departure departure = Departure::Whole);

} // namespace qd::session
