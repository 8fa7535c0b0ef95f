# SPDX-License-Identifier: GPL-3.0-or-later
"""The files that cloudinit and the agent read: encodings, limits and error messages. Needs no cluster."""
import base64
import gzip
import http.server
import os
import shutil
import subprocess
import tempfile
import threading

from qdtest import Case, main, on_test_net, program, proves, time_bound, wait_for
from user_io import CONTROLS, RAW_CONTROLS, bounded, on_terminal

HEADER = "#cloud-config\n"
FLEET = HEADER + "coreos:\n  etcd2:\n    name: \"%H\"\n  fleet:\n    metadata: host=%H\n"
MACHINE = ["--machine-id", "1" * 32]


class Downloads(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        if self.path != "/endless":
            self.send_error(403)
            return
        self.send_response(200)
        self.end_headers()
        try:
            for _ in range(1000):
                self.wfile.write(b"#" * (1 << 20))
        except OSError:
            pass

    def log_message(self, *_):
        pass


class UserFiles(Case):
    def setUp(self):
        super().setUp()
        self.folder = tempfile.mkdtemp(prefix="qd-user-files-")
        self.addCleanup(shutil.rmtree, self.folder)
        self.root = os.path.join(self.folder, "root")
        os.mkdir(self.root)

    def write(self, content, name="input"):
        path = os.path.join(self.folder, name)
        with open(path, "wb") as file:
            file.write(content.encode() if isinstance(content, str) else content)
        return path

    def cloudinit(self, *words, **options):
        return bounded(program("quarterdeck-cloudinit"), "--root", self.root, *words, **options)

    def drop_in(self):
        path = f"{self.root}/run/systemd/system/quarterdeckd.service.d/20-cloudinit.conf"
        with open(path, encoding="utf-8") as file:
            return file.read()

    def init(self, *words):
        return bounded(program("quarterdeckd"), "init", "--state", tempfile.mkdtemp(dir=self.folder), *MACHINE, *words)

    def assert_refused(self, run, reason):
        self.assertIn(run.returncode, (1, 2), run.stderr[:500])
        self.assertIn(reason, run.stdout + run.stderr)
        with time_bound():
            self.assertLess(run.seconds, 1)

    @proves()
    def test_specifiers_pass_through_also_with_a_bom_and_crlf(self):
        for text in (FLEET, "\ufeff" + FLEET.replace("\n", "\r\n")):
            self.assertEqual(self.cloudinit("--from-file", self.write(text)).returncode, 0)
            self.assertEqual(self.drop_in(),
                             '[Service]\nEnvironment="ETCD_NAME=%H"\nEnvironment="FLEET_METADATA=host=%H"\n')

    @proves()
    def test_an_empty_address_is_named(self):
        path = self.write(HEADER + "# $public_ipv4\ncoreos:\n  etcd2:\n    name: \\$public_ipv6\n"
                                   "    advertise-client-urls: http://$private_ipv4:2379\n")
        warnings = [line for line in self.cloudinit("--from-file", path).stdout.splitlines() if "warning" in line]
        self.assertEqual(warnings, ["line 6: warning: $private_ipv4 is empty because COREOS_PRIVATE_IPV4 is not set"])
        run = self.cloudinit("--from-file", path, env={**os.environ, "COREOS_PRIVATE_IPV4": "10.0.0.1"})
        self.assertNotIn("warning", run.stdout)
        self.assertIn("http://10.0.0.1:2379", self.drop_in())

    @proves()
    def test_oversized_cloud_configs_are_refused_at_once(self):
        zeros = base64.b64encode(gzip.compress(bytes(40 << 20))).decode()
        cases = [
            (HEADER + f"a: &a {'x' * 1_000_000}\nb: [{'*a,' * 20_000}]\n", "32 MiB of text"),
            (HEADER + "a: " + "[" * 100_000, "100 levels"),
            (HEADER + "".join(f"k{n}: &a{n} x\n" for n in range(80_000)), "100000 nodes"),
            (HEADER + "".join(f"%TAG !t{n}! x\n" for n in range(80_000)) + "---\n", "%TAG"),
            (HEADER + f"write_files: [&f {{path: /a, encoding: gz+b64, content: {zeros}}}{', *f' * 200}]\n", "64 MiB"),
            (gzip.compress(bytes(20 << 20)), "16 MiB"),
            (FLEET.encode("utf-16"), "UTF-16")]
        for content, reason in cases:
            for mode in ([], ["--validate"]):
                with self.subTest(reason=reason, mode=mode):
                    self.assert_refused(self.cloudinit(*mode, "--from-file", self.write(content)), reason)
        self.assert_refused(self.cloudinit("--from-file", "/dev/zero"), "16 MiB")
        self.assertEqual(os.listdir(self.root), [])

    @proves()
    def test_a_failed_download_says_why(self):
        server = http.server.ThreadingHTTPServer((on_test_net("127.0.0.1"), 0), Downloads)
        threading.Thread(target=server.serve_forever).start()
        base = f"http://{server.server_address[0]}:{server.server_address[1]}"
        try:
            self.assert_refused(self.cloudinit("--patience=0", "--from-url", base + "/secret"), "HTTP 403 Forbidden")
            self.assert_refused(self.cloudinit("--from-url", base + "/endless"), "16 MiB")
        finally:
            server.shutdown()
            server.server_close()
        self.assert_refused(self.cloudinit("--patience=0", "--from-url", base), "Connection refused")
        self.assert_refused(self.cloudinit("--from-url", "user-data.yml"), "Invalid URL")

    @proves()
    def test_the_agents_configuration_files(self):
        for flag, text in (("--config", 'name = "first"\n'), ("--config-file", "name: first\n"),
                           ("--fleet-config", "metadata=a=b\n")):
            with self.subTest(flag):
                run = self.init(flag, self.write("\ufeff" + text.replace("\n", "\r\n")))
                self.assertEqual(run.returncode, 0, run.stderr)
                self.assert_refused(self.init(flag, self.write(text.encode("utf-32"))), "UTF-32")
                self.assert_refused(self.init(flag, "/dev/zero"), "1 MiB")
        self.assert_refused(self.init("--config", self.write("a." * 200_000 + "a = 1\n")), "1000 tables")
        self.assert_refused(self.init("--config-file", self.write("name: " + "[" * 100_000)), "100 levels")

    @proves()
    def test_a_sha1_certificate_is_named(self):
        key, certificate = os.path.join(self.folder, "key.pem"), os.path.join(self.folder, "cert.pem")
        ca_key, ca = os.path.join(self.folder, "ca-key.pem"), os.path.join(self.folder, "ca.pem")
        new = ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"]
        subprocess.run([*new, "-subj", "/CN=ca", "-keyout", ca_key, "-out", ca], check=True, capture_output=True)
        subprocess.run([*new, "-subj", "/CN=node", "-sha1", "-CA", ca, "-CAkey", ca_key, "-keyout", key,
                        "-out", certificate], check=True, capture_output=True)
        url = f"https://{on_test_net('127.0.0.1')}:2379"
        state = os.path.join(self.folder, "state")
        bounded(program("quarterdeckd"), "init", "--state", state, *MACHINE)
        run = bounded(program("quarterdeckd"), "run", "--state", state, "--run", state + "/run", *MACHINE,
                      "--cert-file", certificate, "--key-file", key, "--listen-client-urls", url,
                      "--advertise-client-urls", url)
        self.assertNotEqual(run.returncode, 0)
        self.assertIn("signed with SHA-1", run.stderr)

    @proves()
    def test_every_form_of_an_ipv6_address_joins_and_pairs(self):
        state = os.path.join(self.folder, "state")
        agent = [program("quarterdeckd")]
        self.assertEqual(bounded(*agent, "init", "--state", state, "--address", "[::1]", *MACHINE).returncode, 0)
        log = tempfile.TemporaryFile()
        self.addCleanup(log.close)
        process = subprocess.Popen([*agent, "run", "--state", state, "--run", state + "/run", "--fleet-port", "0"],
                                   stderr=log)
        self.addCleanup(process.wait)
        self.addCleanup(process.terminate)

        def token(address, *words):
            return bounded(*agent, "token", "--state", state, "--address", address, *words).stdout.strip()

        def join(address, secret):
            return bounded(*agent, "join", secret, "--peer", address, "--state", tempfile.mkdtemp(dir=self.folder),
                           "--machine-id", "2" * 32, "--name", "second", "--address", "127.0.0.2")

        wait_for(lambda: token("::1"), 30, "the agent")
        for address in ("::1", "[::1]", "[::1]:7443"):
            qdctl = [program("qdctl"), "--config", tempfile.mkdtemp(dir=self.folder)]
            paired = bounded(*qdctl, "pair", token(address, "--kind", "console"), "--address", address)
            self.assertEqual(paired.returncode, 0, paired.stderr)
            self.assertEqual(bounded(*qdctl, "node", "list").returncode, 0)
        self.assertIn("[::1]:1: ", join("[::1]:1", token("::1")).stderr)
        self.assertIn("port must be a number", join("[::1]:74430", token("::1")).stderr)
        joined = join("[::1]", token("::1"))
        self.assertEqual(joined.returncode, 0, joined.stderr)

    @proves()
    def test_messages_are_escaped_on_a_terminal(self):
        key = self.write(HEADER + '"A\\e[2J\\e]0;title\\a\\u009b\\u202e\\r": 1\n')
        for command in ([program("quarterdeck-cloudinit"), "--validate", "--from-file", key],
                        [program("quarterdeckd"), CONTROLS], [program("quarterdeckd"), "init", "--address", CONTROLS]):
            shown = on_terminal(*command)
            self.assertIn(b"A\\x1b[2J", shown)
            self.assertEqual([raw for raw in RAW_CONTROLS if raw in shown], [])


if __name__ == "__main__":
    main()
