// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/rkt/pods.h"

namespace qd::appc {

/// Between SIGTERM and SIGKILL.
inline constexpr std::chrono::seconds kPodStopTimeout{10};
/// Makes stage1 kill the apps at once.
inline constexpr int kKillPodSignal = SIGUSR1;
/// Of APP/log, which is then renamed to APP/log.1.
inline constexpr qint64 kMaxAppLogBytes = 1 << 20;

/// Runs a pod that the process has locked, until its apps have ended. Returns the exit status of
/// the first app that failed by itself, or 0. The process must not have started a thread.
Result<int> runStage1(const Pod &pod);

} // namespace qd::appc
