// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QStringList>

/// The unit engine as a service of the host's systemd.
namespace qd::units {

/// Moves this process into the cgroups of another service of the same slice, and back.
///
/// systemd kills everything in the cgroup of a service that crashes. So the unit engine creates
/// the units' cgroups and starts the descriptor keeper while it visits a service that outlives it.
class CgroupVisit {
public:
    /// Does nothing if `service` is empty.
    Result<void> enter(const QString &service);
    Result<void> leave();

private:
    QStringList m_origins; ///< one directory for each hierarchy that was left
};

/// Makes the unit engine on this socket execute the installed program, and waits until that
/// responds. Returns its D-Bus property Version.
Result<QString> reexecuteEngine(const QString &socket);

} // namespace qd::units
