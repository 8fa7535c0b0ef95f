// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QMap>
#include <QString>

namespace qd::units {

struct MachineUnits {
    QMap<QString, QByteArray> files; ///< by unit name
    QMap<QString, QString> links;    ///< targets by path
};

/// The system bus, systemd-machined and sshd, for a node that has no systemd of its own. All start
/// on demand. Those whose Debian package is not installed are left out.
MachineUnits machineUnits();

} // namespace qd::units
