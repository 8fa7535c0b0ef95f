// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QStringList>

namespace qd::api {

/// The field of a script's request that gives consent. The client removes it before sending.
inline constexpr QLatin1String kConsentField("yes");

/// Whether the method can do what no command can undo. console/client/api/consent.cpp finds out
/// whether a given request does.
inline bool mayNeedConsent(const QString &method)
{
    static const QStringList methods{"backup.delete", "journal.vacuum",   "mesh.enable",
                                     "node.drain",    "node.remove",      "store.migrate",
                                     "trash.empty",   "volume.acceptLoss"};
    return methods.contains(method);
}

} // namespace qd::api
