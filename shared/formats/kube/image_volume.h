// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/string_utils.h"

namespace qd::kube::composepod {

/// The directory for an image's VOLUME, in the pod's own claim. The dot keeps it apart from the
/// pod's emptyDir volumes.
inline QString imageVolumeName(const QString &container, const QString &target)
{
    return container + u'.' + sha256Hex(target.toUtf8()).left(16);
}

} // namespace qd::kube::composepod
