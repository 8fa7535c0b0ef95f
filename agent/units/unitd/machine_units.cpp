// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/unitd/machine_units.h"

#include "shared/os/text_file.h"

#include <QFileInfo>

namespace qd::units {
namespace {

// The node image has the same units as files.
constexpr char kSshdSocket[] = R"([Unit]
Description=OpenSSH Server Socket
Conflicts=sshd.service
[Socket]
ListenStream=22
Accept=yes
[Install]
WantedBy=sockets.target
)";

constexpr char kSshdConnection[] = R"([Unit]
Description=OpenSSH per-connection server daemon
Requires=sshd-keygen.service
After=sshd-keygen.service
CollectMode=inactive-or-failed
[Service]
ExecStart=-/usr/sbin/sshd -i -e -h /etc/ssh/node_host_ed25519_key
StandardInput=socket
StandardError=journal
RuntimeDirectory=sshd
RuntimeDirectoryPreserve=yes
)";

constexpr char kSshdKeygen[] = R"(# The ssh_host_* keys of a local node are those of its host.
[Unit]
Description=Generate the SSH host key
ConditionFileNotEmpty=!/etc/ssh/node_host_ed25519_key
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/usr/bin/ssh-keygen -q -t ed25519 -N "" -f /etc/ssh/node_host_ed25519_key
)";

} // namespace

MachineUnits machineUnits()
{
    MachineUnits units;
    for (const char *name :
         {"dbus.socket", "dbus.service", "machine.slice", "machines.target",
          "systemd-machined.service", "systemd-importd.service", "systemd-nspawn@.service"}) {
        const QString path = QStringLiteral("/lib/systemd/system/") + name;
        if (const auto text = readFileBytes(path, kMaxUnitFileBytes))
            units.files.insert(name, *text);
    }
    const auto link = [&units](const QString &path, const QString &unit) {
        if (units.files.contains(unit))
            units.links.insert(path, path.contains(u'/') ? "../" + unit : unit);
    };
    link("sockets.target.wants/dbus.socket", "dbus.socket");
    link("multi-user.target.wants/machines.target", "machines.target");
    link("dbus-org.freedesktop.machine1.service", "systemd-machined.service");
    link("dbus-org.freedesktop.import1.service", "systemd-importd.service");
    if (QFileInfo::exists("/usr/sbin/sshd")) {
        units.files.insert("sshd.socket", kSshdSocket);
        units.files.insert("sshd@.service", kSshdConnection);
        units.files.insert("sshd-keygen.service", kSshdKeygen);
    }
    return units;
}

} // namespace qd::units
