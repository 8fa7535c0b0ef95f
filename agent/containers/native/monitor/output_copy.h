// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/native/monitor/process.h"
#include "agent/containers/native/monitor/protocol.h"

namespace qd::monitor {

/// The monitor's end of kOutputFifo. It never blocks, and does nothing without a reader.
class OutputCopy {
public:
    explicit OutputCopy(const std::string &path)
        : m_fifo(open(path.c_str(), O_WRONLY | O_NONBLOCK | O_CLOEXEC))
    {
    }

    /// While this holds, call flush() whenever descriptor() is writable.
    bool isBehind() const { return !m_pending.empty(); }
    int descriptor() const { return m_fifo.get(); }

    void add(OutputFrame::Kind kind, std::string_view bytes)
    {
        if (!m_fifo.isValid())
            return;
        const OutputFrame frame{kind, uint32_t(bytes.size())};
        m_pending.append(reinterpret_cast<const char *>(&frame), sizeof frame).append(bytes);
        flush();
    }

    /// Enlarges the FIFO, so that the monitor rarely has to wait for the reader before it exits.
    void end()
    {
        constexpr int kFinalCapacity = 1 << 20;
        fcntl(m_fifo.get(), F_SETPIPE_SZ, kFinalCapacity);
        add(OutputFrame::Kind::End, {});
    }

    void flush()
    {
        const ssize_t size = write(m_fifo.get(), m_pending.data(), m_pending.size());
        if (size >= 0) {
            m_pending.erase(0, size_t(size));
        } else if (errno != EAGAIN && errno != EINTR) { // the reader has gone
            m_fifo.reset();
            m_pending.clear();
        }
    }

private:
    FileDescriptor m_fifo;
    std::string m_pending;
};

} // namespace qd::monitor
