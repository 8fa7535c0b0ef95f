// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/overlay/engine/subnet.h"
#include "shared/base/result.h"

#include <QStringList>

namespace qd::install {

inline constexpr qsizetype kMaxInvitationChars = 4096;

/// A join token with the addresses of the voters and the cluster's address ranges:
/// TOKEN@ADDRESS[,ADDRESS...][,CIDR...].
struct Invitation {
    QString token;
    QStringList peers; ///< empty for a plain token
    QList<network::Subnet> ranges = {};

    static Result<Invitation> parse(const QString &text);
    QString text() const;
    /// The command for a new node, quoted for a shell.
    QString joinCommand(bool asWorker) const;

    bool operator==(const Invitation &) const = default;
};

} // namespace qd::install
