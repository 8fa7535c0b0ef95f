// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArrayList>

namespace qd::network {

/// An iptables chain, and the jump to it.
struct Chain {
    QByteArray table;
    QByteArray parent;
    QByteArray name;
    QByteArrayList rules; ///< as iptables-save prints them; none: the chain must not exist
    /// The jump must precede the parent's rules that contain this text. Otherwise it comes last,
    /// but before the rules with which a host's firewall refuses all remaining packets.
    QByteArray precedes = {};
};

/// The input for `iptables-restore --noflush` that turns `saved`, the output of iptables-save,
/// into the chain. Empty if nothing needs to change.
QByteArray chainChanges(const QByteArray &saved, const Chain &chain);
/// Likewise for one rule of the filter table, which is placed as a jump is. `rule` is as
/// iptables-save prints it after "-A".
QByteArray ruleChanges(const QByteArray &saved, const QByteArray &rule, bool isPresent);

/// Whether the filter table drops or rejects the input that no rule accepts.
bool refusesInput(const QByteArray &saved);

} // namespace qd::network
