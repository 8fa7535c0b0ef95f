// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <cstdint>

/// What the agent and a probe runner exchange on the runner's standard input and output. Each
/// message is one atomic write. These are pipes, because a socket would belong to the node's
/// network namespace.
///
/// A request is a series of strings, each ended by a null byte: the working directory, the paths at
/// which to try the program, an empty string, and the arguments.
namespace qd::proberunner {

/// The mode of `quarterdeck-monitor exec`. An upgrade replaces the monitor while the old agent
/// still runs, so other messages need another name.
inline constexpr const char *kMode = "probes-1";
/// Its name and argument, for process listings.
inline constexpr const char *kName = "qd-probe";

inline constexpr int kMaxRequestBytes = 4096; ///< PIPE_BUF
inline constexpr int kTailBytes = 1024;
inline constexpr int kNotStarted = -1;

struct Response {
    int64_t exitCode;      ///< as a shell reports it, or kNotStarted
    uint64_t outputBytes;  ///< of both streams
    char tail[kTailBytes]; ///< a ring: byte N of the output is at N % kTailBytes
};

} // namespace qd::proberunner
