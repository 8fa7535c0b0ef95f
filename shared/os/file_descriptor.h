// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <unistd.h>
#include <utility>

namespace qd {

/// Owns a file descriptor and closes it on destruction. Move-only.
class FileDescriptor {
public:
    FileDescriptor() = default;
    /// Takes ownership. A negative value, as from a failed open(), gives an invalid object.
    explicit FileDescriptor(int fd) noexcept
        : m_fd(fd < 0 ? -1 : fd)
    {
    }
    FileDescriptor(FileDescriptor &&other) noexcept
        : m_fd(other.release())
    {
    }
    FileDescriptor &operator=(FileDescriptor &&other) noexcept
    {
        FileDescriptor previous(std::exchange(m_fd, other.release()));
        return *this;
    }
    ~FileDescriptor()
    {
        // Linux releases the descriptor even if close() fails, so it must not be retried.
        if (isValid())
            ::close(m_fd);
    }

    bool isValid() const noexcept { return m_fd >= 0; }
    /// -1 if invalid.
    int get() const noexcept { return m_fd; }
    /// Passes ownership to the caller.
    [[nodiscard]] int release() noexcept { return std::exchange(m_fd, -1); }
    /// Closes the descriptor now.
    void reset() noexcept { *this = FileDescriptor(); }

private:
    int m_fd = -1;
};

} // namespace qd
