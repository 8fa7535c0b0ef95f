# SPDX-License-Identifier: GPL-3.0-or-later
"""The console's archive, the tools in the node's, and ./qd, on hosts without Qt whose glibc is older and newer."""
import os
import shutil
import subprocess
from pathlib import Path

import archives
import debian_root
from qdtest import SOURCE, Case, main, proves, wait_for
from stock_host import GATEWAY, Host, Site

TOOLS = "/opt/quarterdeck/current/tools"
CONSOLE = "/home/user/my programs/quarterdeck-console"
VERSION_COMMANDS = ("bridge, curl -V, drbdadm --version, e2fsck -V, esbuild --version, haproxy -v, host-local, ip -V, "
                    "lego -v, nft -v, portmap, restic version, rsync -V, runc -v, skopeo -v, ss -V, umoci -v, wg -v, "
                    "lego-stable -v")
SCRIPT = "const answer: number = 6 * 7; print(answer, cluster.nodes().length)"


class Newer(Case):
    release = "sid"
    site: Site
    host: Host

    @classmethod
    def setUpClass(cls) -> None:
        dist = archives.current()
        debian_root.bare_root(cls.release)
        debian = debian_root.bare_root("bookworm")
        cls.site = cls.enterClassContext(Site())
        (cls.site.directory / "display").mkdir()
        cls.site.shares = {"/media/dist": dist, "/media/display": cls.site.directory / "display",
                           "/media/bookworm": debian}
        cls.host = Host(cls.site, 1, None, cls.release)
        cls.host.boot()
        cls.host.run("useradd --create-home --shell /bin/bash user")
        # As a development package does.
        cls.host.run("cd /usr/lib/*-linux-gnu && for name in libssl libcrypto; do ln -s $name.so.* $name.so; done")
        cls.as_user("mkdir bin 'my programs' && tar -xzf /media/dist/quarterdeck-console_*.tar.gz -C 'my programs' && "
                    f"ln -s '{CONSOLE}'/bin/{{qdctl,fleetctl,quarterdeck}} bin")
        cls.host.run(f"tar -xzf '{CONSOLE}'/share/quarterdeck/nodes/*_$(<'{CONSOLE}/lib/quarterdeck/architecture')"
                     ".tar.gz && quarterdeck-node/install && rm -r quarterdeck-node")
        cls.host.run("quarterdeckd init --start --skip-checks")  # sid may have no cgroup controllers here

    @classmethod
    def as_user(cls, script: str) -> str:
        cls.host.write("/home/user/script", script)
        return cls.host.output("runuser --login user --command 'LANG=C.UTF-8 bash -e script'")

    def start(self, *command: str) -> None:
        process = self.enterContext(subprocess.Popen(command, stderr=subprocess.DEVNULL, umask=0))
        self.addCleanup(process.terminate)

    def start_xvfb(self) -> None:
        self.start(*"Xvfb :7 -ac -noreset -nolock -listen tcp -nolisten unix -screen 0 1400x900x24".split())
        wait_for(lambda: self.host.attempt(f": </dev/tcp/{GATEWAY}/6007").returncode == 0, 60, "Xvfb listens")

    def check_window(self, name: str, variables: str) -> None:
        self.host.write("/home/user/acts", f"await Overview\ngo units\nawait .service\npicture {name}\n")
        self.assertEqual(self.as_user(f"mkdir -pm 700 run; XDG_RUNTIME_DIR=~/run {variables} "
                                      "bin/quarterdeck --demo --profile harbour --drive acts"), "")
        picture = self.host.root / f"home/user/{name}.png"
        self.assertGreater(picture.stat().st_size, 30_000)
        if directory := os.environ.get("QD_HOSTS_PICTURES"):
            shutil.copy(picture, f"{directory}/{self.release}-{name}.png")

    @proves()
    def test_the_window_opens_on_x11(self) -> None:
        self.start_xvfb()
        self.check_window("x11", f"DISPLAY={GATEWAY}:7")

    @proves()
    def test_the_window_opens_on_wayland(self) -> None:
        directory = self.site.directory / "display"
        self.start_xvfb()  # Weston's headless backend has no seat, without which Qt 6.4 crashes
        self.start("env", f"XDG_RUNTIME_DIR={directory}", "DISPLAY=:7", "weston", "--backend=x11-backend.so",
                   "--socket=wayland", "--use-pixman", "--no-config", "--width=1400", "--height=900")
        wait_for((directory / "wayland").exists, 60, "Weston listens")
        self.check_window("wayland", "XDG_SESSION_TYPE=wayland WAYLAND_DISPLAY=/media/display/wayland")

    @proves()
    def test_both_archives_run_a_script(self) -> None:
        self.host.write("/root/answer.ts", SCRIPT)
        for qdctl in ("qdctl", "/home/user/bin/qdctl"):
            self.assertEqual(self.host.output(f"{qdctl} run answer.ts"), "42 1")
        self.assertIn("10.0.0.11", self.host.output("/home/user/bin/fleetctl list-machines"))

    @proves()
    def test_a_unit_inherits_nothing_of_the_archive(self) -> None:
        self.host.write("/root/env.service", "[Service]\nExecStart=/bin/sh -c 'env >/run/env; sleep infinity'\n")
        self.host.run("fleetctl start env.service")
        wait_for(lambda: "PATH=" in self.host.attempt("cat /run/env").stdout, 60, "the unit runs")
        self.assertNotRegex(self.host.output("cat /run/env"), "/opt/quarterdeck|LD_LIBRARY|SSL_")

    @proves()
    def test_the_agent_loads_only_the_bundled_openssl(self) -> None:
        maps = self.host.output("grep -E 'lib(ssl|crypto)' /proc/$(systemctl show -P MainPID quarterdeckd)/maps")
        self.assertEqual({Path(line.split()[-1]).parent.name for line in maps.splitlines()}, {"bundled"})

    @proves()
    def test_the_tools_run(self) -> None:
        for command in (*VERSION_COMMANDS.split(", "), "iptables -m conntrack --help", "mkfs.ext4 -q image 8M",
                        "git init -q --bare origin", "git clone -q file:///root/origin copy"):
            with self.subTest(command):
                self.host.output(f"{TOOLS}/{command}")
        self.assertIn("Failed to connect", self.host.attempt(f"{TOOLS}/git ls-remote https://127.0.0.1:1").stdout)

    @proves()
    def test_the_signatures_and_checksums_hold(self) -> None:
        for directory in ("/media/dist", CONSOLE):
            self.host.run(f"cd '{directory}' && {TOOLS}/gpgv --keyring /media/dist/quarterdeck.gpg SHA256SUMS.sig "
                          "SHA256SUMS && sha256sum --check --quiet SHA256SUMS")


class Older(Newer):
    release = "bullseye"

    @proves()
    def test_qd_names_what_to_install_and_then_works_in_a_debian_root(self) -> None:
        for name in ("qd", "tools/in_debian.sh"):
            self.host.write(f"/srv/checkout/{name}", Path(SOURCE, name).read_text())
        self.host.write("/srv/checkout/build/dev/bin/quarterdeckd", '#!/bin/sh\n. /etc/os-release\n'
                        'echo $VERSION_ID $(id -u) $(sudo id -u) $(unshare -r id -u) "$QD_JOBS" "$@"; helm')
        self.as_user("mkdir -p .local/bin; echo 'echo my helm' >.local/bin/helm; chmod +x .local/bin/helm")
        self.host.write("/etc/sudoers.d/user", "user ALL=(ALL) NOPASSWD: ALL\n")
        self.host.run("chmod -R +x /srv/checkout")
        self.assertIn("dnf install debootstrap", self.as_user("! /srv/checkout/qd run"))
        self.host.write("/usr/sbin/debootstrap", '#!/bin/sh\ncp -a /media/bookworm "$4" && mkdir "$4/etc/apt"')
        self.host.run("chmod +x /usr/sbin/debootstrap")
        for is_first in (True, False):
            output = self.as_user("QD_JOBS=3 /srv/checkout/qd node crash 2")
            self.assertIn("12 1000 0 0 3 local crash --dir /srv/checkout/.qd/local --node 2", output)
            self.assertIn("my helm", output)
            self.assertEqual("Creating a Debian 12 root" in output, is_first)
        self.assertNotIn("quarterdeck-debian", " ".join(self.host.mounts()))


if __name__ == "__main__":
    main()
