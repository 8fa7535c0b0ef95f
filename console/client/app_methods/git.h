// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/compose/compose.h"
#include "console/client/kube/client.h"
#include "shared/protocol/application/revisions.h"

namespace qd::applications {

struct Checkout {
    QString ns;
    QString name;
    QString path;      ///< in the repository
    QString directory; ///< it has no symbolic links; nothing outside it is read
    QString commit;
    compose::Variables variables;
};

/// Empty if the newest revision is not from Git. `lastDeployed` is the follower's last commit.
QString runningCommitOf(const QList<deploy::Revision> &history, const QString &lastDeployed);

/// One run of a follower. Deploys the commit, unless that has been done or has failed for good.
/// Only to deploy does it start `cloning`, which fills the directory and gives its commit. Returns
/// what to log.
Task<QStringList> deployCommit(kubeclient::Client client, Checkout checkout, Task<QString> cloning);

} // namespace qd::applications
