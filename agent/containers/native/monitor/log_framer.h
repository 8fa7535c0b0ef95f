// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/native/monitor/protocol.h"

#include <string>
#include <string_view>

namespace qd::monitor {

/// Converts one output stream of a container to lines with a priority prefix, as the journal reads
/// them with SyslogLevelPrefix=yes. Text without a line end is terminated by NUL, which the journal
/// records as _LINE_BREAK=nul. NUL bytes in the input are dropped. Pure.
class LogFramer {
public:
    /// Below the journal's own limit, so that it never splits a line.
    static constexpr size_t kMaxLineBytes = 16 * 1024;

    explicit LogFramer(int priority)
        : m_prefix("<" + std::to_string(priority) + ">")
    {
    }

    std::string add(std::string_view bytes)
    {
        std::string out;
        for (const char byte : bytes) {
            if (byte == '\n') {
                out += takeLine('\n');
            } else if (byte != '\0') {
                if (m_line.size() == kMaxLineBytes)
                    out += takeLine('\0');
                m_line += byte;
            }
        }
        return out;
    }

    /// The unterminated rest, at the end of the stream.
    std::string flush() { return m_line.empty() ? std::string() : takeLine('\0'); }

private:
    std::string takeLine(char terminator)
    {
        if (m_line.empty() || static_cast<unsigned char>(m_line.back()) <= ' ' ||
            m_line.ends_with(kLineGuard))
            m_line += kLineGuard;
        std::string out = m_prefix + m_line + terminator;
        m_line.clear();
        return out;
    }

    std::string m_prefix;
    std::string m_line;
};

} // namespace qd::monitor
