// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/architecture.h"

/// A board names a kind of system and its architecture. A name without an architecture is amd64's.
namespace qd::update {

/// The board of the same kind of system for an architecture: for arm64, quarterdeck-amd64 becomes
/// quarterdeck-arm64, and quarterdeck-local becomes quarterdeck-local-arm64.
QString boardFor(const QString &board, const QString &architecture = nodeArchitecture());

} // namespace qd::update
