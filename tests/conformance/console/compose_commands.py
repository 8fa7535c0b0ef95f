# SPDX-License-Identifier: GPL-3.0-or-later
"""The Compose commands after the first day: logs of past pods, one-off commands, and services that have ended."""
import base64
import json
import os
import pty
import signal
import subprocess
from pathlib import Path

from compose import ComposeCase
from compose_sides import IDLE, BothSidesCase, Side
from kube_case import KUBECTL
from qdtest import main, program, proves, wait_for


def server(script: str = ":", **settings: object) -> dict:
    return {"image": "busybox", "command": ["sh", "-c", f"{script}; {IDLE}"], "restart": "always", **settings}


class Commands(ComposeCase):
    WORKERS = 1

    def project(self, name: str, **services: dict) -> None:
        self.write({"compose.yaml": json.dumps({"name": name, "services": services, "volumes": {"data": {}}})})

    def start(self, *words: str, **streams: int) -> subprocess.Popen:
        process = self.enterContext(subprocess.Popen(
            [program("qdctl"), "--config", self.config_directory(), "compose", *words],
            cwd=Path(self.cluster.dir, "shop"), **{"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, **streams}))
        self.addCleanup(process.kill)
        return process

    def lines(self, *words: str) -> list[str]:
        return self.compose("logs", "--no-log-prefix", *words).splitlines()

    @proves()
    def test_logs_outlast_crashes_and_deployments(self) -> None:
        crash = "test -e /data/crashed || { touch /data/crashed; printf FATAL >&2; exit 3; }; echo recovered"
        self.project("past", db=server(crash, volumes=["data:/data"]),
                     web=server("echo on $NODE", **{"x-quarterdeck-node": "$NODE"}))
        self.compose("up", NODE="node-2")
        self.assertEqual(self.lines("db"), ["FATAL", "recovered"])
        self.assertRegex(self.cluster.ctl("app", "show", "past").stdout, r"RESTARTS.*\ndb .* 1 +1 of 1 ready")
        follower = self.start("logs", "-f", "-n", "1", "--no-log-prefix", "web")
        self.assertEqual(follower.stdout.readline(), b"on node-2\n")
        self.compose("up", NODE="node-1")
        self.assertEqual(self.lines("--current", "web"), ["on node-1"])
        self.compose("stop")
        self.assertEqual((follower.communicate(timeout=60)[0], follower.returncode), (b"on node-1\n", 0))
        self.assertEqual(self.lines("--since", "1h30m", "--tail", "all", "web"), ["on node-2", "on node-1"])
        self.assertEqual(self.lines("--tail", "1", "web", "db"), ["recovered", "on node-1"])
        first, second = (line.split()[0] for line in self.lines("-t", "web"))
        self.assertEqual(self.lines("--since", second, "web") + self.lines("--until", first, "web"),
                         ["on node-1", "on node-2"])
        self.assertRegex(self.cluster.ctl("app", "logs", "past").stdout, r"db-\S+ \| FATAL")
        self.assertIn("Invalid time", self.compose("logs", "--since", "soon", status=1))
        self.assertIn("Unknown service", self.compose("logs", "wbe", status=1))

    @proves()
    def test_logs_of_many_pages_are_whole(self) -> None:
        self.project("pages", job={"image": "busybox", "command": ["sh", "-c", "printf '%0300000d\\n' 0; seq 12000"]})
        self.compose("up")
        numbers = [str(number) for number in range(1, 12001)]
        self.assertTrue(self.lines("-f") == ["0" * 300000, *numbers])
        self.assertTrue(self.lines("-n", "5003") == numbers[-5003:])
        self.assertEqual(self.lines("-n", "0"), [])

    @proves()
    def test_a_confined_user_reads_only_her_namespace(self) -> None:
        self.project("notes", web=server("echo $WORD", **{"x-quarterdeck-node": "node-1"}))
        self.compose("up", WORD="foreign")
        self.compose("--namespace", "team", "up", WORD="former")
        self.kubectl("delete", "namespace", "team")
        invited = self.cluster.ctl("access", "invite", "maria", "--role", "operator", "--namespace", "team")
        self.write({"kubeconfig": invited.stdout})
        maria = ("--kubeconfig", "kubeconfig", "--namespace", "team")
        for word in ("one", "two"):
            self.compose(*maria, "up", WORD=word)
        self.assertEqual(self.lines(*maria), ["one", "two"])
        self.assertIn("hello\n", self.compose(*maria, "run", "web", "echo", "hello", WORD="two"))
        self.compose(*maria[:2], "logs", status=1)
        for ns, expected in (("team", b"two"), ("notes", b"may not read the logs")):
            reply = subprocess.run([KUBECTL, *maria[:2], "create", "--raw", "/quarterdeck/v1/pod.logs", "-f", "-"],
                                   input=json.dumps({"ns": ns, "workloads": ["web"]}).encode(), check=True,
                                   cwd=Path(self.cluster.dir, "shop"), capture_output=True).stdout
            self.assertIn(expected, base64.b64decode(reply))

    @proves()
    def test_run_has_whole_streams_and_leaves_nothing(self) -> None:
        self.project("once", web=server(environment={"A": "1"}, ports=["8085:80"]))
        data = os.urandom(2 << 20)
        self.assertTrue(self.start("run", "web", "cat").communicate(data, timeout=120)[0] == data)
        self.assertIn("not found", self.compose("run", "web", "missing", status=1))
        self.assertIn("Invalid port", self.compose("run", "-p", "x", "web", status=1))
        outer, inner = pty.openpty()
        shell = self.start("run", "web", "sh", "-c", "test -t 0 && echo ready && read x && exit $x",
                           stdin=inner, stdout=inner)
        os.close(inner)
        with open(outer, "r+b", buffering=0) as terminal:
            self.assertIn(b"ready", terminal.readline())
            terminal.write(b"7\n")
            self.assertEqual(shell.wait(60), 7)
        waiting = self.start("run", "web", "sh", "-c", f"echo ready; {IDLE}")
        self.assertEqual(waiting.stdout.readline(), b"ready\n")
        waiting.send_signal(signal.SIGINT)
        waiting.wait(60)
        self.assertEqual(self.api.list("Pod", "once"), [])
        wait_for(lambda: "web-run" not in self.kubectl("-n", "once", "get", "secrets").stdout, 30, "no Secret is left")

        self.compose("up")
        self.assertRegex(self.compose("port", "web", "80"), r"^[\d.]+:8085\n$")
        self.compose("run", "-d", "--name", "extra", "-e", "B=hunter2", "web", "sh", "-c", f"echo $B; {IDLE}")
        wait_for(lambda: "extra | hunter2" in self.compose("logs", "web"), 30, "its output")
        self.assertNotIn("hunter2", self.compose("ps", "--json"))
        self.assertNotIn("extra", json.dumps(self.api.list("EndpointSlice", "once")))
        self.compose("down", "--remove-orphans")
        self.assertEqual(self.api.list("Pod", "once"), [])

    @proves()
    def test_a_timeout_extends_the_grace_period(self) -> None:
        script = "trap 'sleep 4; echo saved; exit' TERM; sleep 1000 & wait"
        self.project("slow", db=server(script, stop_grace_period="1s"))
        self.compose("up")
        self.compose("stop", "-t", "60")
        wait_for(lambda: self.lines() == ["saved"], 10, "its last line")

    @proves()
    def test_up_and_run_keep_the_recorded_source(self) -> None:
        self.project("kept", web=server(), worker=server(profiles=["night"]))
        self.write({"tools.yaml": json.dumps({"services": {"tool": server(depends_on=["web"])}})})
        self.compose("--with-profile", "night", "up")
        self.compose("up")
        self.compose("scale", "worker=2")
        self.compose("stop", "web")
        self.compose("-f", "compose.yaml", "-f", "tools.yaml", "run", "tool", "true")
        self.assertRegex(self.compose("ps", "-q"), r"^web-\S+\n(worker-\S+\n){2}$")
        exported = Path(self.cluster.dir, "exported")
        self.cluster.ctl("app", "export", "kept", str(exported))
        index = "".join(path.read_text() for path in exported.glob("quarterdeck*"))
        self.assertIn("night", index)
        self.assertNotIn("tools.yaml", index)

    @proves()
    def test_queries_and_refusals(self) -> None:
        self.project("asked", web=server(command="sleep 1000", stop_grace_period="10m", volumes=["data:/data"]))
        self.compose("--ansi", "never", "up", "--quiet-pull")
        self.assertRegex(self.compose("ls"), r"asked +asked +healthy")
        self.assertRegex(self.compose("images"), r"[0-9a-f]{12} +web +busybox")
        self.assertEqual(self.compose("volumes", "-q") + self.compose("config", "--services"), "data\nweb\n")
        self.assertIn("Cannot scale", self.compose("up", "--scale", "web=2", status=1))
        self.assertIn("Only SIGKILL", self.compose("kill", "-s", "HUP", status=1))
        self.assertIn("--volumes", self.compose("down", "-v", "web", status=1))
        self.compose("kill")  # within the test's timeout, which is less than the grace period
        self.assertRegex(self.compose("ps", "-a"), r"web .*Stopped")
        self.assertRegex(self.compose("version", "--short"), r"^\d+\.\d+")
        self.assertIn("Unknown profile", self.compose("--profile", "setup", "up", status=1))
        for words in (["pause"], ["run", "--use-aliases", "web"], ["up", "--exit-code-from=web"]):
            self.assertIn("is not supported. ", self.compose(*words, status=2))


class AsDocker(BothSidesCase):
    @proves()
    def test_run(self) -> None:
        def scenario(side: Side) -> None:
            def run(*words: str, stdin: str = "") -> None:
                result = side.run("run", "--rm", *words, check=False, stdin=stdin)
                side.note(" ".join(words), (result.returncode, result.stdout))
            services = {
                "db": server("echo row >/tmp/index.html; httpd -h /tmp"),
                "web": server(depends_on=["db"], environment={"V": "$V"}, volumes=["data:/data", "./in:/in"]),
                "tool": {"image": "busybox", "profiles": ["tools"], "entrypoint": ["echo", "tool"], "command": "help"}}
            side.write({"compose.yaml": {"services": services, "volumes": {"data": {}}}, ".env": "V=1", "in/a": "a\n"})
            run("web", "sh", "-c", "until wget -qO- db; do sleep 1; done | cat - /in/a | tee /data/made; exit 4")
            side.observe_running(*services)
            side.up()
            side.write({".env": "V=2"})
            run("-T", "-e", "W=a=b", "-u", "70:71", "-w", "/data", "web", "sh", "-c",
                "echo $V $W $(id -u) $(id -g) $$; cat made -; echo no >&2", stdin="typed")
            side.run("restart", "web")
            side.observe("web", "echo $V; cat /data/made")
            run("tool")
            run("tool", "--detach")
            run("--entrypoint", "echo 'a  b'", "tool")
        self.assertEqual(self.compare("once", scenario)[0], (4, "row\na\n"))

    @proves()
    def test_what_runs_again(self) -> None:
        def scenario(side: Side) -> None:
            def step(command: str, starts: str) -> None:
                side.run(*command.split())
                side.observe("reader", f"test $(sort /data/starts | tr -d '\\n') = {starts}; : >/data/starts")

            def ending(letter: str, **settings: object) -> dict:
                return {"image": "busybox", "command": ["sh", "-c", f"echo {letter} >>/data/starts"], **shared,
                        **settings}
            shared = {"volumes": ["data:/data"]}
            services = {"reader": server(**shared), "web": server("echo w >>/data/starts", **shared),
                        "job": ending("j", restart="no"), "ends": ending("e"),
                        "setup": ending("s", restart="no", profiles=["setup"]), "worker": server()}
            side.write({"compose.yaml": {"services": services, "volumes": {"data": {}}}})
            side.run("create")
            side.observe_running("reader")
            step("start", "ejw")
            step("up -d setup", "s")
            step("restart job ends", "ej")
            step("restart", "ejw")
            step("start job ends", "ej")
            step("up -d job ends", "ej")
            step("up -d --force-recreate web", "w")
            side.run("down", "web")
            side.run("rm", "-f")
            side.note("left", sorted(side.run("ps", "--services").stdout.split()))
            step("up -d --scale worker=2", "ejw")
            side.note("workers", len(side.run("ps", "-q", "worker").stdout.split()))
            del services["worker"]
            services["web"]["environment"] = {"NEW": "1"}
            side.write({"compose.yaml": {"services": services, "volumes": {"data": {}}}})
            side.up("--no-recreate", "--remove-orphans", "web")
            side.observe("web", "echo $NEW")
            side.note("left", sorted(side.run("ps", "--services").stdout.split()))
        self.compare("again", scenario)


if __name__ == "__main__":
    main()
