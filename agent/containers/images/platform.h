// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/images/engine/records.h"
#include "shared/base/architecture.h"

namespace qd::images {

/// Fails if the image `name` is for an architecture that this node neither has nor emulates.
/// `handlers` is the directory of binfmt_misc.
Result<void> checkArchitecture(
    const QString &name, const QString &architecture,
    const QString &handlers = QStringLiteral("/proc/sys/fs/binfmt_misc"));
/// The same for an imported image, which need not be unpacked. `layout` is its OCI layout.
Result<void> checkLayoutArchitecture(const QString &layout, const ImportedImage &image);

} // namespace qd::images
