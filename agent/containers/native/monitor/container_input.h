// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/native/monitor/process.h"

#include <poll.h>
#include <sys/ioctl.h>

namespace qd::monitor {

/// The monitor's side of kInputFifo, which may be missing. Without a terminal, the container reads
/// the FIFO itself; with one, the monitor copies it to the terminal.
class ContainerInput {
public:
    explicit ContainerInput(const std::string &path)
        : m_writer(open(path.c_str(), O_RDWR | O_CLOEXEC))
        , m_reader(open(path.c_str(), O_RDONLY | O_CLOEXEC))
    {
    }

    int reader() const { return m_reader.get(); }
    void release() { m_writer.reset(); }

    void setTerminal(const FileDescriptor &terminal)
    {
        m_terminal = FileDescriptor(fcntl(terminal.get(), F_DUPFD_CLOEXEC, 0));
        setNonBlocking(m_reader);
    }

    void resize(unsigned short columns, unsigned short rows) const
    {
        const winsize size{rows, columns, 0, 0};
        ioctl(m_terminal.get(), TIOCSWINSZ, &size);
    }

    pollfd watched() const
    {
        if (!m_pending.empty())
            return {m_terminal.get(), POLLOUT, 0};
        return {m_terminal.isValid() ? m_reader.get() : -1, POLLIN, 0};
    }

    /// `events` is the result of polling watched().
    void advance(short events)
    {
        constexpr size_t kChunkBytes = 4096;
        constexpr char kEndOfTransmission = 4;
        if (!m_pending.empty()) {
            const ssize_t size = write(m_terminal.get(), m_pending.data(), m_pending.size());
            if (size >= 0 || errno != EAGAIN || events != POLLOUT)
                m_pending.erase(0, size >= 0 ? size_t(size) : std::string::npos);
        } else if (events & POLLIN) {
            m_pending = readAvailable(m_reader.get(), kChunkBytes);
        } else {
            m_pending = kEndOfTransmission;
            m_reader.reset();
        }
    }

private:
    FileDescriptor m_writer; ///< opened first, so that opening the reader does not block
    FileDescriptor m_reader;
    FileDescriptor m_terminal;
    std::string m_pending;
};

} // namespace qd::monitor
