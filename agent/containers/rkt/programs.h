// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QStringList>
#include <optional>

namespace qd::appc {

/// Runs rkt, actool or docker2aci if the program's name or its first argument is one of these.
/// Returns the exit status.
std::optional<int> runIfNamed(const QStringList &arguments);

} // namespace qd::appc
