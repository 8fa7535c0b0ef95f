// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <cstdint>
#include <optional>
#include <sstream>
#include <string>

/// What the agent and quarterdeck-monitor exchange. A monitor outlives the agent that started it,
/// so a later agent must understand an earlier monitor.
namespace qd::monitor {

// Files in a container's bundle directory.
/// The current Status. The data directory has a copy, which survives a reboot.
inline constexpr const char *kStatusFile = "status";
/// A FIFO. The monitor writes a byte after each status change, and holds it open until it exits.
inline constexpr const char *kEventsFifo = "events";
/// A FIFO of lines: "stop SECONDS", "kill", "pause", "resume", "resize COLUMNS ROWS", "attach"
/// (reopen kOutputFifo and report the status) or "release-input".
inline constexpr const char *kControlFifo = "control";
/// A FIFO of OutputFrames. It exists only if the agent has attached.
inline constexpr const char *kOutputFifo = "output";
/// A FIFO for standard input, if the container has any. The monitor is a writer until
/// "release-input"; after that, the input ends when the agent closes it.
inline constexpr const char *kInputFifo = "input";
/// Exists if the container's mounts propagate to the node. The bundle is then a private mount.
inline constexpr const char *kSharesMountsMarker = "shares-mounts";

/// In the monitor's environment: the seconds from the stop signal to SIGKILL when its unit stops.
inline constexpr const char *kStopSecondsVariable = "QD_STOP_SECONDS";
inline constexpr int kDefaultStopSeconds = 10;

/// With the container's ID, the name of its cgroup below the unit's.
inline constexpr const char *kCgroupPrefix = "container-";

/// Precedes `size` bytes of output. Without an End frame, the output is incomplete.
struct OutputFrame {
    enum class Kind : uint32_t { End, StandardOutput, StandardError };

    Kind kind;
    uint32_t size;
};

// Files in a network sandbox's run directory.
/// Locked with flock() while the network is being set up.
inline constexpr const char *kNetworkLockFile = "lock";
/// Exists once the network is ready.
inline constexpr const char *kAddressFile = "address";

/// The descriptor of the SOCK_SEQPACKET connection between the agent and `monitor exec`. Messages
/// are kExecStarted, with the terminal if there is one, and then the exit code in decimal.
inline constexpr int kExecChannel = 3;
inline constexpr const char *kExecStarted = "started";

// Journal priorities.
inline constexpr int kStandardErrorPriority = 3;
inline constexpr int kMonitorPriority = 5;
inline constexpr int kStandardOutputPriority = 6;
/// The journal drops empty lines and trailing white space, so the monitor appends this zero-width
/// space to such lines. The agent removes it.
inline constexpr std::string_view kLineGuard = "\xe2\x80\x8b";

inline constexpr int kStatusVersion = 1;

struct Status {
    /// The values are stored. `Failed` means that the first start failed.
    enum class State { Created, Running, Paused, Restarting, Exited, Failed };

    State state = State::Created;
    int serial = 0; ///< increases with each change
    int pid = 0;
    int exitCode = 0;
    int restarts = 0;
    int64_t startedMs = 0;
    int64_t finishedMs = 0;
    std::string error;         ///< of the last start or command
    bool wasLost = false;      ///< set by the agent: the monitor ended without reporting the exit
    bool wasOomKilled = false; ///< stored only if set

    bool operator==(const Status &) const = default;
};

inline std::string formatStatus(const Status &status)
{
    std::ostringstream out;
    out << kStatusVersion << ' ' << int(status.state) << ' ' << status.serial << ' ' << status.pid
        << ' ' << status.exitCode << ' ' << status.restarts << ' ' << status.startedMs << ' '
        << status.finishedMs << ' ' << status.wasLost << (status.wasOomKilled ? " 1\n" : "\n")
        << status.error;
    return out.str();
}

inline std::optional<Status> parseStatus(const std::string &text)
{
    std::istringstream in(text);
    Status status;
    int version = 0;
    int state = 0;
    in >> version >> state >> status.serial >> status.pid >> status.exitCode >> status.restarts >>
        status.startedMs >> status.finishedMs >> status.wasLost;
    if (in.peek() == ' ')
        in >> status.wasOomKilled;
    if (!in || in.peek() != '\n' || version != kStatusVersion || state < 0 ||
        state > int(Status::State::Failed) || status.pid < 0)
        return std::nullopt;
    status.state = Status::State(state);
    status.error = text.substr(size_t(in.tellg()) + 1);
    return status;
}

/// The last line that the monitor logs for a run. Once the journal has it, it has all the output.
inline std::string exitMessage(const Status &status)
{
    return "Container exited with status " + std::to_string(status.exitCode) + " (run " +
           std::to_string(status.startedMs) + ")";
}

} // namespace qd::monitor
