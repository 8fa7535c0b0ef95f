// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QByteArray>
#include <optional>

/// Long lists go out in pages of 100 (peer-contracts.md 3.2).
namespace qd::fleet::v1 {

constexpr int kPageRows = 100;

/// Which page a query asks for, from 1. code::badInput with fleetd's sentence.
Result<int> pageIn(QByteArrayView query);

/// What `nextPageToken` says of a page: "ZAACAA==" for the second one.
QByteArray pageToken(int page);

struct Range {
    qsizetype first = 0;
    qsizetype end = 0;
    std::optional<int> next; ///< a full page is followed by another, if an empty one
};
Range rowsOf(int page, qsizetype total);

} // namespace qd::fleet::v1
