// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/app_orders/deploy.h"

namespace qd::definition {

/// For display. Compose keeps all of a service's variables in a Secret; this moves the plain ones
/// to its field `variables`. docs/reference/deploying.md says which those are. Pure.
QJsonObject withPlainVariables(QJsonObject object, const deploy::Application &application);

} // namespace qd::definition
