// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/node/workers/engine/views.h"

namespace qd::workers {

/// What the voter knows of a worker from its certificate and its record.
struct Worker {
    QString machineId;
    QString address;
    QStringList nodeNames; ///< that its Kubernetes Node may have
    /// Of its writes in flight, which count against its limits before the views show them.
    QStringList pendingKeys = {};
};

/// Whether the worker, which must be attached to `views`, may make this write. Pure.
///
/// Errors: code::denied; or etcd's 100, 101 or 105 if the permission depends on the key's value
/// and the write's condition does not name the version that `views` has.
Result<void>
checkWrite(const Views &views, const Worker &worker, const store::WriteRequest &request);

} // namespace qd::workers
