// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/core/keys.h"
#include "shared/protocol/api/stored_record.h"

namespace qd::outside {

/// Of api::OutsideAddresses. Only the node itself writes it, and only if it has any.
inline constexpr api::RecordFormat kRecordFormat{"outside addresses", 1, 4096};

inline QString recordKey(const QString &machineId)
{
    return QString(operations::kNodeRoot) + u'/' + machineId + "/outside";
}

} // namespace qd::outside
