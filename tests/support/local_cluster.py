# SPDX-License-Identifier: GPL-3.0-or-later
"""A real local cluster for conformance tests: real agents, disks, TLS, namespaces."""
import glob
import json
import os
import re
import shutil
import subprocess
import tempfile
import urllib.error
import urllib.parse
import urllib.request

from external_etcd import ExternalEtcd
from qdtest import on_test_net, program, wait_for


# With QD_TEST_ENGINE=systemd the nodes' engine is Debian's systemd instead of quarterdeck-unitd: the same stories.
SYSTEMD = os.environ.get("QD_TEST_ENGINE") == "systemd"
# With QD_TEST_STORE=etcd the store of each cluster is Debian's etcd.
ON_ETCD = os.environ.get("QD_TEST_STORE") == "etcd"
# ./qd unpacks Docker, runc and the registry here (tools/fetch_node_tools.sh).
NODE_TOOLS = os.path.join(os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__)))), "build",
                          "node-tools")
# On a busy machine a write can exceed etcdctl's defaults of 2 s and 5 s.
ETCDCTL_TIMEOUTS = "--timeout 15s --total-timeout 15s"


def crash_report(log):
    """The first report of a crash (shared/base/crash_report.h) or of a sanitizer in the log, or else ""."""
    with open(log, encoding="utf-8", errors="replace") as file:
        text = file.read()
    found = re.search(r"crashed by signal|ERROR: \w+Sanitizer|\d: runtime error: ", text)
    return text[max(0, found.start() - 500):found.end() + 30_000] if found else ""


class LocalCluster:
    """Starts `count` nodes from loopback address `base`; stop() ends them and removes their folders."""

    def __init__(self, count=3, base="127.0.0.31", network=os.environ.get("QD_TEST_NETWORK", "shared"), workers=0):
        """With network="own", each node has its own network namespace, the address in `node_ips`, and Docker.

        `workers` more nodes join without a vote. They have the numbers in `worker_numbers`; `count` includes them.
        """
        self.voters = count
        self.worker_numbers = list(range(count + 1, count + workers + 1))
        count += workers
        self.network = network
        self.node_ips = [f"192.168.231.{11 + i}" for i in range(count)] if network == "own" else []
        self.dir = tempfile.mkdtemp(prefix="qd-cluster-")
        self.count = count
        self.etcd = None
        self.base = on_test_net(base)
        self.addresses = [on_test_net(base, i) for i in range(count)]

    def start(self, *more):
        """`more`: flags of `quarterdeckd local up`."""
        host = ["--host", os.path.join(os.path.dirname(__file__), "systemd_host.py")] if SYSTEMD else []
        if self.network == "own":  # systemd_host.py has no such network
            host = ["--network", "own", "--tools", NODE_TOOLS]
        if ON_ETCD:
            self.etcd = self.etcd or ExternalEtcd().start()
            more = (*self.etcd.flags(), *more)
        if self.worker_numbers:
            more = ("--workers", str(len(self.worker_numbers)), *more)
        self.local("up", "--nodes", str(self.voters), "--base", self.base, *host, *more, timeout=150)
        return self

    def stop(self):
        """A test that did not notice the crash of an agent or of an engine, since it is started again, still fails."""
        crashes = [path for path in glob.glob(f"{self.dir}/node-*/log/*.log") if crash_report(path)]
        told = self.told() + crash_report(crashes[0]) if crashes else ""
        self.end()
        if crashes:
            raise AssertionError(f"crashed, as {crashes} tell: {told}")

    def end(self):
        subprocess.run([program("quarterdeckd"), "local", "down", "--dir", self.dir], timeout=120, check=False,
                       env={**os.environ, "QD_LOCAL_STOP_SECONDS": "15"})
        if self.etcd:
            self.etcd.stop()
        shutil.rmtree(self.dir, ignore_errors=True)

    def local(self, verb, *arguments, timeout=90):
        run = subprocess.run([program("quarterdeckd"), "local", verb, "--dir", self.dir, *arguments],
                             capture_output=True, text=True, timeout=timeout, check=False)
        if run.returncode != 0:
            raise AssertionError(f"local {verb} exited {run.returncode}: {run.stderr}")
        return run.stdout

    def crash(self, number):
        self.local("crash", "--node", str(number))

    def start_node(self, number):
        self.local("start", "--node", str(number))

    def restart_agent(self, number):
        self.local("restart-agent", "--node", str(number))

    def in_node(self, number, *command, check=True):
        """Runs a command inside the node; its completed process."""
        run = subprocess.run([program("quarterdeckd"), "local", "shell", "--dir", self.dir, "--node", str(number), "--",
                              *command], capture_output=True, text=True, timeout=60, check=False)
        if check and run.returncode != 0:
            raise AssertionError(f"{' '.join(command)} on node {number} exited {run.returncode}: {run.stderr}")
        return run

    def ctl(self, *words, check=True, timeout=60):
        """Runs qdctl with the cluster's admin profile; its completed process."""
        run = subprocess.run([program("qdctl"), "--config", os.path.join(self.dir, "console"), "--profile", "local",
                              *words], capture_output=True, text=True, timeout=timeout, check=False)
        if check and run.returncode != 0:
            raise AssertionError(f"qdctl {' '.join(words)} exited {run.returncode}: {run.stderr}")
        return run

    def items(self, *words):
        return json.loads(self.ctl(*words, "--json").stdout)["items"]

    def nodes(self):
        return {node["name"]: node for node in self.items("node", "list")}

    def units(self):
        return {unit["name"]: unit for unit in self.items("unit", "list")}

    def first_process(self, number):
        """The node's first process as seen from outside; 0 when it is down."""
        try:
            with open(os.path.join(self.dir, f"node-{number}", "host.pid"), encoding="ascii") as file:
                return int(file.read().split()[0])
        except FileNotFoundError:
            return 0

    def processes(self, number):
        """Pids, as seen from outside, of everything in the node's process namespace."""
        first = self.first_process(number)
        if not first:
            return []
        try:
            space = os.readlink(f"/proc/{first}/ns/pid")
        except OSError:
            return []
        found = []
        for pid in filter(str.isdigit, os.listdir("/proc")):
            try:
                if os.readlink(f"/proc/{pid}/ns/pid") == space:
                    found.append(int(pid))
            except OSError:
                pass
        return found

    def pid_of(self, number, name, *first):
        """Pid, as seen from outside, of the node's process with that program and these first arguments; 0: there is none."""
        for pid in self.processes(number):
            try:
                with open(f"/proc/{pid}/cmdline", "rb") as file:
                    words = file.read().decode(errors="replace").split("\0")
            except OSError:
                continue
            if os.path.basename(words[0]) == name and words[1:1 + len(first)] == list(first):
                return pid
        return 0

    def agent_pid(self, number):
        """Pid, as seen from outside, of the node's agent; 0 when there is none."""
        return self.pid_of(number, "quarterdeckd", "run")

    def engine_pid(self, number):
        """The same of its unit engine."""
        return self.first_process(number) if SYSTEMD else self.pid_of(number, "quarterdeck-unitd")

    def agent_log(self, number):
        with open(os.path.join(self.dir, f"node-{number}", "log", "agent.log"), encoding="utf-8") as file:
            return file.read()

    def told(self):
        """For somebody who looks for the cause of a failure: the ends of the nodes' logs, and what runs there."""
        lines = []
        for number in range(1, self.count + 1):
            lines.append(f"--- node {number}: first process {self.first_process(number)}, agent {self.agent_pid(number)}")
            try:
                lines += self.agent_log(number).splitlines()[-40:]
                if SYSTEMD:
                    shown = self.in_node(number, "journalctl", "-n", "30", "--no-pager", "-o", "short-precise", check=False)
                    lines += (shown.stdout + shown.stderr).splitlines()
            except (OSError, subprocess.TimeoutExpired) as error:
                lines.append(str(error))
        return "\n".join(lines)

    def endpoint(self, number):
        return f"http://{self.addresses[number - 1]}:2379"

    def leader(self):
        """Number of the node that leads; None while there is none."""
        for number in range(1, self.count + 1):
            try:
                with urllib.request.urlopen(self.endpoint(number) + "/v2/stats/self", timeout=2) as answer:
                    if json.load(answer).get("state") == "StateLeader":
                        return number
            except OSError:
                pass
        return None

    def logs(self):
        """For each node its log: index -> term, type and CRC of the entry, as `wal-dump` tells."""
        dumps = []
        for number in range(1, self.count + 1):
            folder = os.path.join(self.dir, f"node-{number}", "state", "wal")
            run = subprocess.run([program("quarterdeckd"), "wal-dump", folder], capture_output=True, text=True,
                                 timeout=20, check=False)
            dumps.append(dict(line.split(None, 1) for line in run.stdout.splitlines() if line[:1].isdigit()))
        return dumps

    def await_leader(self, seconds=20):
        return wait_for(self.leader, seconds, "a leader")


def etcdctl(endpoint, *words):
    """Runs Debian's etcdctl with the v2 API; its completed process. It asks that member, not any that it finds there: another
    one learns of a write a moment later."""
    return subprocess.run(["etcdctl", "--no-sync", *ETCDCTL_TIMEOUTS.split(), "--endpoints", endpoint, *words],
                          capture_output=True, text=True, timeout=60, env={**os.environ, "ETCDCTL_API": "2"},
                          check=False)


def put(endpoint, key, value, timeout=8):
    """PUT of a key through the v2 API; the decoded answer, or None when it failed."""
    body = urllib.parse.urlencode({"value": value}).encode()
    request = urllib.request.Request(f"{endpoint}/v2/keys{key}", data=body, method="PUT")
    request.add_header("Content-Type", "application/x-www-form-urlencoded")
    try:
        with urllib.request.urlopen(request, timeout=timeout) as answer:
            return json.load(answer)
    except (OSError, ValueError):
        return None


def get(endpoint, key, timeout=5, query=""):
    """GET of a key's value; None when it is not there or nobody answers."""
    try:
        with urllib.request.urlopen(f"{endpoint}/v2/keys{key}{query}", timeout=timeout) as answer:
            return json.load(answer)["node"].get("value")
    except (OSError, ValueError, KeyError):
        return None


def catch_up(endpoint):
    """Until that member has what was written before, through whichever one: it answers such a read no sooner."""
    call(endpoint, "GET", "/v2/keys/?quorum=true")


def call(endpoint, method, path, timeout=30, context=None, document=None):
    """Status and body of one HTTP call; `context` is what TLS needs, `document` is sent as JSON."""
    request = urllib.request.Request(endpoint + path, method=method)
    if document is not None:
        request.data = json.dumps(document).encode()
        request.add_header("Content-Type", "application/json")
    try:
        with urllib.request.urlopen(request, timeout=timeout, context=context) as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()
