#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stands for a local cluster's node whose engine is Debian's systemd (`quarterdeckd local up --host`): the agent is a service
there, installed as the guide says. QD_SYSTEMD_NODES="node-2 node-3": only those, the others have quarterdeck-unitd."""
import json
import os
import sys

from qdtest import SOURCE, program
from systemd_machine import REBOOTS, SystemdMachine, can_boot

# The guide's two lines, and what `quarterdeckd host` says on its command line.
DROP_IN = """[Service]
Environment=QD_UNIT_ENGINE={engine}
Environment=QD_STATE={dir}/state QD_ADDRESS={address} QD_PRESENCE_TTL={presenceTtl}
StandardError=append:/var/log/agent.log
"""
# As `quarterdeckd host` has it.
ENVIRONMENT = """COREOS_PUBLIC_IPV4={address}
COREOS_PRIVATE_IPV4={address}
ETCDCTL_API=2
ETCDCTL_ENDPOINTS=http://{address}:2379
"""


def write(path, text):
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "w", encoding="utf-8") as file:
        file.write(text)


def install(node):
    """The agent's service, as `cmake --install` has it and the guide says to set it up; who the machine is."""
    write(f"{node['dir']}/etc/machine-id", node["machineId"] + "\n")
    write(f"{node['dir']}/etc/hostname", node["name"] + "\n")
    write(f"{node['dir']}/etc/environment", ENVIRONMENT.format(**node))
    units = f"{node['dir']}/etc/systemd/system"
    with open(f"{SOURCE}/resources/systemd/quarterdeckd.service", encoding="utf-8") as file:
        write(f"{units}/quarterdeckd.service", file.read().replace("@QD_BINDIR@", os.path.dirname(program("quarterdeckd"))))
    generator = f"{node['dir']}/etc/systemd/system-generators/quarterdeck-generator"
    with open(f"{SOURCE}/resources/systemd/quarterdeck-generator", encoding="utf-8") as file:
        write(generator, file.read().replace("/var/lib/quarterdeck", f"{node['dir']}/state"))
    os.chmod(generator, 0o755)
    fleets = [f'Environment="{name}={value}"\n' for name, value in os.environ.items() if name.startswith("FLEET_")]
    write(f"{units}/quarterdeckd.service.d/engine.conf", DROP_IN.format(**node) + "".join(fleets))
    os.makedirs(f"{units}/multi-user.target.wants", exist_ok=True)
    for link, target in (("multi-user.target.wants/quarterdeckd.service", "../quarterdeckd.service"),
                         ("default.target", "/lib/systemd/system/multi-user.target"),
                         ("quarterdeck-unitd.service", "/dev/null")):
        if not os.path.lexists(f"{units}/{link}"):
            os.symlink(target, f"{units}/{link}")


def boot(node):
    """One life of the machine, until it is switched off or killed; gives nspawn's exit status."""
    folder = node["dir"]
    machine = SystemdMachine([
        "-M", node["name"], f"--bind={os.path.dirname(folder)}", f"--bind={folder}/log:/var/log",
        *[f"--bind={folder}/etc/{own}:/etc/{own}"
          for own in ("systemd/system", "systemd/system-generators", "machine-id", "hostname", "environment")],
        f"--bind-ro={os.path.dirname(program(''))}", "systemd.unit=multi-user.target",
        *[f"systemd.mask={unit}" for unit in ("getty.target", "systemd-machine-id-commit.service")]])
    try:
        with open(f"/proc/{machine.first}/stat", encoding="ascii") as file:
            born = file.read().rsplit(")", 1)[1].split()[19]
        write(f"{folder}/host.pid", f"{machine.first} {born}\n")
        status = machine.process.wait()
        print(machine.told(), flush=True)
        return status
    finally:
        if os.path.exists(f"{folder}/host.pid"):
            os.unlink(f"{folder}/host.pid")
        machine.stop()
        machine.remove()


def main():
    folder = sys.argv[sys.argv.index("--dir") + 1]
    with open(f"{folder}/node.json", encoding="utf-8") as file:
        node = {**json.load(file), "dir": folder, "engine": os.environ.get("QD_SYSTEMD_ENGINE", "systemd")}
    if node["name"] not in os.environ.get("QD_SYSTEMD_NODES", node["name"]).split():
        os.execv(program("quarterdeckd"), ["quarterdeckd", "host", "--dir", folder])
    if not can_boot():
        sys.exit("a node with systemd takes root and systemd-nspawn (Debian's package systemd-container)")
    install(node)
    os.makedirs(f"{folder}/log/journal/{node['machineId']}", exist_ok=True)  # so that the journal lasts
    while boot(node) == REBOOTS:
        pass


if __name__ == "__main__":
    main()
