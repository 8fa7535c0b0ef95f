// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QByteArray>
#include <QString>

namespace qd::units {

/// A file that others may have written: a unit, a drop-in, what holds a process id. It never waits:
/// whoever may write in a folder may put a pipe there. Error: notFound, io; what is neither a file
/// nor a device like /dev/null, or is larger than 4 MiB, counts as unreadable.
Result<QByteArray> readFile(const QString &path);

} // namespace qd::units
