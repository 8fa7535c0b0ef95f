# SPDX-License-Identifier: GPL-3.0-or-later
"""The container, image and network commands of qdctl, and the same in scripts, with both runtimes."""
import fcntl
import json
import os
import pty
import random
import select
import struct
import subprocess
import termios

import sample_images
from local_cluster import LocalCluster
from qdctl_case import CANNOT_REACH, DONE, FAILED, Background, QdctlCase
from qdtest import FULL, main, program, proves, wait_for

REGISTRY_PORT = 5000
RUNTIMES = ("native", "docker")
# As process 1, a shell ignores SIGTERM unless it has a handler.
SERVER = ("sh", "-c", "trap 'exit 0' TERM; echo up; echo warning >&2; sleep 9999 & wait")


class Terminal:
    """qdctl on a pseudo-terminal."""

    def __init__(self, cluster, *words):
        self.master, self.slave = pty.openpty()
        self.resize(30, 100)
        self.screen = b""
        self.mode = termios.tcgetattr(self.slave)
        self.process = subprocess.Popen([program("qdctl"), "--config", os.path.join(cluster.dir, "console"), *words],
                                        stdin=self.slave, stdout=self.slave, stderr=self.slave, start_new_session=True)

    def close(self):
        self.process.kill()
        self.process.wait()
        os.close(self.master)
        os.close(self.slave)

    def resize(self, rows, columns):
        fcntl.ioctl(self.master, termios.TIOCSWINSZ, struct.pack("HHHH", rows, columns, 0, 0))

    def type(self, text):
        os.write(self.master, text)

    def shows(self, text):
        while select.select([self.master], [], [], 0)[0]:
            self.screen += os.read(self.master, 65536)
        return text in self.screen

    def expect(self, text):
        wait_for(lambda: self.shows(text), 30, f"{text!r} on the terminal")


class ContainerCommandCase(QdctlCase):
    def containers(self):
        return {row["name"]: row for row in self.cluster.items("container", "list")}

    def redirected(self, *words, **streams):
        """Runs qdctl with these binary streams."""
        return subprocess.run([program("qdctl"), "--config", os.path.join(self.cluster.dir, "console"), *words],
                              stderr=subprocess.PIPE, timeout=240, check=False, **streams)

    def script_file(self, text):
        path = os.path.join(self.folder(), "script.js")
        with open(path, "w", encoding="utf-8") as file:
            file.write(text)
        return path

    def script(self, text, *arguments):
        return self.expect(DONE, "run", self.script_file(text), *arguments).stdout.splitlines()


class ContainerCommands(ContainerCommandCase):
    """qdctl connects to node-1. Each runtime has a long-running container on node-2, named after the runtime."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = LocalCluster(2, network="own")
        cls.addClassCleanup(cls.cluster.stop)
        cls.cluster.start("--host-ports", str(REGISTRY_PORT))
        # Larger than the stream's credit, so that the upload has to wait for the agent.
        image = sample_images.image("tool:1", files={"/filler": random.Random(1).randbytes(1_000_000)})
        archive = sample_images.save(os.path.join(cls.cluster.dir, "tool.tar"), image)
        cls.imported = cls.cluster.ctl("image", "import", archive, timeout=240)
        for runtime in RUNTIMES:
            cls.cluster.ctl("container", "run", "-d", "--node", "node-2", "--runtime", runtime, "--name", runtime,
                            "--pull", "never", "-e", "PASSWORD=hunter2", "tool:1", *SERVER, timeout=240)

    def each_runtime(self, check, runtimes=RUNTIMES):
        for runtime in runtimes:
            with self.subTest(runtime=runtime):
                check(runtime)

    @proves()
    def test_import_and_lists(self):
        self.assertEqual(self.imported.stdout, "tool:1 imported\n")
        wanted = {("node-1", "native"), ("node-2", "native"), ("node-2", "docker")}
        wait_for(lambda: wanted <= {(row["nodeName"], row["runtime"]) for row in self.cluster.items("image", "list")
                                    if row["name"] == "tool:1" and row["state"] == "Ready"}, 30, "the image is listed")
        self.assertRegex(self.expect(DONE, "image", "list", "--node", "node-1").stdout, r"tool:1 +node-1 +native")
        table = self.expect(DONE, "container", "list").stdout
        for runtime in RUNTIMES:
            self.assertRegex(table, rf"[0-9a-f]{{12}} +{runtime} +node-2 +{runtime} +tool:1 +running")
        self.assertEqual(self.expect(DONE, "container", "list", "-q", "--runtime", "docker").stdout,
                         self.containers()["docker"]["id"][:12] + "\n")
        self.assertEqual(self.expect(DONE, "container", "list", "-q", "--filter", "name=docker").stdout,
                         self.containers()["docker"]["id"][:12] + "\n")
        self.assertIn("Unknown container", self.expect(FAILED, "logs", "container/missing").stderr)
        self.assertIn("Unknown container", self.expect(FAILED, "container", "stop", "missing").stderr)
        self.assertIn("already has", self.expect(FAILED, "container", "run", "--node", "node-2", "--name", "docker",
                                                 "tool:1").stderr)
        self.assertIn("not a regular file", self.expect(FAILED, "image", "import", self.cluster.dir).stderr)
        self.expect(FAILED, "image", "import", "-q", __file__)
        self.expect(FAILED, "image", "pull", "-q", "127.0.0.1:1/missing:1")

    @proves()
    def test_a_foreground_run_prints_the_output_and_returns_the_status(self):
        def check(runtime):
            run = self.ctl("container", "run", "--node", "node-2", "--runtime", runtime, "--name", f"{runtime}-once",
                           "-h", "box", "-u", "nobody", "-w", "/tmp", "-e", "TEXT=a $b %n", "-m", "64m", "--cpus", "1",
                           "--entrypoint", "sh", "tool:1",
                           "-c", 'echo "$TEXT" $(hostname) $(id -un) $PWD; echo oops >&2; exit 7')
            self.assertEqual((run.returncode, run.stdout, run.stderr), (7, "a $b %n box nobody /tmp\n", "oops\n"))
            wait_for(lambda: "exited with status 7" in self.ctl("events", "--subject", f"{runtime}-once").stdout, 30,
                     "an event for the failure")
            wait_for(lambda: self.ctl("container", "logs", f"{runtime}-once").stdout == run.stdout, 30, "the log")
            self.expect(DONE, "container", "rm", f"{runtime}-once")
        self.each_runtime(check)

    @proves()
    def test_a_foreground_run_copies_binary_output_exactly(self):
        """The output exceeds the buffers on its way, so the container has to wait for qdctl."""
        filler = random.Random(1).randbytes(1_000_000)

        def check(runtime):
            run = self.redirected("container", "run", "--rm", "--node", "node-2", "--runtime", runtime, "tool:1",
                                  "sh", "-c", r"cat /filler /filler; printf 'a\0\377' >&2; exit 3",
                                  stdout=subprocess.PIPE)
            self.assertEqual((run.returncode, run.stderr), (3, b"a\0\xff"))
            self.assertTrue(run.stdout == 2 * filler, f"{len(run.stdout)} of {2 * len(filler)} bytes")
        self.each_runtime(check)

    @proves()
    def test_an_interrupt_stops_and_removes_a_foreground_container(self):
        run = Background(self.cluster, "container", "run", "--rm", "--name", "brief", "tool:1", *SERVER)
        self.addCleanup(run.process.kill)
        run.await_line("up", 60)
        run.process.terminate()
        self.assertEqual(run.process.wait(120), 0, run.text(run.errors))
        self.assertNotIn("brief", self.containers())

    @proves()
    def test_a_failed_write_to_stdout_ends_the_command(self):
        reader, closed_pipe = os.pipe()
        os.close(reader)
        self.addCleanup(os.close, closed_pipe)
        endless = ("sh", "-c", "while echo again; do sleep 0.1; done")
        for words in (("run", "--rm", "--name", "piped", "tool:1", *endless), ("exec", "native", *endless)):
            self.assertEqual(self.redirected("container", *words, stdout=closed_pipe).returncode, 141)
        self.assertNotIn("piped", self.containers())
        with open("/dev/full", "wb") as full:
            run = self.redirected("container", "exec", "native", "echo", "lost", stdout=full)
        self.assertEqual((run.returncode, run.stderr),
                         (FAILED, b"qdctl: Cannot write the output: No space left on device.\n"))

    @proves()
    def test_pull_and_remove_an_image(self):
        with sample_images.Registry("127.0.0.1", REGISTRY_PORT) as registry:
            name = registry.push(sample_images.image("pulled:1", files={"/pulled": "yes"}))
            pull = self.expect(DONE, "image", "pull", "--node", "node-2", "--runtime", "docker", name)
            self.assertEqual(pull.stdout, f"{name} pulled\n")
            self.assertIn("Pull", pull.stderr)
            self.assertEqual(self.script('print(cluster.pullImage(args[0], {node: "node-2", runtime: "docker"})[0]);',
                                         name), [name])
        self.assertEqual(self.expect(DONE, "image", "rm", "--node", "node-2", name).stdout,
                         f"{name} removed from node-2 (docker)\n")
        self.assertEqual(self.expect(DONE, "image", "prune").stdout, "")

    @proves()
    def test_logs_and_exec_on_another_node(self):
        data = random.Random(2).randbytes(5_000_000 if FULL else 700_000)

        def check(name):
            def printed():
                logs = self.expect(DONE, "container", "logs", name)
                return (logs.stdout, logs.stderr) == ("up\n", "warning\n")
            wait_for(printed, 30, "both streams in the log")
            run = self.ctl("container", "exec", "-e", "A=1", "-u", "nobody", name, "sh", "-c",
                           "echo $A $(id -un); echo oops >&2; exit 5")
            self.assertEqual((run.returncode, run.stdout, run.stderr), (5, "1 nobody\n", "oops\n"))
            echo = self.redirected("container", "exec", "-i", name, "cat", input=data, stdout=subprocess.PIPE)
            self.assertEqual(echo.returncode, DONE, echo.stderr)
            self.assertTrue(echo.stdout == data, f"{len(echo.stdout)} of {len(data)} bytes")
            self.expect(DONE, "container", "exec", "-i", name, "cat", preexec_fn=lambda: os.close(0))
        self.each_runtime(check)

    @proves()
    def test_a_shell_on_another_node(self):
        def check(name):
            terminal = Terminal(self.cluster, "container", "exec", "-it", name, "sh")
            self.addCleanup(terminal.close)
            terminal.expect(b"# ")
            terminal.type(b'until [ "$(stty size)" = "30 100" ]; do sleep 0.1; done; printf "\\033[7m%s\\n" first\r')
            terminal.expect(b"\x1b[7mfirst")
            terminal.resize(40, 132)
            terminal.type(b'until [ "$(stty size)" = "40 132" ]; do sleep 0.1; done; echo re"sized"\r')
            terminal.expect(b"resized")
            terminal.type(b"""sh -c 'trap "exit 9" INT; echo wait"ing"; while :; do sleep 0.1; done'; exit $?\r""")
            terminal.expect(b"waiting")
            terminal.type(b"\x03")
            self.assertEqual(terminal.process.wait(120), 9, terminal.screen)
            self.assertEqual(termios.tcgetattr(terminal.slave), terminal.mode)
        self.each_runtime(check)

    @proves()
    def test_a_viewer_cannot_exec_or_inspect_and_the_audit_log_has_no_secrets(self):
        viewer = self.folder()
        token = self.expect(DONE, "cluster", "token", "--kind", "console", "--role", "viewer").stdout.strip()
        self.expect(DONE, "pair", token, "--address", self.cluster.addresses[0], config=viewer)
        self.assertNotIn("hunter2", self.expect(DONE, "container", "list", "--json", config=viewer).stdout)
        self.expect(DONE, "container", "logs", "native", config=viewer)
        for words in (("exec", "native", "echo", "hunter2"), ("inspect", "native"), ("rm", "-f", "native")):
            self.assertIn("operator", self.expect(FAILED, "container", *words, config=viewer).stderr)
        for name in RUNTIMES:
            self.assertIn("hunter2", json.dumps(json.loads(self.expect(DONE, "container", "inspect", name).stdout)))
        self.expect(DONE, "image", "login", "-u", "me", "--password-stdin", "127.0.0.1:1", input="hunter2\n")
        self.expect(DONE, "image", "logout", "127.0.0.1:1")
        wanted = {("container.run", "docker", "Ok"), ("container.exec", "native", "Refused"),
                  ("image.login", "127.0.0.1:1", "Ok")}
        wait_for(lambda: wanted <= {(row["action"], row["target"], row["result"])
                                    for row in self.cluster.items("audit", "-n", "1000")}, 30, "the audit records")
        self.assertNotIn("hunter2", self.expect(DONE, "audit", "-n", "1000", "--json").stdout)

    @proves()
    def test_a_script_imports_an_image(self):
        archive = os.path.join(self.cluster.dir, "tool.tar")
        done = self.cluster.ctl("run", "-e", "print(cluster.importImage(args[0]))", archive, timeout=240)
        self.assertIn("tool:1", done.stdout)

    @proves()
    def test_scripts(self):
        def check(runtime):
            printed = self.script("""
                const box = cluster.runContainer({image: "tool:1", node: "node-2", runtime: args[0],
                                                  command: ["sh", "-c", "echo up; exec sleep 9999"]});
                print(box.state, cluster.containers().some(function (row) { return row.id === box.id; }));
                print(box.exec(["sh", "-c", "cat; exit 3"], {input: "€".repeat(40000)}).out === "€".repeat(40000));
                print(box.exec(["sh", "-c", "printf 'a\\\\377\\\\0' >&2; exit 3"]));
                print(box.pause().state, box.unpause().state, typeof box.inspect());
                const usage = cluster.on("containerUsage", function (change) {
                    if (!change.rows.length)
                        return;
                    usage.stop();
                    print(change.rows[0].memoryBytes > 0);
                    box.logs(function (piece) {
                        if (piece.out) {
                            box.stop({timeoutSeconds: 0});
                        } else if (piece.exitCode !== undefined) {
                            print(piece.exitCode, box.wait(), box.logs().out.trim());
                            box.remove();
                        }
                    });
                }, {node: box.node, id: box.id});""", runtime)
            self.assertEqual(printed, ["Running true", "true", '{"out":"","err":"a\ufffd\\u0000","exitCode":3}',
                                       "Paused Running object", "true", "137 137 up"])
        self.each_runtime(check, RUNTIMES if FULL else ["native"])
        self.assertEqual(self.script("""
            print(cluster.images().some(function (image) { return image.name === "tool:1"; }));
            try { cluster.api.image.import({}, print); } catch (error) { print(error.code); }
            try { cluster.pullImage("127.0.0.1:1/missing:1", {node: "node-2"}); } catch (error) { print("failed"); }
            cluster.api.container.logs({name: "native", node: "node-2"}, function (piece) {
                if (piece.out)
                    print(piece.out.trim());
            });"""), ["true", "bad_input", "failed", "up"])

    @proves()
    def test_the_network_commands(self):
        wait_for(lambda: self.ctl("network", "test").stdout.count(" reachable") == 2, 30, "both probes succeed")
        status = json.loads(self.expect(DONE, "network", "status", "--json").stdout)
        self.assertEqual([node["state"] for node in status["nodes"]], ["Ready", "Ready"])
        self.assertIn(status["leases"][0]["subnet"], self.expect(DONE, "network", "status").stdout)

    @proves()
    def test_z_a_lost_node(self):
        """Runs last, because the cluster loses its quorum."""
        self.expect(DONE, "container", "run", "-d", "--name", "here", "--network", "none", "tool:1", *SERVER)
        watcher = Background(self.cluster, "run", self.script_file("""
            cluster.on("containers", function (change) {
                change.rows.forEach(function (row) { print(row.name, row.stale); });
            });"""))
        self.addCleanup(watcher.process.kill)
        watcher.await_line("native false", 60)
        follower = Background(self.cluster, "container", "logs", "-f", "native")
        self.addCleanup(follower.process.kill)
        follower.await_line("up", 60)
        self.cluster.crash(2)
        self.assertNotEqual(follower.process.wait(120), DONE)
        wait_for(lambda: "(last known)" in self.ctl("container", "list").stdout, 60, "stale rows")
        listing = self.expect(DONE, "container", "list")
        self.assertRegex(listing.stdout, r"native +node-2 .* running \(last known\)")
        self.assertRegex(listing.stderr, "Warning: .*node-2")
        self.assertIn("Specify the node", self.expect(CANNOT_REACH, "container", "kill", "here").stderr)
        self.expect(DONE, "container", "rm", "-f", "--node", "node-1", "here")
        self.assertNotEqual(self.ctl("network", "test").returncode, DONE)


class ContainerCommandsOnASharedNetwork(ContainerCommandCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = LocalCluster(1, "127.0.0.81")
        cls.addClassCleanup(cls.cluster.stop)
        cls.cluster.start()

    @proves()
    def test_the_commands_say_what_they_need(self):
        for group in ("container", "image"):
            listing = self.expect(DONE, group, "list", "--json")
            self.assertEqual(json.loads(listing.stdout)["items"], [])
            self.assertRegex(listing.stderr, "Warning: node-1: Containers are off.*sudo")
        for words in (("container", "run", "busybox"), ("container", "stop", "web"), ("container", "logs", "web"),
                      ("container", "exec", "web", "true"), ("image", "pull", "127.0.0.1:1/web"),
                      ("image", "import", __file__)):
            self.assertIn("sudo", self.expect(FAILED, *words).stderr)
        self.assertRegex(self.expect(DONE, "network", "status").stdout, "node-1 +off")
        self.assertIn("sudo", self.expect(DONE, "run", self.script_file("cluster.containers();")).stderr)


if __name__ == "__main__":
    main()
