// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/config/config.h"
#include "shared/net/http/access.h"

#include <QStringList>

namespace qd::node {

http::AccessPolicy accessPolicy(const Config &config);

/// One warning for each setting that lets unauthenticated callers control the cluster. `address` is
/// the node's own; `servesFleet` is false for a proxy. Pure.
QStringList accessWarnings(const Config &config, const QString &address, bool servesFleet);

} // namespace qd::node
