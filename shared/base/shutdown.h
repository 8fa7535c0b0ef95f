// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

/// How a node stops its pods when it shuts down. The timeouts in resources/systemd and in the
/// image's reboot.target follow from these limits.
namespace qd::nodestop {

/// The limit of a container's grace period.
inline constexpr int kMaxGraceSeconds = 300;
/// From a container's SIGKILL until its monitor has recorded the exit.
inline constexpr int kCleanUpSeconds = 5;
/// After this time, the order is given up: all that still runs is signalled at once, and gets its
/// grace period. Slow dependants therefore cannot use up a database's time.
inline constexpr int kMaxOrderedSeconds = 600;
inline constexpr int kMaxUnorderedSeconds = kMaxGraceSeconds + kCleanUpSeconds;

/// A container is signalled when all containers of higher levels have ended. Most have level 0.
inline constexpr int kPauseLevel = -2; ///< the end of a PID namespace kills its processes
inline constexpr int kSidecarLevel = -1;
inline constexpr int kMaxLevel = 8;
/// On a pod: the level of its containers, from 0 to kMaxLevel.
inline constexpr const char *kLevelAnnotation = "quarterdeck/stop-level";
/// Starts the names of the empty slices whose stop jobs separate the levels.
inline constexpr const char *kBarrierPrefix = "stop_barrier_";

} // namespace qd::nodestop
