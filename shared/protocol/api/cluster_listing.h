// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/method.h"

namespace qd::api {

/// Rows gathered from every node.
template <class Row>
struct ClusterListing {
    QList<Row> items;
    QStringList warnings; ///< one for each node whose rows are missing, with the cause
    QD_FIELDS(items, warnings)
};

} // namespace qd::api
