// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/images/engine/registries.h"
#include "shared/async/task.h"

namespace qd::images {

struct ManifestHead {
    QString digest;         ///< of the manifest or manifest list
    bool isMetered = false; ///< the registry limits the number of manifest GETs
};

/// Resolves a name with a HEAD request, which skopeo cannot send and Docker Hub does not count. It
/// follows skopeo's mirrors, CAs and credential files, of which `authFile` is the first. After an
/// error, the caller leaves the question to skopeo.
Task<ManifestHead> probeManifest(Reference reference, QJsonObject authFile);
/// The text with which the registry refuses the manifest with status 429. Empty if it does not.
Task<QString> probeRateLimit(Reference reference, QJsonObject authFile);

} // namespace qd::images
