// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/core/context.h"

namespace qd::ingress {

/// Rewrites each Service whose closed ports have changed with another object. It also works while
/// the ingress is off, because disabling that must not open a restricted site.
class PortCloser {
public:
    explicit PortCloser(const operations::Context &context);

private:
    bool isRelevant(const kube::Change &change) const;
    void decide(operations::Step &step);
    Task<> rewrite(kube::ObjectPtr service);

    kube::Context m_kubernetes;
    operations::Controller m_controller;
};

bool hasOutdatedClosedPorts(const kube::State &state, const kube::Object &service);

} // namespace qd::ingress
