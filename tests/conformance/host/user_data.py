# SPDX-License-Identifier: GPL-3.0-or-later
"""Applies user data in a machine with its own /etc, /home, /var/lib and host name, and reads it from each source."""
import gzip
import http.server
import json
import os
import shutil
import subprocess
import tempfile
import threading
import unittest
from pathlib import Path

from qdtest import Case, main, on_test_net, program, proves, wait_for
from unit_machine import MachineCase

HEADER = "#cloud-config\n"
HASH = "$6$cloudinit$tDjl5lhyJUd8gaR.Ye4pU9IPHCeNPgV2l/.6NF1hVUoOd9j5Ipu6fkypqAooxw5h.UvF8Rhqq1SHlQ4.ev8ZN1"
KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5 {}"
DAEMON = "[Service]\nExecStart=/bin/sleep 900\n"
# UnitMachine goes on if it cannot mount its overlays. These tests must not.
PREPARE = """
set -e
for top in etc var/lib; do grep -q " /$top overlay .*upperdir=/run/own/$top/upper" /proc/mounts; done
mkdir -p /run/own/home/upper /run/own/home/work /run/sshd
mount -t overlay -o lowerdir=/home,upperdir=/run/own/home/upper,workdir=/run/own/home/work overlay /home
rm -rf /etc/coreos /var/lib/coreos-cloudinit
id core || useradd --create-home --password '*' core
case ~core in /home/*) ;; *) exit 1;; esac
touch /run/quarterdeck/own-root
"""
USERS = f"""
users:
  - {{name: qd-fan, passwd: '{HASH}', gecos: Fan Lin, groups: [sudo, qd-crew]}}
  - {{name: qd-own, homedir: /home/qd-elsewhere, shell: /bin/sh, primary-group: qd-crew, no-log-init: true}}
  - {{name: qd-bare, no-create-home: true, no-user-group: true}}
  - {{name: qd-daemon, system: true}}
write_files:
  - {{path: /home/qd-fan/note, owner: qd-fan, permissions: 0640, content: hello}}
"""


@unittest.skipUnless(os.geteuid() == 0, "only root can create users")
class Machine(MachineCase):
    net = True
    vendor = {name + ".service": DAEMON for name in ("locksmithd", "update-engine", "systemd-networkd")}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        prepared = cls.machine.run("sh", "-c", PREPARE)
        if prepared.returncode != 0:
            cls.tearDownClass()
            raise AssertionError(f"The machine has no private file system: {prepared.stderr}")

    def sh(self, script):
        run = self.machine.run("sh", "-ec", script, timeout=90)
        self.assertEqual(run.returncode, 0, run.stderr)
        return run.stdout.strip()

    def apply(self, data, status=0):
        path = Path(self.machine.dir, "user-data")
        path.write_bytes((HEADER + data).encode() if isinstance(data, str) else data)
        run = self.machine.run("env", "COREOS_PRIVATE_IPV4=192.0.2.7", program("quarterdeck-cloudinit"),
                               f"--from-file={path}", timeout=90)
        self.assertEqual(run.returncode, status, run.stdout + run.stderr)
        return run.stdout + run.stderr

    @proves("U42", "U43", "U44", "U45", "U50", "U47")
    def test_users_are_created_once_and_before_files(self):
        self.assertNotIn(HASH[13:], self.apply(USERS))
        self.assertEqual(self.sh("getent passwd qd-fan qd-own qd-bare | cut -d: -f2,5-").splitlines(),
                         ["x:Fan Lin:/home/qd-fan:/bin/bash", "x::/home/qd-elsewhere:/bin/sh",
                          "x::/home/qd-bare:/bin/bash"])
        self.assertEqual(set(self.sh("id -Gn qd-fan").split()), {"qd-fan", "sudo", "qd-crew"})
        self.assertEqual(self.sh("id -gn qd-own; id -gn qd-bare").split(), ["qd-crew", "users"])
        self.assertEqual(self.sh("cd /home; ls -d qd-fan qd-elsewhere qd-bare qd-daemon || true").split(),
                         ["qd-elsewhere", "qd-fan"])
        self.assertLess(int(self.sh("id -u qd-daemon")), 1000)
        self.assertEqual(self.sh("getent shadow qd-fan qd-daemon | cut -d: -f2").split(), [HASH, "*"])
        self.assertEqual(self.sh("getent shadow qd-fan").count(":"), 8)
        self.assertEqual(self.sh("stat -c '%U:%G %a' /home/qd-fan/note"), "qd-fan:qd-fan 640")

        before = self.sh("cat /etc/passwd /etc/group")
        self.assertNotIn("password", self.apply(USERS))
        self.apply("users: [{name: qd-fan, passwd: '!', homedir: /srv, shell: /bin/sh, groups: [qd-other]}]")
        self.assertEqual(self.sh("cat /etc/passwd /etc/group"), before)
        self.assertEqual(self.sh("getent shadow qd-fan | cut -d: -f2"), "!")

    @proves()
    def test_keys_get_a_home_directory(self):
        key = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI" + "A" * 43 + " pat@example.test"
        self.apply(f"users: [{{name: qd-service, system: true, ssh-authorized-keys: [{key}]}}]")
        self.sh("mkdir -p /var/lib/coreos-install; echo pending >/var/lib/coreos-install/ignition")  # a first boot
        self.apply(("variant: flatcar\nversion: 1.1.0\npasswd:\n  users:\n"
                    f"    - {{name: qd-nohome, no_create_home: true, ssh_authorized_keys: [{key}]}}").encode())
        for user in ("qd-service", "qd-nohome"):
            self.assertEqual(self.sh(f"cd ~{user}; stat -c '%U %a' .; ls -A").split(), [user, "700", ".ssh"])
            self.assertIn(key, self.sh(f"cat ~{user}/.ssh/authorized_keys"))

    @proves()
    def test_an_absent_unit_is_skipped_and_empty_content_is_no_content(self):
        document = """coreos:
  units:
    - {name: qd-absent.service, enable: true, command: start}
    - {name: update-engine.service, command: restart, content: ""}
"""
        output = self.apply(document)
        self.assertEqual(output.count("warning: skipping qd-absent.service"), 2, output)
        self.assertIn('Result of "restart" on "update-engine.service": done', output)
        self.sh("test ! -e /etc/systemd/system/update-engine.service")
        preview = self.sh(f"{program('quarterdeck-cloudinit')} --preview --from-file={self.machine.dir}/user-data")
        self.assertIn("line 4: warning: qd-absent.service: the node does not have this unit", preview)
        self.assertIn("command qd-absent.service: systemctl start (skipped: no such unit)\n", preview)
        self.assertTrue(preview.endswith("command update-engine.service: systemctl restart"), preview)

    @proves("U40")
    def test_core_logs_in_with_its_key_until_it_is_revoked(self):
        self.sh("for name in host client; do ssh-keygen -q -t ed25519 -N '' -f /run/$name; done")
        key = self.sh("cat /run/client.pub")
        self.sh(f"install -d -o core -m 700 ~core/.ssh; echo {KEY.format('mine')} >~core/.ssh/authorized_keys")
        for _ in range(2):
            self.apply(f"ssh_authorized_keys: [{key}]")
        self.apply("write_files: []")
        self.assertEqual(self.sh("cat ~core/.ssh/authorized_keys").count(key), 1)
        login = ["ssh", "-F", "/dev/null", "-i", "/run/client", "-oBatchMode=yes", "-oIdentitiesOnly=yes",
                 "-oStrictHostKeyChecking=no", "-oUserKnownHostsFile=/dev/null",
                 "-oProxyCommand=/usr/sbin/sshd -i -f /dev/null -h /run/host", "core@node", "id -un"]
        self.assertEqual(self.machine.run(*login, timeout=90).stdout, "core\n")
        self.apply("ssh_authorized_keys: []")
        self.assertIn("Permission denied", self.machine.run(*login, timeout=90).stderr)
        self.assertEqual(self.sh("cat ~core/.ssh/authorized_keys"), KEY.format("mine"))

    @proves()
    def test_links_in_a_home_directory_are_not_followed(self):
        keys = f"users: [{{name: qd-links, ssh_authorized_keys: [{KEY.format('a')}]}}]\n"
        self.apply(keys)
        self.assertEqual(self.sh("cd ~qd-links; stat -c '%U %a' .ssh .ssh/*").splitlines(),
                         ["qd-links 700", "qd-links 600"])
        self.sh("mkdir -m 700 /run/private; echo secret >/run/private/authorized_keys; chmod 600 /run/private/*")
        for trap in ("ln -s /run/private .ssh", "mkdir .ssh; ln -s /run/private/authorized_keys .ssh",
                     "mkdir .ssh; mkfifo .ssh/authorized_keys"):
            self.sh(f"cd ~qd-links; rm -rf .ssh /run/later; setpriv --reuid qd-links sh -ec '{trap}'")
            self.assertIn("Cannot authorize SSH keys", self.apply(keys + "write_files: [{path: /run/later}]", 1))
            self.sh("test -e /run/later; test ! -f ~qd-links/.ssh/authorized_keys -o -L ~qd-links/.ssh "
                    "-o -L ~qd-links/.ssh/authorized_keys")
        self.sh("cd ~qd-links; setpriv --reuid qd-links ln -s /run/private app")
        self.assertIn("symbolic link", self.apply("write_files: [{path: /home/qd-links/app/file}]", 1))
        self.assertEqual(self.sh("cd /run/private; ls -A; cat *").split(), ["authorized_keys", "secret"])
        self.apply("write_files: [{path: /var/run/through-a-system-link}]")

    @proves("U13", "U41")
    def test_host_name_from_compressed_user_data(self):
        self.apply(gzip.compress((HEADER + "hostname: core-01\nmanage_etc_hosts: localhost\n").encode()))
        self.assertEqual(self.sh("hostname; cat /etc/hostname /etc/hosts").splitlines(),
                         ["core-01", "core-01", "127.0.0.1 localhost core-01"])

    @proves("U28")
    def test_update_settings_restart_and_mask(self):
        def state(unit):
            return [self.machine.show(unit, name) for name in ("LoadState", "ActiveState")]
        self.apply("coreos: {update: {reboot-strategy: etcd-lock, group: beta}}")
        self.assertEqual(state("locksmithd") + state("update-engine"), ["loaded", "active"] * 2)
        engine = self.machine.show("update-engine", "MainPID")
        for _ in range(2):
            self.apply("coreos: {update: {reboot-strategy: off}, locksmith: {group: db}}")
            self.assertEqual(state("locksmithd"), ["masked", "inactive"])
        self.apply("coreos: {update: {reboot-strategy: reboot}}")
        self.assertEqual(state("locksmithd"), ["loaded", "active"])
        self.assertEqual(self.machine.show("update-engine", "MainPID"), engine)
        self.assertLessEqual({"GROUP=beta", "REBOOT_STRATEGY=reboot"},
                             set(self.sh("cat /etc/coreos/update.conf").split()))

    @proves("U30", "U32", "U34", "U36", "U141")
    def test_units_are_enabled_masked_and_given_each_command(self):
        content = ("[Unit]\nAuthor=Me\n[Service]\nType=oneshot\nRemainAfterExit=yes\n[Install]\n"
                   "WantedBy=multi-user.target\n[Service]\n"
                   + "".join(f"Exec{step}=/bin/sh -c 'echo {step}$ALL_PROXY >>/run/steps'\n"
                             for step in ("Start", "Stop", "Reload")))

        def steps(*units, **sections):
            self.apply(json.dumps({"coreos": {"units": units}, **sections}))
            return self.sh("cat /run/steps; : >/run/steps").split()
        self.assertEqual(steps({"name": "verbs.service", "content": content, "enable": True, "command": "start"},
                               {"name": "unwanted.service", "mask": True}), ["Start"])
        self.assertEqual(self.sh("systemctl is-enabled verbs unwanted || true").split(), ["enabled", "masked"])
        for command, expected in (("reload", "Reload"), ("try-restart", "Stop Start"), ("reload-or-restart", "Reload"),
                                  ("reload-or-try-restart", "Reload"), ("stop", "Stop"), ("try-restart", "")):
            self.assertEqual(steps({"name": "verbs.service", "command": command}), expected.split(), command)
        proxy = {"path": "/etc/systemd/system/verbs.service.d/proxy.conf",
                 "content": "[Service]\nEnvironment=ALL_PROXY=:proxy\n"}
        self.assertEqual(steps({"name": "verbs.service", "command": "restart"}, write_files=[proxy]), ["Start:proxy"])

    @proves("U12")
    def test_a_script_runs_in_a_transient_unit(self):
        for script, message in ((b"#!/bin/sh -e\n[[ $private_ipv4 ]] && echo at $private_ipv4\n", "at 192.0.2.7"),
                                (b"#!/usr/bin/python3\r\nprint(6 * 7)\r\n", "42")):
            self.apply(script)
            unit = self.sh("cat /var/lib/coreos-cloudinit/scripts/unit-name")
            self.assertRegex(unit, r"^coreos-cloudinit-\w+\.service$")
            self.machine.await_message(unit, message)

    @proves("U37")
    def test_network_units_restart_networkd_once(self):
        output = self.apply("coreos: {units: [{name: a.network, content: x, command: stop}, "
                            "{name: b.netdev, content: y, runtime: true}]}")
        self.assertEqual(output.count("Calling unit command"), 1)
        self.assertEqual(self.sh("cat /etc/systemd/network/a.network /run/systemd/network/b.netdev"), "xy")
        wait_for(lambda: self.machine.show("systemd-networkd", "ActiveState") == "active", 20, "networkd")

    @proves()
    def test_a_local_node_without_its_own_root_refuses(self):
        self.sh("rm /run/quarterdeck/own-root")
        self.addCleanup(self.sh, "touch /run/quarterdeck/own-root")
        self.assertIn("shares files with the host", self.apply("users: [{name: qd-never}]", 1))
        self.assertNotIn("qd-never", self.sh("cat /etc/passwd"))


class MetadataService(http.server.BaseHTTPRequestHandler):
    """Serves `server.files`. With `server.token`, it requires a session token, as IMDSv2 does."""

    def respond(self, status, text=""):
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())

    def do_PUT(self):
        self.respond(200 if self.server.token else 405, self.server.token or "")

    def do_GET(self):
        path = self.path.removeprefix("/2009-04-04/")
        if self.headers["X-aws-ec2-metadata-token"] != self.server.token:
            self.respond(401)
        elif path == self.server.fails_once:
            self.server.fails_once = None
            self.respond(503)
        else:
            self.respond(200 if path in self.server.files else 404, self.server.files.get(path, ""))

    def log_message(self, *_):
        pass


class Sources(Case):
    """Every run has --root, so it changes nothing outside a scratch directory."""

    def setUp(self):
        super().setUp()
        self.root = Path(tempfile.mkdtemp(prefix="qd-user-data-"))
        self.addCleanup(shutil.rmtree, self.root)

    def cloudinit(self, *words, status=0, stdin=""):
        run = subprocess.run([program("quarterdeck-cloudinit"), f"--root={self.root}", *words], input=stdin,
                             capture_output=True, text=True, timeout=120, check=False)
        self.assertEqual(run.returncode, status, run.stdout + run.stderr)
        return run.stdout + run.stderr

    def write(self, name, text):
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return path

    def serve(self, files, token=None, fails_once=None):
        server = http.server.ThreadingHTTPServer((on_test_net("127.0.0.1"), 0), MetadataService)
        server.files, server.token, server.fails_once = files, token, fails_once
        threading.Thread(target=server.serve_forever, args=(0.05,)).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return "http://{}:{}".format(*server.server_address)

    @proves("U8")
    def test_ec2_metadata(self):
        files = {"meta-data/": "hostname", "meta-data/hostname": "vm.internal search.example",
                 "meta-data/local-ipv4": "10.0.0.11", "meta-data/public-ipv4": "192.0.2.11\n",
                 "meta-data/public-keys": "0=a\n3=b", "meta-data/public-keys/0/openssh-key": KEY.format("a"),
                 "meta-data/public-keys/3/openssh-key": KEY.format("b"),
                 "user-data": HEADER + "write_files: [{path: /seen, content: $private_ipv4 $public_ipv4}]"}
        url = self.serve(files, token="t0ken", fails_once="user-data")
        self.assertIn("HTTP 503", self.cloudinit(f"--from-ec2-metadata={url}"))
        self.assertEqual((self.root / "seen").read_text(), "10.0.0.11 192.0.2.11")
        self.assertEqual((self.root / "etc/hostname").read_text(), "vm.internal\n")
        self.assertIn("COREOS_PRIVATE_IPV4=10.0.0.11\n", (self.root / "etc/environment").read_text())

        del files["user-data"], files["meta-data/public-ipv4"]
        flag = f"--from-ec2-metadata={self.serve(files)}/"
        self.assertIn("keys core: Authorize SSH keys (2)", self.cloudinit(flag, "--preview"))
        files["meta-data/local-ipv4"] = "10.0.0.11\nPATH=/tmp"
        self.assertIn("invalid address", self.cloudinit(flag, status=1))
        files["meta-data/hostname"] = "a" * 70_000
        self.assertIn("too large", self.cloudinit(flag, status=1))
        files.clear()
        self.assertIn("No datasources available", self.cloudinit(flag, "--patience=0", status=1))

    @proves("A43", "U2", "U63", "U66")
    def test_a_boot_applies_every_stage_in_order(self):
        def stage(name):
            return HEADER + f"write_files: [{{path: /{name}}}, {{path: /last, content: {name}}}]"
        self.assertEqual(self.cloudinit("--boot"), "")
        self.write("usr/share/oem/cloud-config.yml", stage("oem"))
        self.write("media/configdrive/openstack/latest/user_data", stage("drive"))
        self.write("media/configdrive/openstack/latest/meta_data.json", json.dumps({"hostname": "from-drive"}))
        self.write("proc/cmdline", f"ro cloud-config-url={self.serve({'/a': stage('url')})}/a\n")
        self.write("var/lib/coreos-install/user_data", stage("user"))
        written = [line.split('"')[1] for line in self.cloudinit("--boot").splitlines() if "Writing file" in line]
        self.assertEqual([path for path in written if path not in ("/last", "/etc/environment")],
                         ["/oem", "/etc/hostname", "/drive", "/url", "/user"])
        self.assertEqual((self.root / "etc/hostname").read_text(), "from-drive\n")

        self.write("usr/share/oem/cloud-config.yml", HEADER + "a: b: c")
        (self.root / "last").unlink()
        self.assertIn("line 2: error", self.cloudinit("--boot", status=1))
        self.assertEqual((self.root / "last").read_text(), "user")
        self.assertIn('"proc-cmdline"', self.cloudinit("--from-proc-cmdline"))
        self.assertIn('"cloud-drive"', self.cloudinit(f"--from-configdrive={self.root}/media/configdrive"))

    @proves("A67", "U4", "U5", "U6", "U15", "U23", "U24", "U39")
    def test_every_section_in_the_usual_yaml_forms(self):
        fleet = {"agent-ttl": "30s", "engine-reconcile-interval": "2.5", "etcd-cafile": "/ca", "etcd-certfile": "/crt",
                 "etcd-keyfile": "/key", "etcd-key-prefix": "/p", "etcd-request-timeout": "1.5",
                 "etcd-servers": "http://127.0.0.1:2379", "metadata": "a=b", "public-ip": "10.0.0.1", "verbosity": "1"}
        path = self.write("user-data", HEADER + f"""manage_etc_hosts: localhost  # a trailing comment
write_files:
- path: "/block"
      # a comment at any depth
  content: |
    one # stays
      two
- path: '/binary'
  content: !!binary aGVsbG8=
ssh_authorized_keys:
    - {KEY.format("a")}
coreos:
  oem:
    id: ami
    name: Amazon EC2
    version-id: 0.0.7
    home-url: http://example.test/
    bug-report-url: http://example.test/bugs
  flannel:
    etcd-prefix: /other/network
  fleet: {json.dumps(fleet).replace('"1"', "1").replace('"2.5"', "2.5").replace('"1.5"', "1.5")}
users:
  - name: ada
hostname: core-07
""")
        self.assertNotIn("warning", self.cloudinit("--validate", f"--from-file={path}"))
        self.cloudinit(f"--from-file={path}")
        self.assertEqual([(self.root / name).read_text() for name in ("block", "binary", "etc/hosts")],
                         ["one # stays\n  two\n", "hello", "127.0.0.1 localhost core-07\n"])
        self.assertEqual((self.root / "etc/oem-release").read_text().splitlines(), [
            "ID=ami", "VERSION_ID=0.0.7", 'NAME="Amazon EC2"', 'HOME_URL="http://example.test/"',
            'BUG_REPORT_URL="http://example.test/bugs"'])
        self.assertEqual((self.root / "run/flannel/options.env").read_text(), "FLANNELD_ETCD_PREFIX=/other/network\n")
        self.assertCountEqual(
            (self.root / "run/systemd/system/fleet.service.d/20-cloudinit.conf").read_text().splitlines()[1:],
            [f'Environment="FLEET_{key.upper().replace("-", "_")}={value}"' for key, value in fleet.items()])

    @proves("U14")
    def test_ignition_is_skipped(self):
        path = self.write("user-data", '{"ignition": {"version": "2.0.0"}}')
        self.assertIn("Detected an Ignition config. Exiting...", self.cloudinit(f"--from-file={path}"))
        self.assertEqual(os.listdir(self.root), ["user-data"])

    @proves()
    def test_ignition_3_applies_to_a_new_node_only(self):
        path = self.write("user-data", '{"ignition": {"version": "3.0.0"}, "storage": {"files": [{"path": "/made"}]}}')
        identity = self.root / "var/lib/quarterdeck/identity.json"
        identity.parent.mkdir(parents=True)
        identity.touch()
        self.assertIn("Exiting...", self.cloudinit(f"--from-file={path}"))
        self.assertFalse((self.root / "made").exists())
        identity.unlink()  # as a reset does
        self.assertIn("Exiting...", self.cloudinit(f"--from-file={path}"))
        (self.root / "var/lib/coreos-install/ignition").unlink()
        self.cloudinit(f"--from-file={path}")
        (self.root / "made").unlink()
        self.assertIn("Exiting...", self.cloudinit(f"--from-file={path}"))
        self.assertFalse((self.root / "made").exists())

    @proves()
    def test_with_a_root_accounts_are_only_reported(self):
        path = self.write("user-data", HEADER + USERS)
        self.assertIn("Not creating user 'qd-fan'", self.cloudinit(f"--from-file={path}"))
        self.assertEqual((self.root / "home/qd-fan/note").read_text(), "hello")

    @proves()
    def test_password_flags(self):
        self.assertEqual(self.cloudinit("--hash-password", "--salt=$6$cloudinit", stdin="coreos\n"), HASH + "\n")
        self.cloudinit("--check-password", stdin=f"{HASH}\ncoreos\n")
        self.cloudinit("--check-password", stdin=f"{HASH}\nother\n", status=1)
        self.cloudinit("--hash-password", status=1)


if __name__ == "__main__":
    main()
