// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/state.h"
#include "shared/formats/kube/cluster_defaults.h"

/// Reads the switches of shared/formats/kube/cluster_defaults.h, on voters and workers alike.
namespace qd::kube {

inline Key switchesKey()
{
    return {Kind::Namespace, {}, QStringLiteral("kube-system")};
}

inline bool isSwitchedOn(const State &state, SwitchName name)
{
    const ObjectPtr holder = state.find(switchesKey());
    return holder && isAdopted(holder->json, name);
}

} // namespace qd::kube
