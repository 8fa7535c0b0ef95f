// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <array>
#include <functional>
#include <vector>

namespace qd::backup {

/// Keeps a copy of one file up to date: by a reflink, or else by writing the blocks that have
/// changed. It finds those by their digests, so that it never reads the copy.
class FileMirror {
public:
    /// Called on several threads with the bytes about to be written, or 0. An error ends the work.
    using Admit = std::function<Result<void>(qint64 bytes)>;

    /// False if the file system cannot; then use copyChanges().
    bool reflink(int source, int copy) const;
    /// `isUrgent`: uses several CPUs, and does not wait for the disk. Zeros become holes.
    Result<void> copyChanges(int source, int copy, qint64 size, bool isUrgent, const Admit &admit);

private:
    Result<void> copyChunk(int source, int copy, qint64 start, qint64 end, const Admit &admit);

    std::vector<std::array<uchar, 16>> m_digests; ///< of the copy's blocks; zeros for zeros
};

} // namespace qd::backup
