// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/state.h"

/// Behaviour that can stop workloads or scripts, and so must not start with an upgrade. Each switch
/// is an annotation of the namespace kube-system, which gets them with the value "on" when it is
/// created.
namespace qd::kube {

inline constexpr QLatin1String kPreemptionSwitch("quarterdeck/preemption");
inline constexpr QLatin1String kStorageLimitsSwitch("quarterdeck/ephemeral-storage-limits");
inline constexpr QLatin1String kNodeAdmissionSwitch("quarterdeck/node-admission");
inline constexpr QLatin1String kKubeletPortSwitch("quarterdeck/standard-kubelet-port");
inline constexpr QLatin1String kApplicationProblemsSwitch("quarterdeck/application-problems");

inline Key switchesKey()
{
    return {Kind::Namespace, {}, QStringLiteral("kube-system")};
}

inline bool isSwitchedOn(const State &state, QLatin1String name)
{
    const ObjectPtr holder = state.find(switchesKey());
    return holder && annotationOf(holder->json, name) == u"on";
}

} // namespace qd::kube
