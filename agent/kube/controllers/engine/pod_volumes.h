// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/controllers/engine/reconcile.h"

/// The storage objects that follow from pods: attachments, and the claims of ephemeral volumes.
namespace qd::kube::controllers {

/// plan.subject is a PersistentVolume.
void reconcileAttachments(const Input &input, Plan &plan);
/// Whether reconcileAttachments() still has to detach the volume, whose object must then stay.
bool hasAttachment(const State &state, const Object &volume);
/// plan.subject is a pod.
void reconcileEphemeralClaims(const Input &input, Plan &plan);
void addPodVolumeWork(const State &state, const Change &change, std::vector<Work> &work);

} // namespace qd::kube::controllers
