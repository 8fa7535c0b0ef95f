// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/host/cloudconfig/plan.h"
#include "shared/protocol/api/methods/cloud_config.h"

namespace qd::cloudconfig {

inline constexpr qsizetype kMaxPreviewItems = 500;              ///< findings, and likewise steps
inline constexpr qsizetype kMaxPreviewContentBytes = 256 << 10; ///< of all files together

/// Validates user data and lists what applying it would do. Pure.
api::CloudConfigPreview preview(const QByteArray &userData, const NodeFacts &facts);

/// The first finding that is an error; null if there is none.
const api::CloudConfigFinding *firstError(const api::CloudConfigPreview &preview);

/// Every key of the schema.
QList<api::CloudConfigKey> documentKeys();

} // namespace qd::cloudconfig
