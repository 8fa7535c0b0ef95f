// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/context.h"
#include "agent/operations/saved_objects/engine/manifests.h"

namespace qd::saved_objects {

struct Outcome {
    QStringList restored; ///< as describe() gives them; also those of an earlier attempt
    QStringList keptUids; ///< of the saved objects whose names other objects have
    QStringList notes;    ///< what was skipped or changed, for the user
};

/// Creates those of the objects that are restorable and missing, phase by phase, and then gives
/// them their owners again. It overwrites nothing. After an error it completes that phase and
/// stops; call it again with the same arguments to resume. The error is code::conflict while an
/// object of the same name is still being deleted.
///
/// The caller provides the volumes: a claim binds to its spec.volumeName once that volume exists
/// and has no claimRef.uid. `ns` is the namespace to restore into; empty: each object's own.
Task<Outcome> recreate(kube::Context context, Objects objects, QString ns = {});

} // namespace qd::saved_objects
