// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/async/file_worker.h"

namespace qd::backup {

/// The state of some trees, from their metadata.
struct Survey {
    /// If `idleNs` exceeds kTimestampSlackNs, any later change gives another fingerprint.
    QByteArray fingerprint;
    qint64 idleNs = std::numeric_limits<qint64>::max(); ///< since the last change; 0: unknown
    qint64 allocatedBytes = 0;
};

Result<Survey> surveyTrees(const QStringList &roots, const CancelFlag &cancelled);

} // namespace qd::backup
