// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/config/config.h"
#include "shared/os/file_descriptor.h"

#include <QString>
#include <vector>

namespace qd::node {

/// Lets several members that are started with etcd's flags share a host. etcd has neither a control
/// port nor a machine ID, so its flags leave both at the same defaults for all of them.
///
/// The first member to claim a default keeps it for as long as this object lives; the others derive
/// theirs from their peer address. A value that the operator set is never changed.
class HostShare {
public:
    /// Adjusts `config`, and adds a warning to it for each change.
    explicit HostShare(Config &config);

private:
    /// False if another agent in this network namespace holds the claim.
    bool claim(const QString &name);

    std::vector<FileDescriptor> m_claims;
};

} // namespace qd::node
