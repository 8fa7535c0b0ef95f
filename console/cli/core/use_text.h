// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/core/output.h"

#include <QString>

namespace qd::cli {

/// "12.4M", as systemctl writes an amount of bytes; "-" for what is not known (negative).
QString bytesText(double bytes);
/// "3min 12.5s", "84ms": time of processors.
QString cpuText(qint64 ms);
/// "12.5"; "-" for what is not known.
QString percentText(double percent);
/// Of a unit's active state.
Tone activeTone(const QString &active);

} // namespace qd::cli
