# SPDX-License-Identifier: GPL-3.0-or-later
"""qdctl.exe with a real sshd and ssh-agent, and in a console."""
import getpass
import json
import os
import random
import re
import select
import shutil
import socket
import subprocess
import termios
from pathlib import Path
from typing import Any

from local_cluster import LocalCluster
from qdtest import BUILD, Case, main, wait_for
from wine import Wine, windows_path

PROGRAMS = f"{BUILD}-windows/bin"
SSH_PORT, AGENT_PORT = 2222, 2223
PASSPHRASE = "芝麻-sésame"


def listens(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


class SshAndConsole(Case):
    cluster: LocalCluster
    wine: Wine
    keys: Path

    @classmethod
    def spawn(cls, *words: str | Path, **streams: Any) -> subprocess.Popen[bytes]:
        process = cls.enterClassContext(subprocess.Popen(words, **streams))
        cls.addClassCleanup(process.kill)
        return process

    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = LocalCluster(1, "127.0.0.151").start()
        cls.addClassCleanup(cls.cluster.stop)
        config = Path(cls.cluster.dir, "windows")
        shutil.copytree(f"{cls.cluster.dir}/console", config)
        profile = json.loads((config / "profiles/local.json").read_text())
        (config / "profiles/gate.json").write_text(json.dumps({**profile, "name": "gate", "via": "gate"}))
        shutil.copy(config / "keys/local.key", config / "keys/gate.key")
        cls.wine = cls.enterClassContext(Wine([Path(cls.cluster.dir)]))
        cls.wine.use_build()
        cls.wine.start()
        cls.keys = cls.wine.home / ".ssh"
        cls.keys.mkdir()
        for name, passphrase in (("host", ""), ("钥匙", ""), ("locked", PASSPHRASE)):
            subprocess.run(["ssh-keygen", "-qa1", "-ted25519", "-N", passphrase, "-f", cls.keys / name], check=True)
        (cls.keys / "authorized").write_text("".join(file.read_text() for file in cls.keys.glob("*.pub")))
        os.makedirs("/run/sshd", exist_ok=True)
        options = ["ListenAddress 127.0.0.1", f"ListenAddress {cls.cluster.addresses[0]}", "StrictModes no",
                   f"AuthorizedKeysFile {cls.keys}/authorized", "PidFile none", f"SetEnv HOME={cls.keys}"]
        cls.spawn("/usr/sbin/sshd", "-Df/dev/null", f"-p{SSH_PORT}", "-h", cls.keys / "host",
                  *(f"-o{option}" for option in options))
        wait_for(lambda: listens(SSH_PORT), 20, "sshd")

    def command(self, *words: str) -> list[str]:
        return self.wine.command(f"{PROGRAMS}/qdctl.exe", "--config", windows_path(f"{self.cluster.dir}/windows"),
                                 *words)

    def qdctl(self, *words: str, stdin: bytes = b"") -> bytes:
        done = subprocess.run(self.command(*words), input=stdin, capture_output=True, timeout=120)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def via(self, *lines: str) -> list[str]:
        settings = [*lines, "HostName 127.0.0.1", f"Port {SSH_PORT}", f"User {getpass.getuser()}",
                    "StrictHostKeyChecking accept-new"]
        (self.keys / "config").write_text("\r\n".join(settings), encoding="utf-16")
        return ["--profile", "gate", "node", "list"]

    def remotely(self, script: str) -> list[str]:
        return ["--profile", "local", "fleet", f"--ssh-username={getpass.getuser()}", r"--ssh-key-file=~\.ssh\钥匙",
                "--strict-host-key-checking=false", "ssh", f"--ssh-port={SSH_PORT}",
                self.cluster.nodes()["node-1"]["id"], script]

    def open_console(self, *words: str) -> subprocess.Popen[bytes]:
        self.terminal, device = os.openpty()
        self.addCleanup(os.close, self.terminal)
        self.addCleanup(os.close, device)
        termios.tcsetwinsize(device, (30, 150))
        return self.spawn("setsid", "--ctty", *self.command(*words), stdin=device, stdout=device, stderr=device)

    def respond(self, awaited: str, keys: str = "") -> str:
        """Returns what the console has shown since the last call."""
        screen = b""
        while awaited.encode() not in re.sub(rb"\x1b\[[?\d;]*\w", b"", screen):
            self.assertTrue(select.select([self.terminal], [], [], 60)[0], screen)
            screen += os.read(self.terminal, 4096)
        wait_for(lambda: not keys or not termios.tcgetattr(self.terminal)[3] & termios.ICANON, 20, "Wine to read keys")
        os.write(self.terminal, keys.encode())
        return screen.decode(errors="replace")

    def test_the_agent_is_found_at_its_pipe(self) -> None:
        agent = f"{self.cluster.dir}/agent"
        self.spawn("ssh-agent", "-Da", agent, stdout=subprocess.DEVNULL)
        wait_for(Path(agent).exists, 20, "ssh-agent")
        subprocess.run(["ssh-add", "-q", self.keys / "钥匙"], env={"SSH_AUTH_SOCK": agent}, check=True)
        self.spawn("ssh", "-qNFnone", f"-p{SSH_PORT}", "-i", self.keys / "钥匙", "-oStrictHostKeyChecking no",
                   "-oUserKnownHostsFile /dev/null", f"-L127.0.0.1:{AGENT_PORT}:{agent}", "127.0.0.1")
        wait_for(lambda: listens(AGENT_PORT), 20, "the agent's port")
        relay = self.spawn(*self.wine.command(f"{PROGRAMS}/qd-relay.exe", str(AGENT_PORT), "openssh-ssh-agent"),
                           stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.addCleanup(relay.communicate)
        self.assertEqual(relay.stdout and relay.stdout.readline(), b"listening\n")
        self.assertIn(b"node-1", self.qdctl(*self.via()))
        self.assertIn(b"node-1", self.qdctl(*self.via(r"IdentityAgent \\.\pipe\openssh-ssh-agent")))

    def test_a_proxy_command_carries_the_session(self) -> None:
        proxy = f"ProxyCommand '{windows_path(PROGRAMS)}/qd-relay' {SSH_PORT}"
        words = self.via(proxy, "Port 1", r"IdentityFile ~\.ssh\钥匙", "UserKnownHostsFile /dev/null")
        self.assertIn(b"node-1", self.qdctl(*words))

    def test_prompts_take_a_host_key_and_hide_a_passphrase(self) -> None:
        (self.keys / "known_hosts").unlink(missing_ok=True)
        process = self.open_console(*self.via("IdentityFile ~/.ssh/locked", "StrictHostKeyChecking ask"))
        self.respond("(yes/no)?", "yes\r")
        self.respond("locked':", PASSPHRASE + "\r")
        self.assertNotIn("same", self.respond("node-1"))
        self.assertEqual(process.wait(60), 0)
        self.assertIn((self.keys / "host.pub").read_text().split()[1], (self.keys / "known_hosts").read_text())

    def test_standard_streams_are_binary(self) -> None:
        data = b"\r\n\x1a\n" + random.Random(1).randbytes(1 << 20)
        self.assertTrue(self.qdctl(*self.remotely("cat"), stdin=data) == data)

    def test_a_remote_terminal_gets_the_size_and_control_keys(self) -> None:
        """Not Ctrl+C: in raw mode, Wine's console drops it and all later keys."""
        process = self.open_console(*self.remotely(
            "trap 'exit 7' INT; stty intr ^G; stty size | tr ' ' x; read word; echo got-$word; read word"))
        self.respond("30x150", "é\r")
        self.respond("got-é", "\x07")
        self.assertEqual(process.wait(60), 7)

    def test_the_repl_escapes_data_and_survives_ctrl_c(self) -> None:
        process = self.open_console("--profile", "local", "repl")
        self.respond(">", "print(String.fromCharCode(27, 233)); for (;;);\r")
        self.respond(r"\x1bé")
        os.write(self.terminal, b"\x03")
        self.respond("Interrupted", "exit(7)\r")
        self.assertEqual(process.wait(60), 7)


if __name__ == "__main__":
    main()
