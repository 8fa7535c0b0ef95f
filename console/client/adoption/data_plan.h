// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/adoption/docker.h"
#include "console/client/compose/host.h"
#include "shared/protocol/deployment/plan.h"

/// Decides where each of Docker's mounts goes. Pure.
namespace qd::adoption {

struct VolumeCopy {
    QString label;
    QString source; ///< a path on this machine
    QString claim;
    QString path = "."; ///< in the claim, as in tree::Entry
};

struct DataPlan {
    QMap<QString, QJsonObject> claims; ///< to create, by name; none is another project's
    QList<VolumeCopy> volumes;
    QList<VolumeCopy> directories; ///< the deployment uploads these
    QString node;                  ///< of the claims; empty: any
    QStringList differences;       ///< data that the services would no longer see
    QStringList warnings;
};

/// Adds the claims that the adoption will create for external volumes, so that the files convert.
compose::Host withExternalVolumes(compose::Host host, const QString &ns, const QStringList &names);

/// `app` is planned from `project`. `node` is empty if Docker's machine is not one.
Result<DataPlan> planData(
    const Original &original, const deploy::Application &app, const compose::Project &project,
    const QString &node);

} // namespace qd::adoption
