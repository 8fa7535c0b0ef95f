// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/ssh/prompt.h"
#include "shared/net/rpc/dial.h"

#include <memory>

namespace qd::ssh {
class JumpHost;
}

namespace qd::session {

struct Profile;

/// How a cluster is reached: directly, or through an SSH jump host. Copies share one SSH session.
class Route {
public:
    /// `via` is "[user@]host[:port]", or empty for a direct route. code::badInput if malformed.
    static Result<Route> create(const QString &via, const ssh::Prompter &prompter);
    /// Through the first of the profile's jump hosts that can be reached.
    static Result<Route> of(const Profile &profile, const ssh::Prompter &prompter);

    const QString &via() const { return m_via; }
    /// For rpc::Target; empty for a direct route.
    rpc::Tunnel tunnel() const;
    /// Logs in to the jump host, so that prompts and refusals come before any node is tried.
    /// A direct route calls `done` at once.
    void open(QObject *context, const std::function<void(const Result<void> &)> &done) const;

private:
    QString m_via;
    std::shared_ptr<QList<std::shared_ptr<ssh::JumpHost>>> m_jumpHosts; ///< the first is in use
};

} // namespace qd::session
