// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/state.h"
#include "shared/protocol/upgrade/history.h"

/// The namespace kube-system holds the cluster's annotations, because workers can read it too.
namespace qd::kube {

inline Key systemNamespaceKey()
{
    return {Kind::Namespace, {}, QStringLiteral("kube-system")};
}

inline upgrade::History upgradeHistoryOf(const State &state)
{
    const ObjectPtr system = state.find(systemNamespaceKey());
    return upgrade::historyOf(system ? system->json : QJsonObject());
}

} // namespace qd::kube
