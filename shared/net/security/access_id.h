// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QString>

namespace qd::security {

/// The ID under which `qdctl access` lists the key with this keyId().
inline QString accessId(const QString &keyId)
{
    return keyId.left(16);
}

/// Enough of an access ID for a person to tell certificates of the same name apart.
inline QString shortAccessId(const QString &id)
{
    return id.left(8);
}

} // namespace qd::security
