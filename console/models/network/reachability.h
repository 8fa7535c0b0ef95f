// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/methods/network.h"

#include <QVariantList>

namespace qd::models {

/// The probes of one network.test, arranged for display.
struct Reachability {
    static constexpr int kMaxFailures = 20;

    QStringList nodes; ///< the order of the rows and of the columns
    /// {from, cells: [{to, text, tone}]} each. A node's cell for itself has no text.
    QVariantList rows;
    QStringList failures; ///< the causes; at most kMaxFailures, and a line for the rest
    int pairs = 0;
    int reachable = 0;
};

QString roundTripText(qint64 microseconds);

/// `nodes` are the names of the nodes that should take part. A pair without a probe is a failure.
Reachability arrangeProbes(const QList<api::NetworkProbe> &probes, QStringList nodes);

} // namespace qd::models
