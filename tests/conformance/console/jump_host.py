# SPDX-License-Identifier: GPL-3.0-or-later
"""SSH against a real sshd: jump hosts, known_hosts compared with OpenSSH's client, and keys with a passphrase."""
import getpass
import os
import pty
import re
import select
import socket
import subprocess
import termios
from pathlib import Path

from client_case import ClientCase
from local_cluster import LocalCluster
from qdtest import main, on_test_net, program, proves, wait_for

HOST, PORT = on_test_net("127.0.0.150"), 2222
USER = getpass.getuser()
VIA = f"{USER}@{HOST}:{PORT}"
LISTED = f"[{HOST}]:{PORT}"
PASSPHRASE = "open sesame"
SSHD_CONFIG = """Port {port}
ListenAddress {host}
ListenAddress {node}
HostKey {keys}/host
HostKey {keys}/host-ecdsa
AuthorizedKeysFile {keys}/authorized_keys
SetEnv HOME={keys}
StrictModes no
UsePAM no
PermitRootLogin yes
PermitUserRC no
PidFile none
"""
KEY_OPTIONS = {
    "host": ["-t", "ed25519", "-N", ""],
    "host-ecdsa": ["-t", "ecdsa", "-N", ""],
    "stranger": ["-t", "ed25519", "-N", ""],
    "locked-stranger": ["-t", "ed25519", "-a", "1", "-N", PASSPHRASE],
    "user": ["-t", "ed25519", "-N", ""],
    "locked": ["-t", "ed25519", "-a", "1", "-N", PASSPHRASE],
    "locked-pem": ["-t", "ecdsa", "-m", "PEM", "-N", PASSPHRASE],
}


def listens(address):
    with socket.socket() as probe:
        return probe.connect_ex((address, PORT)) == 0


class Terminal:
    """qdctl on a pseudo-terminal."""

    def __init__(self, case, *words):
        self.master, self.slave = pty.openpty()
        case.addCleanup(os.close, self.master)
        case.addCleanup(os.close, self.slave)
        self.process = case.spawn("setsid", "--ctty", "--wait", program("qdctl"), *words, stdin=self.slave,
                                  stdout=self.slave, stderr=self.slave)
        self.text = ""

    def read(self):
        while select.select([self.master], [], [], 0)[0]:
            self.text += os.read(self.master, 4096).decode()
        return self.text

    def respond(self, prompt, keys):
        wait_for(lambda: prompt in self.read(), 30, f"the prompt {prompt!r}")
        os.write(self.master, keys.encode())

    def finish(self):
        wait_for(lambda: self.read() and self.process.poll() is not None, 30, "the end of qdctl")
        self.read()
        return self.process.returncode

    def echoes(self):
        return bool(termios.tcgetattr(self.slave)[3] & termios.ECHO)


class JumpHost(ClientCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = LocalCluster(3, "127.0.0.151").start()
        cls.keys = Path(cls.cluster.dir) / "ssh"
        cls.keys.mkdir()
        for name, options in KEY_OPTIONS.items():
            subprocess.run(["ssh-keygen", "-q", *options, "-f", cls.keys / name], check=True)
        (cls.keys / "authorized_keys").write_text("\n".join(map(cls.public, ("user", "locked", "locked-pem"))))
        (cls.keys / "locked-pem.pub").unlink()
        (cls.keys / "sshd_config").write_text(
            SSHD_CONFIG.format(port=PORT, host=HOST, node=cls.cluster.addresses[0], keys=cls.keys))
        os.makedirs("/run/sshd", exist_ok=True)

    @classmethod
    def tearDownClass(cls):
        cls.cluster.stop()

    @classmethod
    def public(cls, name):
        return " ".join((cls.keys / f"{name}.pub").read_text().split()[:2])

    def setUp(self):
        super().setUp()
        (self.home / ".ssh").mkdir()
        self.known_hosts = self.home / ".ssh/known_hosts"
        self.known_hosts.write_text(f"{LISTED} {self.public('host')}\n")
        self.configure("user")
        self.start_sshd()

    def configure(self, key, *lines):
        identity = [f"IdentityFile {self.keys / key}"] if key else []
        (self.home / ".ssh/config").write_text("\n".join(["GlobalKnownHostsFile none", *identity, *lines]))

    def start_sshd(self, *options):
        self.sshd = self.spawn("/usr/sbin/sshd", "-D", "-E", self.home / "sshd.log", "-f", self.keys / "sshd_config",
                               *options)
        wait_for(lambda: listens(HOST) and listens(self.cluster.addresses[0]), 20, "sshd")

    def stop_sshd(self):
        """Ends the server with its sessions."""
        sessions = Path(f"/proc/{self.sshd.pid}/task/{self.sshd.pid}/children").read_text().split()
        self.sshd.terminate()
        self.sshd.wait(30)
        self.execute("kill", *sessions)

    def fleet_ssh_words(self, key, *flags):
        machine = self.cluster.nodes()["node-1"]["id"]
        return ["--config", f"{self.cluster.dir}/console", "fleet", f"--ssh-username={USER}",
                f"--ssh-key-file={self.keys / key}", *flags, "ssh", f"--ssh-port={PORT}", machine, "echo", "inside"]

    @proves("OPS18")
    def test_a_profile_keeps_its_jump_host(self):
        self.assertEqual(self.pair("--via", VIA).stderr, "")
        self.assertEqual(self.profiles()[0]["via"], VIA)
        value = "0123456789" * 90_000
        self.qdctl("store", "set", "/large", "--stdin", stdin=value)
        self.assertEqual(self.qdctl("store", "get", "/large").stdout.strip(), value)
        self.run_script()
        self.assertIn(self.cluster.addresses[0], self.qdctl("fleet", "list-machines").stdout)
        self.assertEqual(self.profiles()[0]["via"], VIA)  # also after it has learnt the other addresses
        self.stop_sshd()
        self.assertIn(f"jump host {VIA}: Connection refused", self.qdctl("node", "list", status=3).stderr)

    @proves()
    def test_a_script_logs_in_to_provision_and_never_prompts(self):
        self.stop_sshd()
        self.start_sshd("-o", "ForceCommand=echo reached >&2; exit 1")
        self.known_hosts.write_text("")
        for accepts, expected in (("false", "cannot prompt"), ("true", "reached")):
            code = f'cluster.provision.add({{workers: ["{VIA}"], plan: true, acceptNewHostKeys: {accepts}}})'
            self.assertIn(expected, self.qdctl("--config", f"{self.cluster.dir}/console", "run", "--allow-net", HOST,
                                               "-e", code, status=1).stderr)

    @proves()
    def test_the_ssh_configuration_and_the_agent_are_used(self):
        (self.home / ".ssh/extra").write_text(f"Host bastion\n HostName {HOST}\n Port {PORT}\n User {USER}\n")
        (self.home / ".ssh/own key").write_bytes((self.keys / "user").read_bytes())
        self.configure("locked-stranger", 'IdentityFile "~/.ssh/own key"', "Include extra")
        self.pair("--via", "bastion")
        self.configure(None, "Include extra")
        self.assertIn("no key file and no ssh-agent", self.qdctl("node", "list", status=1).stderr)
        (self.home / ".ssh/own key").rename(self.home / ".ssh/id_ed25519")
        self.qdctl("node", "list")

        agent = self.home / "agent"
        self.spawn("ssh-agent", "-D", "-a", agent, stdout=subprocess.DEVNULL)
        wait_for(lambda: self.execute("ssh-add", self.keys / "user", SSH_AUTH_SOCK=agent).returncode == 0, 10, "agent")
        self.configure("stranger", "Include extra")
        self.qdctl("node", "list", SSH_AUTH_SOCK=agent)
        self.configure("stranger", "IdentitiesOnly yes", "Include extra")
        self.qdctl("node", "list", status=1, SSH_AUTH_SOCK=agent)
        self.configure("locked", f"IdentityAgent {agent}", "Include extra")
        self.qdctl("node", "list")

        hop = " ".join(map(str, self.openssh("-W", "%h:%p")))
        self.configure("user", f"ProxyCommand {hop}", "Include extra")
        self.qdctl("node", "list")

    @proves()
    def test_configurations_that_openssh_accepts(self):
        self.pair("--via", VIA)
        agent = self.home / "agent"
        self.spawn("ssh-agent", "-D", "-a", agent, stdout=subprocess.DEVNULL)
        others = [self.home / f"other{i}" for i in range(8)]  # more than the server's MaxAuthTries
        for key in others:
            subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key], check=True)
        wait_for(lambda: self.execute("ssh-add", *others, self.keys / "user", SSH_AUTH_SOCK=agent).returncode == 0,
                 10, "agent")
        public = self.home / f"{os.getuid()}-{HOST}.pub"
        public.write_text(self.public("user"))
        variables = {"KEYS": self.keys, "RUNTIME": self.home}
        from_agent = ["IdentityAgent ${RUNTIME}/agent", f"IdentityFile {self.home}/%i-%k.pub"]
        for lines in (["IdentityFile ${KEYS}/user"], from_agent, [*from_agent, "IdentitiesOnly yes"],
                      ["Match exec false", "HostKeyAlias wrong", f'Match exec "test %h:%p = {HOST}:{PORT}"',
                       f"IdentityFile {self.keys}/user"]):
            with self.subTest(lines):
                self.configure(None, f"UserKnownHostsFile {self.known_hosts}", *lines)
                peer = self.execute("ssh", "-F", self.home / ".ssh/config", f"ssh://{VIA}", "true", **variables)
                self.assertEqual(peer.returncode, 0, peer.stderr)
                self.qdctl("node", "list", **variables)
        self.configure("locked-stranger", f"IdentityAgent {agent}", "IdentitiesOnly yes")
        self.assertIn("accepts none of the keys", self.qdctl("node", "list", status=1).stderr)

    @proves()
    def test_a_user_certificate_is_offered(self):
        self.pair("--via", VIA)
        self.stop_sshd()
        self.start_sshd("-o", f"TrustedUserCAKeys={self.keys}/stranger.pub")
        askpass = self.home / "askpass"
        askpass.write_text(f"#!/bin/sh\necho {PASSPHRASE}\n")
        askpass.chmod(0o700)
        prompt = {"SSH_ASKPASS": askpass, "SSH_ASKPASS_REQUIRE": "force"}
        listed = []
        for kind, passphrase in (("ed25519", ""), ("rsa", ""), ("ecdsa", PASSPHRASE)):
            key = self.home / kind
            sign = ["ssh-keygen", "-q", "-s", self.keys / "stranger", "-I", "test", "-n", USER]
            subprocess.run(["ssh-keygen", "-q", "-t", kind, "-a", "1", "-N", passphrase, "-f", key], check=True)
            self.configure(key)
            subprocess.run([*sign, "-V", "-2d:-1d", f"{key}.pub"], check=True)
            self.assertIn(f"{key} with a certificate", self.qdctl("node", "list", status=1).stderr)
            subprocess.run([*sign, f"{key}.pub"], check=True)
            self.qdctl("node", "list", **prompt)
            os.rename(f"{key}-cert.pub", f"{key}.signed")
            listed.append(f"CertificateFile ~/{kind}.signed")
            self.configure(key, *listed)
            self.qdctl("node", "list", **prompt)
        self.configure("user", *listed, f"CertificateFile {askpass}", "CertificateFile ~/absent")
        self.qdctl("node", "list")

    @proves()
    def test_each_failure_names_its_cause(self):
        words = self.pair_words()

        def assert_fails(status, text, via=VIA):
            self.assertIn(text, self.qdctl(*words, "--via", via, status=status).stderr)

        assert_fails(2, "expected [USER@]HOST[:PORT]", "a b")
        assert_fails(3, "Connection refused", f"{HOST}:1")
        for key, text in (("stranger", "accepts none of the keys (tried"), ("missing", "cannot read the private key"),
                          ("locked-stranger", "accepts none of the keys"), ("locked", "no terminal to prompt on")):
            self.configure(key)
            assert_fails(1, text)
        self.configure("user", 'User "')
        assert_fails(1, "config line 3: unclosed quote")
        self.configure("user")
        closed = self.qdctl("pair", words[1], "--address", f"{HOST}:1", "--via", VIA, status=3)
        self.assertIn(f"cannot reach {HOST}:1: Connection refused", closed.stderr)
        self.stop_sshd()
        self.start_sshd("-o", "AllowTcpForwarding no")
        assert_fails(1, "does not allow forwarding")
        self.assertEqual(self.profiles(), [])
        self.qdctl(*words)  # the token is still unused

    @proves()
    def test_a_new_host_key_needs_consent(self):
        self.known_hosts.unlink()
        fingerprint = self.execute("ssh-keygen", "-l", "-f", self.keys / "host.pub").stdout.split()[1]
        words = self.pair_words("--via", VIA)
        self.assertIn(f"{fingerprint}) is unknown", self.qdctl(*words, status=1).stderr)
        for answer, status in (("no\n", 1), ("yes\n", 0)):
            self.assertFalse(self.known_hosts.exists())
            terminal = Terminal(self, *words)
            terminal.respond("(yes/no)? ", answer)
            self.assertEqual(terminal.finish(), status, terminal.text)
            self.assertIn(fingerprint, terminal.text)
        self.assertEqual(self.openssh_verdict(), "known")
        self.known_hosts.unlink()
        self.configure("user", "StrictHostKeyChecking yes")
        self.assertIn("StrictHostKeyChecking is on", self.qdctl("node", "list", status=1).stderr)
        self.configure("user", "StrictHostKeyChecking accept-new", "HashKnownHosts yes")
        self.qdctl("node", "list")
        self.assertEqual((self.known_hosts.read_text()[:3], self.openssh_verdict()), ("|1|", "known"))

    def openssh(self, *options):
        settings = ["BatchMode=yes", "IdentityAgent=none", "GlobalKnownHostsFile=none", "UpdateHostKeys=no",
                    f"UserKnownHostsFile={self.known_hosts}", "StrictHostKeyChecking=yes"]
        return ["ssh", "-F", "none", "-i", self.keys / "user", *(f"-o{each}" for each in settings), *options,
                f"ssh://{VIA}"]

    @staticmethod
    def verdict(run):
        text = run.stderr.lower()
        return "known" if run.returncode == 0 else next(
            (word for word in ("revoked", "has changed") if word in text), "new" if "known" in text else text)

    def openssh_verdict(self):
        return self.verdict(self.execute(*self.openssh(), "true"))

    @proves()
    def test_known_hosts_is_read_as_openssh_reads_it(self):
        self.pair("--via", VIA)
        right, wrong, ecdsa = map(self.public, ("host", "stranger", "host-ecdsa"))
        cases = [
            ("has changed", [f"{LISTED} ssh-ed25519 damaged!", f"{LISTED} {wrong}"]),
            ("has changed", [f"{LISTED} {wrong}", f"{LISTED} ssh-future AAAA", LISTED]),
            ("has changed", [f"{LISTED} {right[:-8]}", f"{LISTED} ssh-rsa {right.split()[1]}", f"{LISTED} {wrong}"]),
            ("known", [f"{LISTED} ssh-ed25519 damaged!", f"{LISTED} {wrong}", f"  other,{LISTED}\t{right} note"]),
            ("known", [f"{LISTED} ssh-ed25519", f"{LISTED} {ecdsa}"]),
            ("known", [f"@revoked {LISTED} {wrong}", f"@revoked other {right}", f"[127.*]:22?2 {right}"]),
            ("known", [f"{HOST} {right}"]),
            ("revoked", [f"{LISTED} {right}", f"@revoked {LISTED} {right}"]),
            ("revoked", [f"@revoked * {right}", f"{LISTED} {right}"]),
            ("revoked", [f"@revoked {LISTED} {right}"]),
            ("new", [f"*,!{LISTED},!{HOST} {right}", f"#{LISTED} {right}", f"@cert-authority * {right}"]),
        ]
        for expected, lines in cases:
            with self.subTest(lines=lines):
                self.known_hosts.write_text("\n".join(lines) + "\n")
                self.assertEqual(self.openssh_verdict(), expected)
                self.assertEqual(self.verdict(self.execute(program("qdctl"), "node", "list")), expected)

    @proves("F21")
    def test_fleetctl_refuses_changed_and_revoked_keys_without_asking(self):
        listed = f"[{self.cluster.addresses[0]}]:{PORT}"
        words = self.fleet_ssh_words("user", f"--known-hosts-file={self.known_hosts}")
        for warning, text in (
                ("HAS CHANGED", f"{listed} ssh-ed25519 damaged!\n{listed} {self.public('stranger')}\n"),
                ("REVOKED HOST KEY", f"{listed} {self.public('host')}\n@revoked * {self.public('host')}\n")):
            self.known_hosts.write_text(text)
            refused = self.qdctl(*words, stdin="yes\n", status=1)
            self.assertIn(warning, refused.stderr)
            self.assertNotIn("(yes/no)", refused.stderr)

    @proves()
    def test_a_passphrase_is_asked_for_once(self):
        for key in ("locked", "locked-pem"):
            self.configure(key)
            tunnel = ("--strict-host-key-checking=false", f"--tunnel={HOST}:{PORT}",
                      f"--endpoint=http://{self.cluster.addresses[0]}:49153")
            for words in (self.pair_words("--via", VIA), self.fleet_ssh_words(key, *tunnel)):
                terminal = Terminal(self, *words)
                terminal.respond(f"Enter passphrase for key '{self.keys / key}': ", PASSPHRASE + "\n")
                self.assertEqual(terminal.finish(), 0, terminal.text)
                self.assertEqual(terminal.text.count("passphrase"), 1, terminal.text)
                self.assertNotIn(PASSPHRASE, terminal.text)

        mistyped = Terminal(self, "node", "list")
        mistyped.respond("Enter passphrase", "wrong\n")
        mistyped.respond("Bad passphrase", PASSPHRASE + "\n")
        self.assertEqual(mistyped.finish(), 0, mistyped.text)
        interrupted = Terminal(self, "node", "list")
        interrupted.respond("Enter passphrase", "\x03")
        self.assertEqual((interrupted.finish(), interrupted.echoes()), (130, True))

        askpass = self.home / "askpass"
        askpass.write_text('#!/bin/sh\necho "$RESPONSE"\n')
        askpass.chmod(0o700)
        self.run_script(SSH_ASKPASS=askpass, RESPONSE=PASSPHRASE)
        refused = self.qdctl("node", "list", status=1, SSH_ASKPASS=askpass, RESPONSE="wrong")
        self.assertIn("wrong passphrase for the private key", refused.stderr)

    @proves()
    def test_the_console_prompts_once_for_pairing_scripts_and_shells(self):
        self.configure("locked")
        self.known_hosts.unlink()
        self.console([
            *self.pairing_acts(), "click field SSH jump host", f"type {VIA}", "picture pair", "key Return",
            "await Trust this jump host?", "picture host-key", "click button Trust and connect",
            "await Unlock SSH key", "type wrong", "key Return", "await Wrong passphrase", "picture passphrase",
            f"type {PASSPHRASE}", "key Return", "await Fingerprint", "click field Profile name", "type lab",
            "key Return", "await text: live",
            "key Ctrl+5", "click button Run", "await text: Done",
            *self.shell_acts(), "await 42-inside"], **self.shell_environment())
        self.assertEqual(self.profiles()[0]["via"], VIA)
        self.console(["await Unlock SSH key", "key Escape", "await no passphrase given", "picture declined"],
                     "--profile", "lab")

    @proves()
    def test_the_console_terminal_asks_for_a_passphrase(self):
        *opening, prompt, command, enter = self.shell_acts("click button SSH")  # only admins choose
        self.console(["await text: live", *opening, "await Unlock SSH key", f"type {PASSPHRASE}", "key Return",
                      prompt, command, enter, "await 42-inside"],
                     "--config", f"{self.cluster.dir}/console", "--profile", "local", **self.shell_environment())

    def shell_environment(self):
        return {"FLEETCTL_SSH_USERNAME": USER, "FLEETCTL_SSH_KEY_FILE": self.keys / "locked",
                "FLEETCTL_KNOWN_HOSTS_FILE": self.known_hosts}

    @staticmethod
    def shell_acts(*choose_ssh):
        return ["key Ctrl+9", "click button New shell", "await dialog: New shell", *choose_ssh,
                "click field Node name or address", "key Ctrl+A", f"type {HOST}",
                "click field Port", "key Ctrl+A", f"type {PORT}", "key Return",
                f"await {USER}@{socket.gethostname().split('.')[0]}:", "type echo $((6 * 7))-inside", "key Return"]

    @proves()
    def test_reconnection_and_failover_use_the_jump_host(self):
        self.configure("locked")
        self.pair()
        self.qdctl("node", "list")  # learns the other addresses
        profile = self.config / "profiles/lab.json"
        profile.write_text(profile.read_text().replace("{", f'{{"via": "{VIA}",', 1))
        script = self.home / "poll.js"
        script.write_text('for (;;) { try { print(cluster.store.get("/watched").value) } catch (e) {} sleep(100) }')
        watch = Terminal(self, "run", script)
        watch.respond("Enter passphrase", PASSPHRASE + "\n")

        def assert_follows(value):
            wait_for(lambda: self.cluster.ctl("store", "set", "/watched", value, check=False) and value in watch.read(),
                     30, f"{value} in the watch")
            owner = re.compile('"(qdctl|quarterdeck-scr)"')  # the kernel shortens the script host's name
            sockets = [line.split() for line in self.execute("ss", "-Hantp").stdout.splitlines() if owner.search(line)]
            self.assertEqual([(each[0], each[4]) for each in sockets], [("ESTAB", f"{HOST}:{PORT}")])
            self.assertNotRegex(self.execute("ss", "-Hlxp").stdout, owner)

        assert_follows("first")
        self.stop_sshd()
        self.start_sshd()
        assert_follows("reconnected")
        self.addCleanup(self.cluster.start_node, 1)
        self.cluster.crash(1)
        assert_follows("failed-over")
        os.write(watch.master, b"\x03")
        watch.finish()
        self.assertEqual(watch.text.count("passphrase"), 1, watch.text)


if __name__ == "__main__":
    main()
