// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QStringList>

namespace qd::models {

/// Splits text at spaces, with systemd's quoting. An error names `field`.
Result<QStringList> splitFormField(const QString &field, const QString &text);

} // namespace qd::models
