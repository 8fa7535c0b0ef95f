# SPDX-License-Identifier: GPL-3.0-or-later
"""Today's kubectl, helm and k9s against our API server, and kubectl's output beside the real control plane's."""
import difflib
import fcntl
import os
import pty
import re
import select
import shlex
import struct
import subprocess
import termios
import time

from kube_case import HTTPD, KubeCase, pod
from qdtest import SOURCE, main, proves, wait_for
from real_kubernetes import RealKubernetes, tool

FILES = os.path.join(SOURCE, "tests", "conformance", "kube", "kube_reference")
# What differs between any two clusters.
VOLATILE = [
    (r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", "UID"),
    (r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ", "TIME"),
    (r'resourceVersion: "\d+"', "resourceVersion: VERSION"),
    (r"(?<= )(\d+m)?\d+s\b|(?<= )\d+m(?= |$)", "AGE"),
    (r"(?<=-)[bcdfghjklmnpqrstvwxz2456789]{5,10}\b", "HASH"),
    (r" +", " ")]
# The known differences, removed from both sides. docs/kubernetes-differences.md describes them.
DIFFERENCES = [
    r"(?<=a lowercase RFC 1123 label must consist of).*",
    r'"data.colour" is not a known field selector.*|field label not supported: data.colour',
    r"Warning: v1 Endpoints is deprecated.*\n"]


class Reference(KubeCase):
    maxDiff = None

    def output(self, kubeconfig, line):
        words, _, stdin = line.removeprefix("~ ").partition(" < ")
        cache = os.path.join(self.cluster.dir, "kubectl-cache")
        run = subprocess.run([tool("kubectl"), "--kubeconfig", kubeconfig, "--cache-dir", cache, "--namespace=shop",
                              *shlex.split(words)], input=stdin, cwd=FILES, capture_output=True, text=True, timeout=120)
        text = run.stdout + run.stderr
        for pattern, replacement in VOLATILE + [(pattern, "") for pattern in DIFFERENCES]:
            text = re.sub(pattern, replacement, text, flags=re.M)
        return [*text.splitlines(), f"exit status {run.returncode}"]

    @proves()
    def test_the_same_commands_give_the_same_output(self):
        with open(os.path.join(FILES, "commands.txt"), encoding="utf-8") as file:
            lines = [line for line in file.read().splitlines() if not line.startswith("#")]
        differences = []
        with RealKubernetes(controllers=True) as real:
            for line in lines:
                deadline = time.monotonic() + (60 if line.startswith("~") else 0)
                while True:
                    theirs, ours = self.output(real.kubeconfig, line), self.output(self.kubeconfig(), line)
                    if theirs == ours or time.monotonic() > deadline:
                        break
                if theirs != ours:
                    differences += [f"$ {line}", *list(difflib.unified_diff(theirs, ours, lineterm="", n=1))[2:]]
        self.assertFalse(bool(differences), "\n" + "\n".join(differences))


class Clients(KubeCase):
    NETWORK = "own"

    def environment(self):
        home = os.path.join(self.cluster.dir, "home")
        return {"PATH": os.environ["PATH"], "HOME": home, "KUBECONFIG": self.kubeconfig(), "TERM": "xterm-256color",
                "K9S_CONFIG_DIR": os.path.join(home, "k9s"), "K9S_LOGS_DIR": home, "USER": "root"}

    def helm(self, *words):
        run = subprocess.run([tool("helm"), *words], env=self.environment(), cwd=self.cluster.dir, capture_output=True,
                             text=True, timeout=300)
        self.assertEqual(run.returncode, 0, run.stderr)
        return run.stdout

    @proves()
    def test_helm_installs_upgrades_and_rolls_back(self):
        self.helm("create", "site")
        # The chart's image must serve HTTP by itself; the sample image needs a command for that.
        path = os.path.join(self.cluster.dir, "site", "templates", "deployment.yaml")
        with open(path, "r+", encoding="utf-8") as file:
            text = re.sub(r"( +)imagePullPolicy:", rf'\1command: [sh, -c, "{HTTPD}"]\n\g<0>', file.read())
            file.seek(0)
            file.write(text)
        values = ["--wait", "--set", "image.repository=busybox,image.tag=latest,service.port=8080"]
        self.helm("install", "site", "./site", *values, "--set", "podAnnotations.first=yes")
        self.assertEqual(self.api.get("Deployment", "site")["status"]["readyReplicas"], 1)

        self.helm("upgrade", "site", "./site", *values, "--set", "replicaCount=2")
        upgraded = self.api.get("Deployment", "site")
        self.assertEqual(upgraded["status"]["readyReplicas"], 2)
        self.assertNotIn("annotations", upgraded["spec"]["template"]["metadata"])

        self.helm("rollback", "site", "1", "--wait")
        restored = self.api.get("Deployment", "site")["spec"]
        self.assertEqual((restored["replicas"], restored["template"]["metadata"]["annotations"]), (1, {"first": "yes"}))
        self.assertIn("Rollback to 1", self.helm("history", "site"))
        self.helm("uninstall", "site", "--wait")
        self.wait_pods("app.kubernetes.io/name=site", 0)

    @proves()
    def test_k9s_shows_pods_as_they_appear(self):
        environment = self.environment()
        os.makedirs(environment["K9S_CONFIG_DIR"])
        with open(os.path.join(environment["K9S_CONFIG_DIR"], "config.yaml"), "w", encoding="ascii") as file:
            file.write("k9s:\n  skipLatestRevCheck: true\n")
        master, terminal = pty.openpty()
        self.addCleanup(os.close, master)
        fcntl.ioctl(terminal, termios.TIOCSWINSZ, struct.pack("HHHH", 40, 200, 0, 0))
        self.api.create(pod("alpha"))
        k9s = self.enterContext(subprocess.Popen(["setsid", "--ctty", tool("k9s"), "--splashless", "--command", "pods"],
                                                 env=environment, stdin=terminal, stdout=terminal, stderr=terminal))
        self.addCleanup(k9s.kill)
        os.close(terminal)
        screen = bytearray()

        def shows(text):
            while select.select([master], [], [], 0)[0]:
                screen.extend(os.read(master, 65536))
            return text in re.sub(rb"\x1b(\[[0-9;?]*[a-zA-Z]|\(B)", b"", screen)
        wait_for(lambda: shows(b"alpha") and shows(b"Running"), 30, "k9s lists the pod")
        self.api.create(pod("zzzzzz"))
        self.assertTrue(wait_for(lambda: shows(b"zzzzzz"), 30, "k9s shows a new pod"))


if __name__ == "__main__":
    main()
