// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/core/context.h"

namespace qd::volumes {

/// Pulls and unpacks the container images of the pods that would fail over to this node. It runs
/// only on voters, because a worker may read neither other nodes' pods nor their pull secrets.
class StandbyImages {
public:
    explicit StandbyImages(const operations::Context &context);

private:
    struct Use;

    void decide(operations::Step &step);
    Task<> prepare(QString image, Use use);

    operations::Context m_context;
    bool m_isPeer = false;
    QHash<QString, qint64> m_dueMs; ///< by image; it may be pruned, so it is checked again
    operations::Controller m_controller;
};

} // namespace qd::volumes
