// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/applications/grouping.h"

namespace qd::models {

/// The group's URLs, then its other TCP ports: {name, url, service, port, scheme}. `service` and
/// `port` are for PortForwards::start(). `scheme` is empty for a port that is known not to serve
/// HTTP. Pure.
QVariantList linksOf(const ApplicationGroup &group);

} // namespace qd::models
