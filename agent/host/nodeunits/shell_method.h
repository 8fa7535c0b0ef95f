// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/host/nodeunits/shell_plan.h"
#include "agent/host/systemd/engine_bus.h"
#include "shared/net/rpc/serve.h"

namespace qd::nodeunits {

/// Serves node.shell. Each shell is a transient unit on a pseudo-terminal, which hangs up when the
/// stream ends.
class ShellMethod : public QObject {
public:
    static constexpr qsizetype kMaxShells = 64;

    explicit ShellMethod(EngineBus::Setup engine);
    void addTo(rpc::Methods &methods);

private:
    void open(const rpc::CallOf<api::kNodeShell> &call);
    void start(const rpc::CallOf<api::kNodeShell> &call, const std::optional<ShellTarget> &target);

    EngineBus::Setup m_engine;
    QObject m_shells; ///< the parent of the CommandRuns
};

} // namespace qd::nodeunits
