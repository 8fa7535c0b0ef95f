// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/routes/options.h"

namespace qd::routes {

/// Adds the options that mean the same as one of Traefik's middlewares. The keys of `settings` are
/// in lower case, such as "basicauth.users". Fails for a setting that has no such option.
Result<void> addMiddleware(Declaration &declaration, QMap<QString, QString> settings);

} // namespace qd::routes
