# SPDX-License-Identifier: GPL-3.0-or-later
"""This build's packages on Debian 13, on a host with sudo-rs that accepts no key and is still being set up."""
import packages
from host_cluster import HostCase, HostCluster, eventually
from qdtest import main
from workstation import Workstation

# Runs while apt holds its locks, and ends after another `apt-get update` has failed on them.
HOLD_LOCK = """#!/bin/sh
touch /run/locked
until test -e /run/refused; do sleep 0.1; done
"""
REPORTING_APT = """#!/bin/sh
/usr/bin/apt-get "$@" || { touch /run/refused; exit 100; }
"""


class NewerRelease(HostCase):
    @classmethod
    def create_cluster(cls) -> HostCluster:
        needed = packages.dependencies(packages.current(), ("agent", "cli", "console"))
        return HostCluster([*needed, "openssh-server", "sudo", "sudo-rs"], "trixie")

    @classmethod
    def install(cls) -> None:
        cls.desk = Workstation(cls.cluster.site)
        cls.cluster.start(packages.current(), voters=1)
        cls.host = cls.cluster.first
        cls.desk.authorize(cls.host)
        cls.host.install("sudo-rs")
        cls.host.run("ln -s /usr/bin/sudo-rs /usr/local/bin/sudo && rm /home/admin/.ssh/authorized_keys")
        cls.create = f"qdctl cluster create --name lab --minimal --packages {packages.current()}"

    def test_1_a_chosen_key_logs_in_and_a_read_only_system_is_refused(self) -> None:
        self.host.run("mount --bind -o ro /usr /usr")
        self.addCleanup(self.host.run, "umount --lazy /usr")
        output = self.desk.run(f"SSH_AUTH_SOCK= {self.create} --identity key.pub root@10.0.0.11", 1)
        self.assertIn("read-only file system at /usr", output)

    def test_2_a_wrong_password_is_named(self) -> None:
        self.assertIn("rejects the password of cloud@", self.desk.run(
            f"SSH_AUTH_SOCK= {self.create} cloud@10.0.0.11", 1))

    def test_3_one_password_creates_a_cluster_while_apt_is_locked(self) -> None:
        self.host.write("/usr/local/bin/hold", HOLD_LOCK)
        self.host.write("/usr/local/bin/apt-get", REPORTING_APT)
        self.host.run("chmod +x /usr/local/bin/hold /usr/local/bin/apt-get && "
                      "systemd-run /usr/bin/apt-get -o APT::Update::Pre-Invoke::=/usr/local/bin/hold update")
        eventually(lambda: self.host.output("test -e /run/locked"), 30, "apt is locked")
        (self.desk.home / "prompts").write_text("")
        self.assertIn("Waiting for the lock", self.desk.run(f"{self.create} --verbose admin@10.0.0.11"))
        self.assertEqual((self.desk.home / "prompts").read_text().count("password"), 1)
        self.assertEqual([node["state"] for node in self.desk.items("node list")], ["Ready"])

    def test_4_the_console_and_scripts_run(self) -> None:
        self.host.install("./quarterdeck-console_*.deb")
        for scene in ("overview", "applications"):
            self.assertEqual(self.host.output("LD_BIND_NOW=1 QT_QPA_PLATFORM=offscreen quarterdeck --demo "
                                              f"--screenshot shots --scene {scene} 2>&1 >/dev/null"), "")
        self.assertTrue(list(self.host.root.glob("root/shots/**/*.png")))
        self.assertEqual(self.host.output("qdctl run -e 'print(cluster.nodes().length)'").strip(), "1")


if __name__ == "__main__":
    main()
