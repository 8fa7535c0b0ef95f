// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/os/files.h"

#include <isa-l/igzip_lib.h>
#include <memory>
#include <span>

namespace qd::images {

/// Decompresses a file of one or more gzip members with ISA-L, which is much faster than zlib.
class GzipReader {
public:
    explicit GzipReader(const QString &path)
        : m_file(openFile(path))
    {
        isal_inflate_init(m_state.get());
    }

    /// A TarWalk::Source.
    Result<qsizetype> read(std::span<char> buffer)
    {
        inflate_state &state = *m_state;
        state.next_out = reinterpret_cast<uint8_t *>(buffer.data());
        state.avail_out = uint32_t(buffer.size());
        while (state.avail_out > 0) {
            if (state.avail_in == 0) {
                const ssize_t count = ::read(m_file.get(), m_input.data(), m_input.size());
                if (count < 0)
                    return errnoFailure("cannot read the layer");
                state.next_in = m_input.data();
                state.avail_in = uint32_t(count);
            }
            const bool isAtEnd = state.avail_in == 0;
            if (state.block_state == ISAL_BLOCK_FINISH) {
                if (isAtEnd)
                    break;
                isal_inflate_reset(&state);
            }
            state.crc_flag = ISAL_GZIP;
            if (isal_inflate(&state) != ISAL_DECOMP_OK ||
                (isAtEnd && state.avail_out > 0 && state.block_state != ISAL_BLOCK_FINISH))
                return fail(code::corrupt, "the gzip stream is damaged");
        }
        return qsizetype(buffer.size() - state.avail_out);
    }

private:
    FileDescriptor m_file;
    std::vector<uint8_t> m_input = std::vector<uint8_t>(128 << 10);
    std::unique_ptr<inflate_state> m_state = std::make_unique<inflate_state>();
};

} // namespace qd::images
