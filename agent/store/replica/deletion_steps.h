// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/store/client/store_client.h"

namespace qd::store {

/// Whether a write deletes a key, or belongs to the deletion of a Kubernetes object, which is
/// marked, released and filed in the trash before its key goes. A nearly full store accepts these,
/// because deleting is how its user makes room. Pure.
///
/// It is judged from the request's key and value, so that the format of requests is unchanged.
bool isDeletionStep(const WriteRequest &request);

} // namespace qd::store
