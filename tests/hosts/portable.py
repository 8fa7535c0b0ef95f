# SPDX-License-Identifier: GPL-3.0-or-later
"""The portable archives on Debian 11, 12, 13 and sid without apt, dpkg, Qt, a resolver or a registry.

Each scenario of a class continues from the previous one."""
import functools
import http.server
import re
import shutil
import threading
import time

import archives
import debian_root
import sample_images
from host_cluster import PLAIN_TEXT_WITHOUT_WIREGUARD, HostCase, eventually
from lifecycle import NEXT, START, SUDO, fill, trust
from qdtest import SOURCE, Case, main, time_bound
from stock_host import GATEWAY, Host, Site, log, on_each
from workstation import Workstation

CURRENT = "/opt/quarterdeck/current"
# The first page shows whether the volume is the same, and the second whether the process is.
PROJECT = """name: notes
services:
  web:
    image: busybox
    command:
      - sh
      - -c
      - cd /data; cat /proc/sys/kernel/random/uuid >start; test -e birth || cp start birth; exec httpd -f -p 8080
    ports: ["8080:8080"]
    volumes: ["data:/data"]
    stop_grace_period: 1s
volumes:
  data:
"""
OWN_FILES = "find /opt /usr/local /etc/systemd /etc/NetworkManager ! -type d 2>/dev/null | sort || true"


class BareHosts(Case):
    RELEASES: tuple[str, ...] = debian_root.BARE_RELEASES
    PACKAGES: tuple[str, ...] = ()  # hosts that need some have apt

    @classmethod
    def setUpClass(cls) -> None:
        on_each(cls.RELEASES, debian_root.bare_root)
        mirror = debian_root.mirror(cls.PACKAGES) if cls.PACKAGES else None
        cls.site = Site()
        cls.addClassCleanup(cls.site.close)
        cls.releases = cls.site.shares["/srv/quarterdeck"] = cls.site.directory / "releases"
        cls.site.shares["/mnt/backup"] = cls.site.directory / "backup"
        for directory in cls.site.shares.values():
            directory.mkdir()
        cls.hosts = [Host(cls.site, number, mirror, release) for number, release in enumerate(cls.RELEASES, 1)]
        on_each(cls.hosts, Host.boot)
        if mirror:
            on_each(cls.hosts, lambda host: host.install(*cls.PACKAGES))
        cls.blank = [host.output(OWN_FILES) for host in cls.hosts]


class Installer(BareHosts):
    """The installer alone, in small stand-ins for archives."""
    RELEASES = ("bullseye",)

    def unpack(self, version: str, architecture: str = archives.ARCHITECTURE) -> None:
        host = self.hosts[0]
        for name, text in {"lib/quarterdeck/version": version, "lib/quarterdeck/architecture": architecture,
                           "lib/quarterdeck/quarterdeck-reset": "#!/bin/sh", "bin/quarterdeckd": f"echo {version}",
                           f"bin/only-{version}": "", "bin/rkt": "", "loader/a/ld.so": "", "share/quarterdeck/a": "",
                           "lib/sysusers.d/quarterdeck.conf": "g quarterdeck -",
                           "lib/systemd/system/quarterdeckd.service": "[Service]\nExecStart=true"}.items():
            host.write(f"/root/{version}/{name}", text + "\n")
        shutil.copy(f"{SOURCE}/packaging/portable/install", host.root / "root" / version)
        host.output(f"cd {version}; chmod 777 bin/* lib/*/*-reset; chown -R 1000 .; "
                    "find . -type f ! -name SHA256SUMS -exec sha256sum {} + >SHA256SUMS")

    def assert_refused(self, script: str, message: str) -> None:
        before = self.hosts[0].attempt("quarterdeckd").stdout
        result = self.hosts[0].attempt(script)
        self.assertIn(message, result.stdout)
        self.assertEqual(result.returncode, 1)
        self.assertEqual(self.hosts[0].attempt("quarterdeckd").stdout, before)

    def test_1_an_unfit_machine_or_archive_is_refused(self) -> None:
        self.unpack("1", "s390x")
        self.assert_refused("1/install", "this archive is for s390x")
        self.unpack("1")
        self.assert_refused("setpriv --reuid=1000 bash <1/install", "needs root")
        self.assert_refused("trap 'rm -r /usr/lib/quarterdeck' EXIT; cp -r 1/lib/quarterdeck /usr/lib; 1/install",
                            "the Debian package quarterdeck-agent is installed")
        self.assert_refused("unshare -m sh -c 'mount -t tmpfs -o noexec none /opt; 1/install'", "noexec")
        self.assert_refused("echo >>1/bin/rkt; 1/install", "the archive is damaged")
        self.assertEqual([self.hosts[0].output(OWN_FILES)], self.blank)

    def test_2_it_installs_from_a_noexec_directory_and_keeps_foreign_commands(self) -> None:
        host = self.hosts[0]
        self.unpack("1")
        host.write("/usr/local/bin/rkt", "mine")
        host.run("mount -t tmpfs -o size=4m,mode=755 none /opt; mount -t tmpfs -o noexec none /tmp; cp -a 1 /tmp; "
                 "mkdir -p /etc/NetworkManager/conf.d")
        self.assertIn("rkt exists and was kept", host.run("umask 077; bash /tmp/1/install"))
        self.assertEqual(host.output(f"quarterdeckd; stat -c %u:%a {CURRENT}/bin/rkt"), "1\n0:755")
        self.assertIn("managed=0", host.output("cat /etc/NetworkManager/conf.d/*"))
        shutil.copy(f"{SOURCE}/packaging/quarterdeck-agent/preinst", host.root / "root")
        self.assert_refused("./preinst install", "node archive is installed")

    def test_3_a_full_disk_and_an_older_version_change_nothing(self) -> None:
        self.unpack("2")
        self.assert_refused("cat /dev/zero >/opt/full || 2/install", "the installed version is unchanged")
        self.hosts[0].run("rm /opt/full; 2/install; test ! -L /usr/local/bin/only-1")
        self.assert_refused("1/install", "2 is installed, which is newer than 1")
        self.assertEqual(self.hosts[0].run("1/install --downgrade &>/dev/null; quarterdeckd"), "1")

    def test_4_it_is_repeated_after_a_crash_at_each_step(self) -> None:
        host = self.hosts[0]
        for name in ("cp", "ln", "mv", "rm", "sync"):
            host.write(f"/root/crash/{name}", f'#!/bin/sh\n/bin/{name} "$@" || exit\necho >>/root/steps\n'
                       'test $(wc -l </root/steps) != $STEP || kill -KILL 0\n')
        installed = "1"
        for step in range(1, 100):
            version = f"3.{step}"
            self.unpack(version)
            result = host.attempt(f"chmod +x crash/*; : >steps; "
                                  f"STEP={step} PATH=~/crash:$PATH setsid -w {version}/install")
            self.assertIn(host.output("quarterdeckd"), (installed, version))
            installed = host.output(f"{version}/install &>/dev/null; quarterdeckd")
            self.assertEqual(installed, version)
            if result.returncode == 0:
                break
        self.assertIn(step, range(10, 99))
        self.assertEqual(host.output("find /opt/quarterdeck/versions/* -prune -type d | wc -l"), "2")
        for earlier in range(1, step):  # pods keep these paths
            host.output(f"/opt/quarterdeck/versions/3.{earlier}/bin/quarterdeckd")
        self.assertEqual(host.output(f": >{CURRENT}/bin/quarterdeckd; {version}/install &>/dev/null; quarterdeckd"),
                         version)

    def test_5_a_deleted_version_is_not_selected(self) -> None:
        self.assert_refused("/opt/quarterdeck/versions/3.1/install --downgrade", "3.1 is no longer in")
        self.assertEqual(self.hosts[0].output("3.1/install --downgrade &>/dev/null; quarterdeckd"), "3.1")

    def test_6_the_programs_survive_a_crash_at_each_step_of_a_repair(self) -> None:
        host = self.hosts[0]
        for step in range(1, 100):
            result = host.attempt(f"rm -r {CURRENT}/share; : >steps; "
                                  f"STEP={step} PATH=~/crash:$PATH setsid -w 3.1/install")
            self.assertEqual(host.output("quarterdeckd"), "3.1")
            host.output(f"3.1/install && cd {CURRENT} && sha256sum --check SHA256SUMS")
            if result.returncode == 0:
                break
        self.assertIn(step, range(10, 99))

    def test_7_a_rebuild_needs_a_revision(self) -> None:
        host = self.hosts[0]
        host.write("/root/3.1/lib/patched", "new")
        self.unpack("3.1")
        self.assert_refused("3.1/install", "QD_REVISION")
        shutil.copy(f"{SOURCE}/packaging/version.sh", host.root / "root")
        host.write("/root/CMakeCache.txt", "CMAKE_PROJECT_VERSION:STATIC=3.1\n")
        self.assert_refused("QD_REVISION=a_b ./version.sh .", "Invalid QD_REVISION")
        self.unpack(host.output("QD_REVISION=2 ./version.sh ."))
        self.assertEqual(host.output("3.1.2/install &>/dev/null; quarterdeckd"), "3.1.2")

    def test_8_removal_leaves_only_foreign_files(self) -> None:
        self.hosts[0].run(f"{CURRENT}/install --remove; rm /usr/local/bin/rkt")
        self.assertEqual([self.hosts[0].output(OWN_FILES)], self.blank)


class FromConsole(BareHosts):
    _callTestMethod = HostCase._callTestMethod

    @classmethod
    def setUpClass(cls) -> None:
        archives.current()
        super().setUpClass()
        cls.desk = Workstation(cls.site)
        on_each(cls.hosts, cls.desk.add_accounts)
        sample_images.save(cls.desk.home / "image.tar", sample_images.image())
        (cls.desk.home / "compose.yaml").write_text(PROJECT)

    def setUp(self) -> None:
        super().setUp()
        log(f"=== {self._testMethodName}")

    def page(self, name: str) -> str:
        """What every node serves."""
        def fetch() -> str:
            pages = {self.desk.run(f"curl -fsS --max-time 3 http://{node['address']}:8080/{name}")
                     for node in self.desk.items("node list")}
            self.assertRegex("".join(pages), r"^[\da-f-]{36}\n$")
            return pages.pop()

        return eventually(fetch, 90, "the application answers")

    def await_healthy(self) -> None:
        script = f"{PLAIN_TEXT_WITHOUT_WIREGUARD}; qdctl cluster health --strict"
        eventually(lambda: self.desk.run(script), 90, "the cluster is healthy")


class Wizard(FromConsole):
    RELEASES = ("trixie",)

    def test_an_address_is_enough(self) -> None:
        archives.unpack_console(self.desk)
        self.desk.drive({"create": [
            "click #start.create", *fill("provision.machines", "admin@10.0.0.11"), "picture form", NEXT,
            *trust("10.0.0.11"), *SUDO, *START, "await Creating the cluster", "go nodes", "await 1 of 1 ready"]})


class Firewalld(FromConsole):
    """Debian's builds of the network services that Fedora runs by default."""
    RELEASES = (debian_root.OWN_RELEASE,) * 2
    PACKAGES = ("firewalld", "netbase", "network-manager", "openssh-server", "sudo", "systemd-resolved")

    def test_the_printed_commands_admit_nodes_and_pods(self) -> None:
        for host in self.hosts:
            host.run("systemctl start firewalld NetworkManager")
            eventually(lambda: host.output("firewall-cmd --state || ! tail /var/log/firewalld"), 30, "firewalld runs")
        archives.unpack_console(self.desk)
        output = self.desk.run("qdctl cluster create root@10.0.0.11")
        commands = re.findall(r"firewall-cmd .*", output)
        self.assertTrue(commands, output)
        on_each(self.hosts, lambda host: host.run("\n".join(commands)))
        self.assertNotIn("firewall-cmd", self.desk.run("qdctl node add --worker root@10.0.0.12"))
        self.desk.run("qdctl image import image.tar && qdctl compose up")
        birth = self.page("birth")
        on_each(self.hosts, lambda host: host.run("firewall-cmd --reload"))
        self.assertEqual(self.page("birth"), birth)
        self.assertEqual(self.desk.run("qdctl app exec notes -s web -- wget -qO- web:8080/birth"), birth)
        self.assertRegex(self.hosts[0].output("nmcli device"), r"flannel.* unmanaged")
        self.await_healthy()


class Cluster(FromConsole):
    def await_version(self, version: str) -> None:
        eventually(lambda: self.assertEqual({node[f"{part}Version"] for node in self.desk.items("node list")
                                             for part in ("agent", "unitEngine", "installed")}, {version}),
                   60, f"every node runs {version}")
        proxies = "{ readlink /proc/*/exe || true; } | sed -n /haproxy/p | sort -u"
        eventually(lambda: self.assertEqual({host.output(proxies) for host in self.hosts[:3]},
                                            {f"/opt/quarterdeck/versions/{version}/libexec/haproxy"}),
                   60, f"the ingress runs the HAProxy of {version}")

    def publish(self, version: str, status: int = 0) -> str:
        self.desk.run(f"qdctl release publish --package {version} --channel stable")
        return self.desk.run(f"qdctl update status --wait {version}", status)

    def assert_halts(self, version: str, state: str, cause: str) -> None:
        before = self.hosts[0].output(f"cat {CURRENT}/lib/quarterdeck/version")
        self.assertRegex(self.publish(version, 1), f"halted.*The canary.*{cause}")

        def find_canary() -> str:
            failed = [row for row in self.desk.items("update status") if row["state"] != "Waiting"]
            self.assertEqual([row["state"] for row in failed], [state])
            return failed[0]["nodeName"]

        canary = eventually(find_canary, 30, "only the canary has failed")
        self.await_version(before)
        self.desk.run(f"qdctl release withdraw {version} && qdctl update reset {canary}")
        self.await_healthy()

    def test_1_three_hosts_become_a_cluster_with_an_application(self) -> None:
        began = time.monotonic()
        archives.unpack_console(self.desk)
        log(self.desk.run("qdctl cluster create --ssh-user admin 10.0.0.11 10.0.0.12 10.0.0.13"))
        self.desk.run("qdctl image import image.tar && qdctl compose up")
        type(self).birth = self.page("birth")
        seconds = time.monotonic() - began
        log(f"From the archive to the application: {seconds:.0f} s")
        with time_bound():
            self.assertLess(seconds, 120)

    def test_2_the_ingress_and_backups_need_no_package(self) -> None:
        self.desk.run("qdctl ingress enable")
        for host in self.hosts[:3]:
            self.assertIn(" 404", self.desk.run(f"curl -sSI --max-time 10 http://{host.address}/"))
        self.desk.run("qdctl backup target /mnt/backup --password-file password && qdctl backup create")
        self.assertEqual([each["state"] for each in self.desk.items("backup list")], ["complete"])

    def test_3_a_node_is_added_and_the_application_runs_on_every_system(self) -> None:
        add = "qdctl node add --worker cloud@10.0.0.14"
        self.hosts[3].run("mv /usr/bin/tar /usr/bin/hostname /root")
        self.assertIn("First install these programs on it: tar", self.desk.run(add, 1))
        self.hosts[3].run("mv tar /usr/bin")
        self.desk.run(f"{add}=10.0.0.14")
        volume, = self.desk.items("volume list")
        for host in reversed(self.hosts):
            self.desk.run(f"qdctl volume move {volume['claim']} --to {host.name}")
            self.assertEqual(self.page("birth"), self.birth)
        self.await_healthy()

    def test_4_an_upgrade_restarts_no_pod(self) -> None:
        start = self.page("start")
        self.hosts[0].run("kill -KILL $(systemctl show -P MainPID quarterdeck-workloads)")  # it has no ExitType=
        version = archives.offer_newer(self.releases, ".1")
        self.desk.run(f"qdctl node upgrade --ssh-user cloud --packages {self.releases}")
        self.await_version(version)
        self.assertIn("which is newer", self.desk.run("qdctl node upgrade --ssh-user cloud", 1))
        self.assertEqual(self.page("start"), start)

    def test_5_a_channel_delivers_a_version_from_a_directory_or_a_server(self) -> None:
        start = self.page("start")
        server = self.enterContext(http.server.HTTPServer(
            (GATEWAY, 80), functools.partial(http.server.SimpleHTTPRequestHandler, directory=self.releases)))
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.shutdown)
        self.hosts[0].write("/etc/quarterdeck/archive-source", f"\ufeff# The mirror\r\n\thttp://{GATEWAY}/ \r\n")
        self.addCleanup(self.hosts[0].run, "rm /etc/quarterdeck/archive-source")
        for host in self.hosts:
            host.write("/etc/coreos/update.conf", "HEALTH_DELAY=2\nHEALTH_TIMEOUT=60\n")
            host.run("systemctl restart update-engine")
        version = archives.offer_newer(self.releases, ".2")
        self.publish(version)
        self.await_version(version)
        self.assertEqual(self.page("start"), start)
        self.assertEqual(self.desk.run("qdctl app exec notes -s web -- cat /data/start"), start)

    def test_6_a_broken_release_is_rolled_back_and_a_false_one_is_refused(self) -> None:
        start = self.page("start")
        version = archives.offer_newer(self.releases, ".3", "exit 1")
        self.assert_halts(version, "RolledBack", "its agent did not start")
        self.assert_halts("97.0.0", "Failed", "cannot get quarterdeck-node_97")
        for file in self.releases.glob(f"*_{version}_*"):
            file.with_name(file.name.replace(version, "98.0.0")).symlink_to(file.name)
        self.assert_halts("98.0.0", "Failed", "contains another version")
        for ending in ("", ".sig"):  # signed with another key
            shutil.copy(f"{archives.find('node')}{ending}",
                        self.releases / f"quarterdeck-node_99.0.0_{archives.ARCHITECTURE}.tar.gz{ending}")
        self.assert_halts("99.0.0", "Failed", "is not signed with the key")
        self.assertEqual(self.page("start"), start)

    def test_7_the_cluster_returns_after_a_reboot(self) -> None:
        on_each(self.hosts, Host.reboot)
        self.assertEqual(self.page("birth"), self.birth)
        self.await_healthy()

    def test_8_a_reset_machine_replaces_a_node(self) -> None:
        self.desk.run("qdctl node reset --yes --ssh-user admin node-4")
        self.assertFalse((self.hosts[3].root / "var/lib/quarterdeck").exists())
        version = self.hosts[3].output(f"cat {CURRENT}/lib/quarterdeck/version")
        self.desk.run(f"qdctl node replace --yes --packages {self.releases} --package-version {version} "
                      "node-2 root@10.0.0.14")
        self.assertEqual(sorted(node["name"] for node in self.desk.items("node list")), ["node-1", "node-3", "node-4"])
        self.assertEqual(self.page("birth"), self.birth)

    def test_9_removal_keeps_the_data_for_a_new_installation(self) -> None:
        for host, blank in zip(self.hosts, self.blank):
            self.assertRegex(host.run(f"{CURRENT}/install --remove"), r"^The node's data remains.*\nRemoved.*$")
            self.assertEqual(host.output(OWN_FILES), blank)
            self.assertNotRegex(host.in_network("sh", "-c", "ip link; nft list ruleset"), "qd0|flannel|quarterdeck")
            self.assertNotRegex(host.output("readlink /proc/*/exe || true"), "quarterdeck|busybox")
        on_each([self.hosts[0], *self.hosts[2:]], lambda host: host.run(
            "tar -xf /srv/quarterdeck/*.2_*.tar.gz && bash quarterdeck-node/install && "
            "systemctl enable --now quarterdeckd"))
        self.assertEqual(self.page("birth"), self.birth)


if __name__ == "__main__":
    main()
