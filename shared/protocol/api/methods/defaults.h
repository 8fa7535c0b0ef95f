// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/method.h"

/// The behaviour that new clusters start with, and that an upgraded one adopts on request.
namespace qd::api {

struct DefaultStatus {
    QString name;
    QString release; ///< from which new clusters have it
    QString effect;
    QString state;        ///< "on", "off", or "unneeded" if a new cluster would lack it too
    QStringList affected; ///< while it is off: the first 100, as "KIND/NAMESPACE/NAME"
    int affectedCount = 0;
    QD_FIELDS(name, release, effect, state, affected, affectedCount)
};

inline constexpr Method<NoParameters, Items<DefaultStatus>> kDefaultsList{
    "defaults.list", Access::Viewer, "List the defaults of new clusters, and what they affect."};
inline constexpr Method<Name, void> kDefaultsAdopt{
    "defaults.adopt", Access::Admin, "Turn on a default of new clusters."};

} // namespace qd::api
