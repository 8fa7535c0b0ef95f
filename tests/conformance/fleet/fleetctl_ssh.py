# SPDX-License-Identifier: GPL-3.0-or-later
"""fleetctl by SSH, where it has an endpoint and no profile: each node has Debian's sshd, as a global unit."""
import os
import re
import select
import socket
import subprocess
import termios

from local_cluster import LocalCluster
from qdtest import Case, main, program, proves, wait_for
from user_io import CONTROLS, RAW_CONTROLS, on_terminal

PORT = "2222"
NO_AGENT = ("Failed building SSH client: SSH_AUTH_SOCK environment variable is not set. Verify ssh-agent is running. "
            "See https://github.com/coreos/fleet/blob/master/Documentation/using-the-client.md for help.\n")
NOT_AUTHORISED = ("Failed building SSH client: ssh: handshake failed: ssh: unable to authenticate, attempted methods "
                  "[none publickey], no supported methods remain\n")
SSHD = """[Unit]
Description=SSH server
[Service]
ExecStartPre=/bin/mkdir -p /run/sshd
ExecStart=/usr/sbin/sshd -D -e -f {dir}/sshd-%m
[X-Fleet]
Global=true
"""
CONFIGURATION = """Port {port}
ListenAddress {address}
HostKey {dir}/host
AuthorizedKeysFile {dir}/authorized_keys
SetEnv PATH={dir}:/usr/bin:/bin HOME={dir}
StrictModes no
UsePAM no
PermitRootLogin yes
PidFile none
"""
HELLO = "[Unit]\nDescription=Hello World\n[Service]\nExecStart=/bin/sh -c 'while true; do echo Hello World; sleep 0.1; done'\n"


class FleetctlSsh(Case):
    @classmethod
    def setUpClass(cls):
        # With the default of 5 s, a short stall makes a node lose its units.
        cls.cluster = LocalCluster(3, "127.0.0.85").start("--presence-ttl", "10")
        cls.dir = cls.cluster.dir
        cls.fleetctl = os.path.join(cls.dir, "fleetctl")
        os.symlink(program("qdctl"), cls.fleetctl)
        cls.agent = subprocess.Popen(["ssh-agent", "-D", "-a", cls.path("agent")], stdout=subprocess.DEVNULL)
        for name in ("host", "user", "stranger"):
            subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", cls.path(name)], check=True)
        os.rename(cls.path("user.pub"), cls.path("authorized_keys"))
        for node in cls.cluster.nodes().values():
            cls.write("sshd-" + node["id"], CONFIGURATION.format(port=PORT, address=node["address"], dir=cls.dir))
        cls.run_fleetctl("start", cls.write("sshd.service", SSHD.format(dir=cls.dir)))
        cls.run_fleetctl("start", cls.write("hello.service", HELLO))
        for address in cls.cluster.addresses:
            wait_for(lambda to=address: cls.listens(to), 20, f"an SSH server at {address}")

    @classmethod
    def tearDownClass(cls):
        cls.agent.terminate()
        cls.agent.wait()
        cls.cluster.stop()

    @classmethod
    def path(cls, name):
        return os.path.join(cls.dir, name)

    @classmethod
    def write(cls, name, text):
        with open(cls.path(name), "w", encoding="utf-8") as file:
            file.write(text)
        return cls.path(name)

    @staticmethod
    def listens(address):
        try:
            with socket.create_connection((address, int(PORT)), 1):
                return True
        except OSError:
            return False

    @classmethod
    def environment(cls, **more):
        """What a person has set who works with this cluster; None takes something back."""
        said = {"HOME": cls.dir, "FLEETCTL_ENDPOINT": f"http://{cls.cluster.addresses[0]}:49153",
                "FLEETCTL_SSH_USERNAME": "root", "SSH_AUTH_SOCK": cls.path("agent"), **more}
        return {name: value for name, value in {**os.environ, **said}.items() if value is not None}

    @classmethod
    def run_fleetctl(cls, *words, answer="", **environment):
        return subprocess.run([cls.fleetctl, *words], input=answer, capture_output=True, text=True, timeout=60,
                              env=cls.environment(**environment), check=False)

    def ssh(self, *words, **options):
        return self.run_fleetctl("ssh", "--ssh-port", PORT, *words, **options)

    @staticmethod
    def watches_for_life():
        """Whether a client's connection to an SSH server has a timer that asks for signs of life (tr 02)."""
        with open("/proc/net/tcp", encoding="ascii") as file:
            rows = [line.split() for line in file]
        return any(row[2].endswith(f":{int(PORT):04X}") and row[5].startswith("02:") for row in rows[1:])

    def add_key(self, name):
        subprocess.run(["ssh-add", "-q", "-D"], env=self.environment(), check=True, stderr=subprocess.DEVNULL)
        subprocess.run(["ssh-add", "-q", self.path(name)], env=self.environment(), check=True)

    def machine(self, unit="hello.service"):
        return self.cluster.units()[unit]["machineId"]

    # AF-4

    @proves("F22", "F23", "F25")
    def test_1_without_a_key_nobody_comes_in(self):
        none = self.ssh("hello", "true", SSH_AUTH_SOCK=None)
        self.assertEqual((none.returncode, none.stderr), (1, NO_AGENT))
        self.add_key("stranger")
        wrong = self.ssh("hello", "true", FLEETCTL_STRICT_HOST_KEY_CHECKING="false")
        self.assertEqual((wrong.returncode, wrong.stderr), (1, NOT_AUTHORISED))

    @proves("F21", "F24")
    def test_2_a_new_host_key_is_asked_about_once(self):
        self.add_key("user")
        refused = self.ssh("hello", "true", answer="no\n")
        self.assertEqual(refused.returncode, 1)
        self.assertRegex(refused.stderr, r"^The authenticity of host '\[127\.[0-9.]+\]:2222' can't be established\.\n"
                                         r"ssh-ed25519 key fingerprint is ([0-9a-f]{2}:){15}[0-9a-f]{2}\.\n"
                                         r"Are you sure you want to continue connecting \(yes/no\)\? "
                                         r"Host key verification failed\.\n")
        accepted = self.ssh("hello", "cat", answer="yes\nwhat follows is for cat\n")
        self.assertEqual((accepted.returncode, accepted.stdout), (0, "what follows is for cat\n"))
        self.assertRegex(accepted.stderr, r"Warning: Permanently added '\[127\.[0-9.]+\]:2222' \(ssh-ed25519\) to the list "
                                          r"of known hosts\.\n$")
        again = self.ssh("hello", "true")
        self.assertEqual((again.returncode, again.stderr), (0, ""))

        known = self.path(".fleetctl/known_hosts")
        with open(known, encoding="utf-8") as file:
            right = file.read()
        with open(self.path("stranger.pub"), encoding="utf-8") as file:
            other = file.read().split()[1]
        self.write(known, re.sub(r"(ssh-ed25519) \S+", rf"\1 {other}", right))
        changed = self.ssh("hello", "true")
        self.write(known, right)
        self.assertEqual(changed.returncode, 1)
        self.assertIn("WARNING: REMOTE HOST IDENTIFICATION HAS CHANGED!", changed.stderr)

    @proves("F20", "F26")
    def test_3_a_command_runs_where_the_unit_is(self):
        self.add_key("user")
        run = self.ssh("hello", "cat", "/etc/machine-id;", "echo", "beside", ">&2", answer="yes\n")
        self.assertEqual((run.returncode, run.stdout), (0, self.machine() + "\n"))
        self.assertTrue(run.stderr.endswith("beside\n"), run.stderr)
        self.assertEqual(self.ssh("hello", "false").returncode, 1)
        self.assertEqual(self.ssh("--unit=hello", "exit", "7").returncode, 7)
        self.assertEqual(self.ssh("-A", "hello", "ssh-add", "-l").stdout.split()[-1], "(ED25519)")
        for words, complaint in ((["nobody"], "Unable to proceed: could not find matching unit or machine\n"),
                                 (["--unit=sshd"], "Unable to proceed: global units unsupported\n"),
                                 (["--unit=hello", "--machine=0"], "Both machine and unit flags provided, please specify "
                                                                   "only one.\n")):
            wrong = self.ssh(*words)
            self.assertEqual((wrong.returncode, wrong.stderr), (1, complaint))

    @proves("F19")
    def test_4_a_shell_on_a_machine_has_a_terminal(self):
        self.add_key("user")
        machine = self.machine()
        ours, theirs = os.openpty()
        self.addCleanup(os.close, ours)
        self.addCleanup(os.close, theirs)
        termios.tcsetwinsize(theirs, (33, 91))
        before = termios.tcgetattr(theirs)
        shell = subprocess.Popen([self.fleetctl, "ssh", "--ssh-port", PORT, machine[:8]], stdin=theirs, stdout=theirs,
                                 stderr=theirs, env=self.environment(FLEETCTL_STRICT_HOST_KEY_CHECKING="false"))
        self.addCleanup(shell.kill)
        said = b""
        os.write(ours, b"stty size; cat /etc/machine-id\n")

        def hear():
            nonlocal said
            while select.select([ours], [], [], 0)[0]:
                said += os.read(ours, 4096)
            return said
        wait_for(lambda: machine.encode() in hear(), 30, "the shell's answer")
        # Should the machine die without a word, the connection notices it.
        wait_for(self.watches_for_life, 10, "a connection with a keepalive timer")
        os.write(ours, b"exit\n")
        wait_for(lambda: hear() and shell.poll() is not None, 30, "the shell's end")
        self.assertIn(b"33 91\r\n" + machine.encode() + b"\r\n", said)
        self.assertEqual(shell.returncode, 0)
        self.assertEqual(termios.tcgetattr(theirs), before)

    # AF-17

    @proves("F62", "F64")
    def test_5_status_and_journal_come_from_the_units_machine(self):
        self.add_key("user")
        place = ["--ssh-port", PORT, "hello"]
        status = self.run_fleetctl("status", *place, answer="yes\n")
        self.assertEqual(status.returncode, 0, status.stderr)
        self.assertRegex(status.stdout, r"Main PID: \d+ \(sh\)")
        journal = self.run_fleetctl("journal", "--lines=3", "--output=cat", *place)
        self.assertEqual(journal.stdout, "Hello World\n" * 3, journal.stderr)

    @proves()
    def test_5b_a_remote_status_is_escaped_on_a_terminal(self):
        self.add_key("user")
        self.write("odd.service", f"[Unit]\nDescription={CONTROLS}\n[Service]\nExecStart=/bin/sleep 900\n")
        self.assertEqual(self.run_fleetctl("start", self.path("odd.service")).returncode, 0)
        self.addCleanup(self.run_fleetctl, "destroy", "odd.service")
        shown = on_terminal(self.fleetctl, "--strict-host-key-checking=false", "status", "--ssh-port", PORT, "odd",
                            env=self.environment())
        self.assertIn(b"A\\x1b[2J", shown)
        self.assertEqual([raw for raw in [b"\x1b", *RAW_CONTROLS] if raw in shown], [])

    @proves("F82")
    def test_6_a_tunnel_leads_to_what_its_server_can_reach(self):
        self.add_key("user")
        tunnel = {"FLEETCTL_TUNNEL": f"{self.cluster.addresses[1]}:{PORT}", "FLEETCTL_STRICT_HOST_KEY_CHECKING": "false"}
        directly = self.run_fleetctl("list-machines").stdout
        self.assertEqual(len(directly.splitlines()), 4)
        through = self.run_fleetctl("list-machines", **tunnel)
        self.assertEqual((through.stdout, through.stderr), (directly, ""))
        # Without an endpoint it is the local socket at the far side, by the fleetctl there.
        tunnel["FLEETCTL_ENDPOINT"] = None
        socket_there = self.run_fleetctl("list-machines", **tunnel)
        self.assertEqual((socket_there.stdout, socket_there.stderr), (directly, ""))
        beyond = self.ssh("hello", "cat", "/etc/machine-id", **tunnel)
        self.assertEqual((beyond.stdout, beyond.stderr), (self.machine() + "\n", ""))
        lost = self.run_fleetctl("--tunnel", f"{self.cluster.addresses[1]}:1", "list-machines")
        self.assertEqual(lost.returncode, 1)
        self.assertIn("failed initializing SSH client: dial tcp ", lost.stderr)


if __name__ == "__main__":
    main()
