# SPDX-License-Identifier: GPL-3.0-or-later
"""The update engine and update_engine_client against a mock Omaha server. No node reboots."""
import os
import random
import re
import socket
import subprocess
import tempfile
import time
from pathlib import Path
from typing import Any

from bare_agents import BareAgent
from omaha_mocks import BEHIND_PROXY, OmahaServer, Proxy
from qdtest import FULL, Case, main, program, proves, wait_for
from small_disk import SmallDisk, own_mounts
from update_case import BUILT_IN_VERSION, USR_A, USR_B, UpdateCase, build_release, update_tool

LOG_LINE = r"\[\d{4}/\d{6}:(INFO|WARNING|ERROR):update_engine_client\.cc\(\d+\)\] .+"
STATUS_BLOCK = (r"LAST_CHECKED_TIME=\d+\nPROGRESS=[01]\.\d{6}\nCURRENT_OP=UPDATE_STATUS_\w+\n"
                r"NEW_VERSION=[\d.]+\nNEW_SIZE=\d+\n")
USR_TYPE = "5DFBF5F4-2848-4BAC-AA5E-0D9A20B745A6"
DROP_IN = "/etc/systemd/system/update-engine.service.d"


def operations(output: str) -> list[str]:
    return list(dict.fromkeys(re.findall(r"CURRENT_OP=UPDATE_STATUS_(\w+)", output)))


class OnANode(UpdateCase):
    base = "127.0.0.61"
    release: str

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.release = build_release(cls.cluster, "2.0.0", padding=1_500_000)

    def setUp(self) -> None:
        super().setUp()
        self.omaha = OmahaServer()
        self.addCleanup(self.omaha.close)
        self.configure(self.omaha.url())
        self.wait_status(1, server=self.omaha.url())
        wait_for(lambda: self.client("-reset_status").returncode == 0, 20, "an idle engine")
        self.assertEqual(self.client("-update").returncode, 1)
        self.omaha.requests.clear()

    def configure(self, server: str, more: str = "", proxy: str = "") -> None:
        self.sh(1, f"mkdir -p /etc/coreos {DROP_IN}\n"
                   f"printf 'REBOOT_STRATEGY=off\\nSERVER={server}\\n{more}' >/etc/coreos/update.conf\n"
                   f"printf '[Service]\\nEnvironment=ALL_PROXY={proxy}\\n' >{DROP_IN}/proxy.conf\n"
                   "systemctl daemon-reload; systemctl reset-failed; systemctl restart update-engine")

    def client(self, *flags: str) -> Any:
        return self.cluster.in_node(1, "env", "UPDATE_ENGINE_CLIENT_RETRY_MS=200", "update_engine_client", *flags,
                                    check=False)

    def seconds_to_next_check(self) -> float:
        return float(self.status(1).get("nextCheck") or 0) / 1000 - time.time()

    @proves("U108", "U110", "U111", "U113", "U118", "U120", "U121", "U122", "U124", "A14", "A16", "A18", "A22")
    def test_update(self) -> None:
        self.omaha.offer("2.0.0", self.release)
        application = self.sh(1, "systemd-run --quiet --unit app sleep infinity; systemctl show -p MainPID app")
        run = self.client("-update")
        self.assertEqual(run.returncode, 0, run.stderr)
        self.assertEqual(self.sh(1, "systemctl is-active --quiet app && systemctl show -p MainPID app"), application)
        self.assertEqual(self.cluster.nodes()["node-1"]["cordon"], "None")
        self.assertRegex(run.stdout, rf"\A({STATUS_BLOCK})+\Z")
        self.assertRegex(run.stderr, rf"\A({LOG_LINE}\n)+\Z")
        self.assertIn("Update succeeded -- reboot needed.", run.stderr)
        self.assertEqual((self.slot_flags(1, USR_A), self.slot_flags(1, USR_B)), ((1, 0, 1), (2, 1, 0)))
        self.assertEqual(self.omaha.events(), ["13/1", "14/1", "3/1"])
        check = self.omaha.requests[0]
        app = check[-1]
        self.assertEqual((check.get("protocol"), check.get("installsource")), ("3.0", "ondemandupdate"))
        self.assertEqual([app.get(name) for name in ("version", "track", "board", "machineid")],
                         [BUILT_IN_VERSION, "stable", "quarterdeck-local", self.status(1)["id"]])
        self.assertEqual(sorted(child.tag for child in app), ["event", "ping", "updatecheck"])
        self.assertIn(f"=UPDATE_STATUS_UPDATED_NEED_REBOOT\nNEW_VERSION=2.0.0\nNEW_SIZE={len(self.omaha.file)}",
                      self.client("-status").stdout)

        self.assertEqual(self.client("-reset_status").returncode, 0)
        self.assertIn(operations(self.client("--status").stdout), (["IDLE"], ["CHECKING_FOR_UPDATE"]))
        self.assertEqual(self.slot_flags(1, USR_B), (0, 0, 0))
        self.sh(1, "update_engine_client -watch_for_updates >/run/watch.out 2>&1 & echo $! >/run/watch.pid")
        self.addCleanup(self.sh, 1, "kill $(cat /run/watch.pid)")
        wait_for(lambda: operations(self.sh(1, "cat /run/watch.out")), 20, "the first status")
        self.assertEqual(self.client("-check_for_update").returncode, 0)
        wait_for(lambda: "NEED_REBOOT" in self.sh(1, "cat /run/watch.out"), 30, "the last status")
        self.assertEqual(operations(self.sh(1, "cat /run/watch.out"))[-4:],
                         ["UPDATE_AVAILABLE", "DOWNLOADING", "FINALIZING", "UPDATED_NEED_REBOOT"])

    @proves("U81", "U89", "U116", "U117", "U119", "A15")
    def test_checks(self) -> None:
        run = self.client("-update")
        self.assertEqual(run.returncode, 1)
        self.assertRegex(run.stderr, r"No newer version is available\n.*Update failed")
        self.wait_status(1, state="UpToDate")
        self.assertTrue(3000 < self.seconds_to_next_check() < 3901)
        wait_for(lambda: "No newer version" in self.sh(1, "journalctl -u update-engine"), 20, "the journal")

        self.omaha.status = 503
        self.assertIn("HTTP status 503", self.client("-update").stderr)
        self.assertTrue(6600 < self.seconds_to_next_check() < 7501)
        self.omaha.status, self.omaha.body = 200, b"<html>"
        self.assertIn("Bad response", self.client("-update").stderr)

        self.omaha.body, self.omaha.poll_interval = b"", 1
        group = "0a809ab1-c01c-4a6b-8ac8-6b17cb9bae09"
        self.configure(self.omaha.url(), f"GROUP={group}\\n")
        wait_for(lambda: sum(request[-1].get("track") == group and request.get("installsource") == "scheduler"
                             for request in self.omaha.requests) >= 2, 20, "timed checks for the new group")

    @proves("U139", "U142")
    def test_stopped_engine_and_unreachable_server(self) -> None:
        self.configure(self.omaha.url("user:secret@" + BEHIND_PROXY))
        row = self.wait_status(1, state="ServerUnreachable")
        self.assertIn("Connection refused", row["reason"])
        self.assertNotIn("secret", str(row))
        self.sh(1, "systemctl stop update-engine")
        self.assertEqual(self.wait_status(1, state="Stopped")["reason"], "update-engine.service is stopped")
        run = self.client("-check_for_update")
        self.assertEqual(run.returncode, 1)
        self.assertEqual(re.findall(r"Try \d/4|Giving up", run.stderr), ["Try 2/4", "Try 3/4", "Try 4/4", "Giving up"])

    @proves("U140")
    def test_proxy(self) -> None:
        proxy = Proxy()
        self.addCleanup(proxy.close)
        for scheme in ("http", "socks5"):
            self.configure(self.omaha.url(BEHIND_PROXY), proxy=f"{scheme}://127.0.0.1:{proxy.server_address[1]}")
            wait_for(lambda: f"{scheme} POST" in proxy.seen, 20, "a check through the proxy")
            version = "2.0.0" if scheme == "http" else "3.0.0"
            self.omaha.offer(version, self.release if scheme == "http" else build_release(self.cluster, version))
            self.assertEqual(self.client("-check_for_update").returncode, 0)
            self.wait_status(1, state="NeedReboot", newVersion=version)
            self.assertIn(f"{scheme} GET", proxy.seen)

    @proves()
    def test_broken_connections(self) -> None:
        self.omaha.offer("2.0.0", self.release)
        for self.omaha.has_ranges in (True, False):
            self.omaha.cuts, self.omaha.offsets = [700_000], []
            self.assertEqual(self.client("-reset_status", "-update").returncode, 0)
            self.assertEqual(self.omaha.offsets[0], 0)
            # Qt may repeat a request by itself when its connection closes.
            self.assertTrue(0 < self.omaha.offsets[-1] <= 700_000, self.omaha.offsets)

    @proves("U76", "A20")
    def test_wrong_checksum(self) -> None:
        self.omaha.offer("2.0.0", self.release)
        self.omaha.sha256 = bytes(32)
        run = self.client("-update")
        self.assertEqual(run.returncode, 1)
        self.assertIn("hash does not match", run.stderr)
        self.assertEqual(self.slot_flags(1, USR_B), (0, 0, 0))
        self.assertEqual(self.omaha.events(), ["13/1", "14/1", "3/0"])
        wait_for(lambda: "hash does not match" in self.cluster.ctl("events").stdout, 20, "the event")

    @proves()
    def test_other_users_may_only_look(self) -> None:
        # A copy, because the user may not reach the build tree.
        self.sh(1, 'cp "$(command -v update_engine_client)" /run/update_engine_client')
        self.addCleanup(self.sh, 1, "rm /run/update_engine_client")
        nobody = ("setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "/run/update_engine_client")
        self.assertRegex(self.cluster.in_node(1, *nobody, "-status").stdout, STATUS_BLOCK)
        run = self.cluster.in_node(1, *nobody, "-reset_status", check=False)
        self.assertEqual(run.returncode, 1)
        self.assertIn("Permission denied: uid 65534", run.stderr)
        wait_for(lambda: re.search("65534.*update.reset", self.cluster.ctl("audit").stdout), 20, "the audit record")
        self.assertEqual(self.client("-bogus").returncode, 1)


class Faults(Case):
    """An agent alone, with its system disk and its update state on small file systems."""

    @classmethod
    def setUpClass(cls) -> None:
        own_mounts()

    def setUp(self) -> None:
        super().setUp()
        self.omaha = OmahaServer()
        self.addCleanup(self.omaha.close)
        self.agent = BareAgent("faults", "127.0.0.69").init()
        self.addCleanup(self.agent.stop)
        self.work = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.system = SmallDisk(self.work / "system", 16)
        self.state = SmallDisk(f"{self.agent.dir}/state/update", 1)
        self.addCleanup(self.system.unmount)
        self.addCleanup(self.state.unmount)

        self.disk = self.work / "system/disk.img"
        self.disk.touch()
        os.truncate(self.disk, 20 << 20)
        for number, label in ((1, "USR-A"), (2, "USR-B")):
            subprocess.run(["sgdisk", f"-n{number}:0:+8M", f"-t{number}:{USR_TYPE}", f"-c{number}:{label}", self.disk],
                           capture_output=True, check=True)
        (self.work / "keys").mkdir()
        update_tool("release", "keygen", f"{self.work}/key", f"{self.work}/keys/key.pem")
        update_tool("release", "install", "--disk", str(self.disk), "--partition", "1", self.pack("1.0.0", 1000))
        Path(self.agent.dir, "run").mkdir(exist_ok=True)
        Path(self.agent.dir, "run/boot.env").write_text(
            f"DISK={self.disk}\nPARTITION=1\nBOARD=test\nVERSION=1.0.0\nETC={self.work}\nSHARE={self.work}/none\n"
            f"KEYS={self.work}/keys\n")
        self.omaha.offer("2.0.0", self.pack("2.0.0", 4 << 20))

    def pack(self, version: str, size: int) -> str:
        (self.work / "image").write_bytes(os.urandom(size))
        update_tool("release", "pack", "--version", version, "--board", "test", "--key", f"{self.work}/key",
                    f"{self.work}/image", f"{self.work}/{version}")
        return f"{self.work}/{version}"

    def start(self, more: str = "", flags: tuple[str, ...] = ()) -> None:
        (self.work / "update.conf").write_text(f"REBOOT_STRATEGY=off\nSERVER={self.omaha.url()}\n{more}")
        self.agent.start(*flags)

    def client(self, flag: str) -> Any:
        return subprocess.run([program("quarterdeck-update"), "update_engine_client", flag], capture_output=True,
                              text=True, timeout=120, env={**os.environ, "QD_RUN": f"{self.agent.dir}/run"})

    def progress(self) -> float:
        status = self.client("-status").stdout
        return 1 if "NEED_REBOOT" in status else float(re.findall("PROGRESS=(.*)", status)[0])

    def boots(self) -> str:
        """The version that a copy of the disk boots. It must not have to skip a damaged slot."""
        subprocess.run(["cp", self.disk, self.work / "copy.img"], check=True)
        run = subprocess.run([program("quarterdeck-update"), "release", "boot", "--disk", self.work / "copy.img",
                              "--keys", self.work / "keys"], capture_output=True, text=True, check=True)
        self.assertEqual(run.stderr, "")
        return str(re.findall("VERSION=(.*)", run.stdout)[0])

    @proves("U76")
    def test_full_disk(self) -> None:
        self.start()
        for disk, leave in ((self.state, 0), (self.system, 1 << 20)):
            disk.fill(leave)
            run = self.client("-update")
            self.assertEqual(run.returncode, 1)
            self.assertIn("No space left on device", run.stderr)
            self.assertEqual(self.boots(), "1.0.0")
            disk.empty()
        self.assertEqual(self.client("-update").returncode, 0)
        self.assertEqual(self.boots(), "2.0.0")

    @proves("U117")
    def test_log_reaches_journald(self) -> None:
        self.check_log_reaches_journald("--unit-engine", f"{self.work}/no-systemd")

    @proves("U117")
    def test_log_reaches_journald_beside_the_unit_engine(self) -> None:
        self.check_log_reaches_journald()

    def check_log_reaches_journald(self, *flags: str) -> None:
        run = SmallDisk("/run", 1)  # in this process's own mount namespace
        self.addCleanup(run.unmount)
        os.makedirs("/run/systemd/journal")
        journald = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        journald.bind("/run/systemd/journal/socket")
        journald.settimeout(60)
        Path(self.agent.log_path()).touch()
        stderr = os.stat(self.agent.log_path())
        self.agent.environment = {"JOURNAL_STREAM": f"{stderr.st_dev}:{stderr.st_ino}"}
        self.start(flags=flags)
        self.client("-check_for_update")
        self.assertRegex(journald.recv(9000).decode(), r"(?s)OBJECT_SYSTEMD_UNIT=update-engine.service\n.*Checking")
        self.assertNotIn("Checking for an update", self.agent.log())

    @proves()
    def test_kills(self) -> None:
        generator = random.Random(19)
        self.start("RATE_LIMIT=300K\n")
        self.client("-check_for_update")
        record = Path(self.agent.dir, "state/update/engine.json")
        wait_for(lambda: record.exists() and re.search('"syncedBytes": [1-9]|"staged": true', record.read_text()), 30,
                 "a checkpoint")
        for _ in range(40 if FULL else 4):
            self.agent.kill()
            version = self.boots()
            self.assertIn(version, ("1.0.0", "2.0.0"))
            self.start("RATE_LIMIT=20M\n")
            needs_reboot = "NEED_REBOOT" in self.client("-status").stdout
            self.assertTrue(needs_reboot or version == "1.0.0")
            if needs_reboot:  # a pending report starts a check, which may have staged it since
                self.assertEqual(self.boots(), "2.0.0")
                wait_for(lambda: self.client("-reset_status").returncode == 0, 20, "a reset")
            self.client("-check_for_update")
            goal = generator.uniform(0, 1.3)  # beyond 1: during or after the activation
            wait_for(lambda: self.progress() >= min(goal, 1), 30, "the moment of the kill")
        self.assertEqual(self.client("-update").returncode, 0)
        self.assertEqual(self.boots(), "2.0.0")
        self.assertNotIn("3/0", self.omaha.events())
        self.assertIn("Resuming at byte", self.agent.log())


if __name__ == "__main__":
    main()
