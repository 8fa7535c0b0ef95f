// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/update/settings/conf_file.h"
#include "agent/update/settings/settings.h"

/// The meaning of the keys. Pure.
namespace qd::update {

/// Each key comes from the first layer that gives it a non-empty value. An invalid value leaves the
/// default in place and sets engineError or rebootError.
Settings resolveSettings(const QList<ConfValues> &layers, bool hasSlots);

/// The text of update.conf after the change. `units` and `defaults` are the layers above and below
/// it. Errors: code::badInput; code::conflict if a unit's environment would override the change.
Result<QByteArray> applyConfiguration(
    const api::UpdateConfiguration &change, const QByteArray &conf, const QList<ConfValues> &units,
    const QList<ConfValues> &defaults);

} // namespace qd::update
