// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/units/engine/resource_attributes.h"

/// What control groups call devices.
namespace qd::units {

/// "8:0" of the whole disk that is "/dev/sda1", or that has the file "/var"; empty: there is none.
QByteArray diskNumbers(const QString &path);

/// What "/dev/null", "char-pts" or "block-*" stands for. `list` is the text of /proc/devices.
QList<DeviceMatch> deviceMatches(const QString &device, const QByteArray &list);

} // namespace qd::units
