// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/wire.h"

#include <QHostAddress>

/// Decides which of a machine's addresses has replaced the node's.
namespace qd::reconnect {

struct MachineAddress {
    QString interface;
    QHostAddress ip;
    int prefixLength = 0;
};

/// Where the node's address was when the agent last started.
struct Attachment {
    int version = 1;
    QString interface;
    /// What would pass for a replacement, but was there already and so has another purpose.
    QStringList others;
    QD_FIELDS(version, interface, others)
    bool operator==(const Attachment &) const = default;
};

Attachment attachmentOf(const QHostAddress &own, const QList<MachineAddress> &present);

/// The new addresses on the same interface or in the same network as `own`, the best first. Any
/// other may belong to a public interface, while the cluster's own is only late.
QStringList replacementsOf(
    const QHostAddress &own, const Attachment &attachment, const QList<MachineAddress> &present);

} // namespace qd::reconnect
