// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/core/keys.h"
#include "agent/store/client/operations.h"
#include "shared/protocol/api/stored_record.h"

namespace qd::autonomy {

inline const QString kSettingKey = operations::kSharedRoot + QStringLiteral("/autonomy");
inline constexpr api::RecordFormat kFormat{"autonomy", 1, 4096};

struct Setting {
    bool enabled = false;
    QD_FIELDS(enabled)
};

/// The cluster setting in this node's copy of the store.
inline Result<bool> readSetting(const store::StoreClient &store)
{
    const auto stored = store.getLocal({kSettingKey});
    if (!stored)
        return isOkOrKeyNotFound(stored) ? Result<bool>(false) : fail(stored.error());
    const auto setting = kFormat.decode<Setting>(stored->node.value);
    if (!setting)
        return fail(
            code::corrupt,
            "The autonomy setting has an unknown format; run qdctl autonomy enable or disable");
    return setting->enabled;
}

} // namespace qd::autonomy
