// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <mutex>
#include <optional>

namespace qd::scripting {

inline constexpr std::chrono::milliseconds kCancelCheckInterval{100};

/// A value that the client's thread owes the script's. A call of a script looks synchronous because
/// `take` halts the script's own thread, which has nothing else to do; no other thread may call it.
template <class T>
class Handover {
public:
    /// Once.
    void give(T value)
    {
        const std::lock_guard lock(m_mutex);
        m_value = std::move(value);
        m_given.notify_all();
    }
    /// Returns nothing if `cancelled` is set before the value arrives.
    std::optional<T> take(const std::atomic<bool> &cancelled)
    {
        std::unique_lock lock(m_mutex);
        while (!m_value && !cancelled.load())
            m_given.wait_for(lock, kCancelCheckInterval);
        return std::move(m_value);
    }

private:
    std::mutex m_mutex;
    std::condition_variable m_given;
    std::optional<T> m_value;
};

} // namespace qd::scripting
