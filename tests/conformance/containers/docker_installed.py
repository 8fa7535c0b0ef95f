# SPDX-License-Identifier: GPL-3.0-or-later
"""An installed agent and the machine's own Docker: Debian's units and dockerd under Debian's systemd.

The machine is a container without writable cgroups, so its Docker creates containers but does not run them.
"""
import json
import os
import shutil
from pathlib import Path

import sample_images
from qdtest import SOURCE, Case, main, program, proves, wait_for
from systemd_machine import SystemdMachine

PROGRAMS = os.path.dirname(program("quarterdeckd"))
SETUP = """
cp -a /tools/usr/bin /tools/usr/sbin /usr/
cp /tools/lib/systemd/system/docker.s* /tools/lib/systemd/system/containerd.service /usr/lib/systemd/system/
groupadd --force docker
ip link add eth0 up type veth peer name peer0; ip link set peer0 up; ip address add 192.168.7.1/24 dev eth0
systemctl mask systemd-networkd-wait-online
systemctl daemon-reload
"""
NEEDS_DOCKER = """[Unit]
Requires=docker.socket docker.service
After=docker.socket docker.service
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/usr/bin/docker pull busybox
ExecStart=-/usr/bin/docker create --name made busybox
ExecStart=/bin/sh -c 'echo started >>/run/needs.log'
"""


class DockerOfTheMachine(Case):
    """The tests run in name order."""

    @classmethod
    def setUpClass(cls):
        cls.machine = SystemdMachine([
            "-M", "installed", "--private-network", "--capability=all", f"--bind-ro={PROGRAMS}:/programs",
            f"--bind-ro={os.path.realpath(sample_images.TOOLS)}:/tools", "systemd.unit=basic.target"])
        cls.addClassCleanup(cls.machine.remove)
        cls.addClassCleanup(cls.machine.stop)
        cls.machine.boot()
        cls.root = Path(f"/proc/{cls.machine.first}/root")
        resources = Path(SOURCE, "resources/systemd")
        for name in ("quarterdeckd.service", "quarterdeck-unitd.service", "quarterdeck-workloads.service"):
            (cls.root / "usr/lib/systemd/system" / name).write_text(
                (resources / name).read_text().replace("@QD_BINDIR@", "/programs"))
        (cls.root / "usr/lib/quarterdeck").mkdir(exist_ok=True)
        shutil.copy(resources / "quarterdeck-docker-hook", cls.root / "usr/lib/quarterdeck")
        shutil.copy(resources / "quarterdeck-generator", cls.root / "usr/lib/systemd/system-generators")
        sample_images.save(cls.root / "srv/busybox.tar", sample_images.image())

    def sh(self, script):
        run = self.machine.run("env", "-i", "PATH=/programs:/usr/sbin:/usr/bin", "HOME=/root", "LANG=C.UTF-8",
                               "ETCDCTL_API=2",
                               "QD_KEYCHAIN=off", "sh", "-ec", script, timeout=240)
        self.assertEqual(run.returncode, 0, run.stdout + run.stderr + self.machine.run("journalctl", "-n", "40").stdout)
        return run.stdout.strip()

    def arguments(self):
        return self.sh("tr '\\0' ' ' </proc/$(cat /run/docker.pid)/cmdline")

    def bridge(self):
        return self.sh("ip -brief -4 address show docker0 || true")

    @proves()
    def test_1_docker_is_untouched_on_a_machine_that_is_no_node(self):
        self.sh(SETUP + "systemctl start docker")
        self.assertEqual(self.sh("systemctl show --value --property DropInPaths docker"), "")
        self.assertIn("172.17.0.1/16", self.bridge())
        self.sh("systemctl stop docker")

    @proves()
    def test_2_a_fleet_unit_starts_the_machines_docker(self):
        self.sh("quarterdeckd init --address 192.168.7.1 --pod-network none; systemctl enable --now quarterdeckd; "
                "qdctl pair $(quarterdeckd token --kind console --role admin) --address 192.168.7.1; "
                "qdctl cluster health --wait 120 --nodes 1; qdctl image import /srv/busybox.tar; qdctl container list")
        self.assertEqual(self.sh("systemctl show --value --property SubState docker"), "dead")
        directory = self.machine.put("needs.service", NEEDS_DOCKER)
        self.sh(f"qdctl unit submit {directory}/needs.service; qdctl unit start needs.service")
        rows = wait_for(lambda: json.loads(self.sh("qdctl container list --json"))["items"], 60, "the container")
        self.assertEqual([(row["name"], row["state"]) for row in rows], [("made", "Created")])
        self.assertNotIn("--bip", self.arguments())

    @proves()
    def test_3_a_running_docker_moves_to_the_overlay_only_when_the_user_restarts_it(self):
        before = self.sh("cat /run/docker.pid")
        self.sh("qdctl network enable; systemctl start flanneld")
        wait_for(lambda: "systemctl restart docker" in self.sh("qdctl network status"), 60, "the warning")
        self.assertEqual(self.sh("cat /run/docker.pid"), before)
        self.sh("systemctl daemon-reload && systemctl restart docker")
        self.assertIn(" 10.244.", self.bridge())
        wait_for(lambda: "restart docker" not in self.sh("qdctl network status"), 60, "the end of the warning")

    @proves()
    def test_3_b_docker_on_the_overlay_follows_its_subnet(self):
        config = json.dumps({"Network": "10.245.0.0/16", "Backend": {"Type": "vxlan"}})
        self.sh(f"systemctl reset-failed docker; etcdctl set /coreos.com/network/config '{config}'")
        self.assertTrue(wait_for(lambda: " 10.245." in self.bridge(), 60, "docker0 in the new subnet"))
        wait_for(lambda: self.sh("cat /run/needs.log").split() == ["started"] * 2, 60, "the restart of the unit")

    @proves()
    def test_4_the_machines_own_settings_win(self):
        settings = json.dumps({"bip": "172.30.0.1/24", "registry-mirrors": ["http://127.0.0.1:1"]})
        self.sh(f"echo '{settings}' >/etc/docker/daemon.json; systemctl reset-failed docker; systemctl restart docker")
        self.assertIn("172.30.0.1/24", self.bridge())
        self.assertNotRegex(self.arguments(), "--bip|--ip-masq|--registry-mirror")

    @proves()
    def test_4_the_command_of_an_earlier_drop_in_wins(self):
        directory = self.root / "etc/systemd/system/docker.service.d"
        directory.mkdir(exist_ok=True)
        (directory / "00-custom.conf").write_text("[Service]\nExecStart=\nExecStart=/usr/sbin/dockerd --label own\n")
        command = self.sh("systemctl daemon-reload; systemctl show --value --property ExecStart docker")
        (directory / "00-custom.conf").unlink()
        self.sh("systemctl daemon-reload")
        self.assertIn("argv[]=/usr/sbin/dockerd --label own ;", command)

    @proves()
    def test_5_stopping_quarterdeck_leaves_docker_running(self):
        before = self.sh("cat /run/docker.pid")
        self.sh("systemctl stop quarterdeckd quarterdeck-unitd")
        self.assertEqual(self.sh("docker ps --all --format {{.Names}}; cat /run/docker.pid").split(), ["made", before])


if __name__ == "__main__":
    main()
