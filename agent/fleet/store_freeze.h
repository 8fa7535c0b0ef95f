// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/store/client/store_client.h"

namespace qd::fleet {

/// Whether a renewal failed because the store is out of space, or frozen by a migration
/// (store::kFreezeKey). Keys do not expire in either state.
inline bool isStorePaused(store::StoreClient &store, const Result<store::Event> &renewal)
{
    return !renewal && (renewal.error().code == code::noSpace ||
                        store.getLocal({QStringLiteral("/_qd/migration")}).has_value());
}

} // namespace qd::fleet
