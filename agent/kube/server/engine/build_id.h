// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QString>

namespace qd::kube::server {

/// The linker's hash of this program, in hexadecimal; empty if it has none.
QString programBuildId();

} // namespace qd::kube::server
