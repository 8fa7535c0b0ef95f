// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/node/firewall/ruleset.h"

namespace qd::firewall {

inline constexpr char kDenialsChain[] = "QD-DENIED";

/// A published port is forwarded, so ufw's rules for input never see it. Returns chainChanges() for
/// a chain that repeats them, without ufw's default, for the connections that are forwarded to
/// `pods`. There is no chain if no rule denies anything, or if `pods` is empty. Pure.
QByteArray denialChanges(const QString &pods, const QByteArray &saved);

} // namespace qd::firewall
