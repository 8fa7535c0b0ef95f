// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/api/store_events.h"
#include "shared/protocol/model/etcd_error.h"

namespace qd::session {

/// The events whose lines have come whole with these bytes of store.watch. `begun` keeps what is
/// still without its end.
QList<StoreEvent> takeEventLines(QByteArray &begun, const QByteArray &bytes);

/// After it the key is not there any more.
bool isRemoval(const StoreEvent &event);

/// Whether a watch that has ended with this has missed events, for it was too slow, or its node has
/// taken over another one's state: what it was about is to be read anew.
inline bool hasMissedEvents(const Error &error)
{
    return error.code == code::eventIndexCleared || error.code == code::watcherCleared;
}

} // namespace qd::session
