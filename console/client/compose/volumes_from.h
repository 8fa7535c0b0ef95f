// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/compose/workload.h"

/// `volumes_from`. The converter repeats the mounts that the files show. Only a node knows the
/// VOLUMEs of an image, so for those the borrower gets the lender's own claim.
namespace qd::compose {

/// A service whose volumes another one mounts.
struct Lender {
    QString key;
    bool isReadOnly = false;
};

/// With the lenders' own lenders. The first prevails where two have a volume at the same path.
QList<Lender> lendersOf(Workload &workload);

/// Adds the lenders' own claims, and keeps lenders and borrowers on one node.
void shareOwnClaims(Workload &workload, const QList<Lender> &lenders);

} // namespace qd::compose
