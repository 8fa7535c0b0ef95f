// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/localcluster/stand_in_units.h"

#include "agent/localcluster/node_filesystem.h"

namespace qd::host {

Result<void> installStandInUnits(const QString &root)
{
    const std::pair<const char *, const char *> units[] = {
        {"systemd-resolved.service", "Name resolution"},
        {"systemd-timesyncd.service", "Time synchronization"},
        {"systemd-networkd-wait-online.service", "Network configuration"}};
    for (const auto &[name, description] : units) {
        const QByteArray text = "[Unit]\nDescription=" + QByteArray(description) +
                                " (provided by the host)\n[Service]\nType=oneshot\n"
                                "RemainAfterExit=yes\nExecStart=/bin/true\n";
        QD_TRY(saveFile(root + "/run/systemd/system/" + name, text, 0644));
    }
    return {};
}

} // namespace qd::host
