// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QString>

namespace qd::update::server {

/// Describes an `errorcode` of update_engine: "the download failed (error code 9)".
QString describeEngineError(qint64 errorCode);

} // namespace qd::update::server
