// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/lock/boot.h"

#include "shared/os/files.h"
#include "shared/os/proc.h"
#include "shared/os/replace_file.h"
#include "shared/os/text_file.h"

namespace qd::node {

bool isNewBoot(const NodePaths &paths)
{
    return readOrEmpty(paths.bootId()).trimmed() != kernelBootId();
}

Result<void> noteBoot(const NodePaths &paths)
{
    return replaceFile(paths.bootId(), kernelBootId() + '\n').map_error(uncapitalized);
}

} // namespace qd::node
