// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <link.h>
#include <sys/mman.h>
#include <unistd.h>

namespace qd::os {

/// Unmaps the read-only pages of the program and its libraries. They stay in the page cache, where
/// the kernel can reclaim them first, and those that are still in use are mapped again on access.
inline void releaseProgramPages()
{
    const auto release = [](dl_phdr_info *object, size_t, void *) {
        const auto page = uintptr_t(sysconf(_SC_PAGESIZE));
        for (int i = 0; i < object->dlpi_phnum; ++i) {
            // What the loader has relocated is in a writable segment, even if it is protected now.
            const auto &segment = object->dlpi_phdr[i];
            if (segment.p_type != PT_LOAD || (segment.p_flags & PF_W) != 0)
                continue;
            const uintptr_t begin = (object->dlpi_addr + segment.p_vaddr) / page * page;
            const uintptr_t end = object->dlpi_addr + segment.p_vaddr + segment.p_memsz;
            // NOLINTNEXTLINE(performance-no-int-to-ptr): the loader reports addresses as integers
            madvise(reinterpret_cast<void *>(begin), end - begin, MADV_DONTNEED);
        }
        return 0;
    };
    dl_iterate_phdr(release, nullptr);
}

} // namespace qd::os
