// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "cluster_state.h"
#include "shared/protocol/health/incidents.h"

#include <QCoreApplication>

namespace qd::models {

/// An incident, or an operation in progress.
struct Finding {
    Tone::Value tone = Tone::Warn;
    QString title;
    QString detail;
    QString kind; ///< with `key` and `node`, the arguments of ClusterSession::showObject()
    QString key;
    QString node;
    int done = 0; ///< of an operation's `total` steps
    int total = 0;
    QString remedy = {};
    QString rule = {};
    QString machine = {}; ///< the node that has the problem
    Incident incident = {};
};

/// What the Overview lists. Pure.
class Attention {
    Q_DECLARE_TR_FUNCTIONS(Attention)
public:
    /// The agent's problems, or if they cannot be read, what the same rules find in
    /// the console's collections. Ranked.
    static health::Problems problems(const ClusterState &state);
    /// The rows of the list, in the window's language.
    static QList<Finding> findings(const ClusterState &state, const health::Incidents &incidents);
    /// For QML.
    static QVariantList rows(const QList<Finding> &findings);
    /// Drains, rollouts and updates that are running.
    static QList<Finding> operations(const ClusterState &state);

private:
    static Finding describe(const ClusterState &state, const FleetTask &task);
};

} // namespace qd::models
