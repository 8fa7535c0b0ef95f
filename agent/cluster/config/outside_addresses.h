// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/config/config.h"

/// The host names and IP addresses at which people reach a node. They belong to the machine, so
/// they outlast a change of its role or cluster.
namespace qd::node {

inline constexpr qsizetype kMaxOutsideAddresses = 8;

/// Returns them in canonical form, without duplicates.
Result<QStringList> checkOutsideAddresses(const QStringList &hosts);

/// Empty if none are stored.
Result<QStringList> loadOutsideAddresses(const NodePaths &paths);
Result<void> saveOutsideAddresses(const NodePaths &paths, const QStringList &hosts);
/// For init, join and restore: stores the setting, if it was given.
Result<void> saveGivenOutsideAddresses(const Config &config);

/// Whether people may reach the voter at `address` through another address of its machine.
bool listensOnAllAddresses(const Config &config, const QString &address);

} // namespace qd::node
