# SPDX-License-Identifier: GPL-3.0-or-later
"""The kubelet, with the real runc and CNI plugins."""
import base64
import contextlib
import json
import os
import pathlib
import signal
import statistics
import time

import sample_images
from kube_case import HTTPD, IDLE, ApiError, KubeCase, container, is_ready, manifest, pod, service
from qdtest import FULL, main, proves, time_bound, wait_for
from sample_images import HTPASSWD, PASSWORD

PATIENT = {"periodSeconds": 1, "timeoutSeconds": 60}
SHARED = {"name": "shared", "mountPath": "/shared"}


def mount(name, path=None, **fields):
    return {"name": name, "mountPath": path or f"/{name}", **fields}


def shell(script):
    return {"exec": {"command": ["sh", "-c", script]}}


def until(test):
    return f"until {test}; do sleep 0.2; done"


def status_of(resource, index=0):
    return resource["status"]["containerStatuses"][index]


class PodCase(KubeCase):
    NETWORK = "own"

    def setUp(self):
        super().setUp()
        self.shared = pathlib.Path(self.cluster.dir, self._testMethodName)
        self.shared.mkdir()
        self.shared_volume = {"name": "shared", "hostPath": {"path": str(self.shared), "type": "Directory"}}

    def tearDown(self):
        self.api.delete("Pod")

    def create(self, *resources):
        for resource in resources:
            self.api.create(resource)

    def on_node(self, script):
        return self.cluster.in_node(1, "sh", "-c", script).stdout

    def output(self, name, **query):
        """The lines that a pod has logged, once it has succeeded."""
        self.wait_phase(name, "Succeeded")
        return self.api.logs(name, **query).splitlines()

    def wait_reason(self, name, state, reason):
        found = self.wait_object("Pod", name, lambda each: status_of(each)["state"][state]["reason"] == reason, reason)
        return status_of(found)["state"][state]

    def wait_event(self, name, reason, text):
        wait_for(lambda: any(event["reason"] == reason and text in event["message"] for event in self.api.events(name)),
                 30, f"the event {reason} of {name}")

    def wait_restarts(self, name, count):
        return self.wait_object("Pod", name, lambda each: status_of(each)["restartCount"] == count and is_ready(each))

    def wait_file(self, name, text):
        path = self.shared / name
        wait_for(lambda: path.exists() and path.read_text() == text, 30, f"{name} contains {text!r}")

    def wait_api(self):
        def responds():
            try:
                return self.api.list("Namespace")
            except (OSError, ApiError):
                return None
        wait_for(responds, 30, "the API responds")

    def kill_agent(self):
        pid = self.cluster.agent_pid(1)
        os.kill(pid, signal.SIGKILL)
        wait_for(lambda: self.cluster.agent_pid(1) not in (0, pid), 30, "a new agent")

    def gated(self, name, **spec):
        """A pod that logs each start to the shared file NAME, and exits when the file NAME.exit appears."""
        script = (f"trap 'exit 0' TERM; echo up >>/shared/{name}; {until(f'rm /shared/{name}.exit 2>/dev/null')}; "
                  "exit 3")
        return pod(name, container(script=script, volumeMounts=[SHARED]), volumes=[self.shared_volume], **spec)


class Pods(PodCase):
    @proves("P52", "P53", "P107", "P110", "P111", "P112", "P114", "P65")
    def test_containers_share_a_sandbox(self):
        names = "readlink /proc/self/ns/ipc; readlink /proc/self/ns/net"
        server = container("server", f"({names}) >/dev/shm/names; {HTTPD}", restartPolicy="Always",
                           ports=[{"name": "web", "containerPort": 8080, "hostPort": 8088}],
                           startupProbe={"tcpSocket": {"port": "web"}, "failureThreshold": 999, **PATIENT})
        client = container(script=f"""wget -qO- 127.0.0.1:8080; cat /data/first; touch /data/x || echo read-only
            ({names}) | cmp - /dev/shm/names && echo shared; hostname -f; grep 192.0.2.7 /etc/hosts
            cat /etc/resolv.conf; {until('[ -e /shared/done ]')}""",
                           volumeMounts=[mount("data", readOnly=True), SHARED])
        self.create(pod("group", client, restartPolicy="Never", hostname="box", subdomain="sub",
                        hostAliases=[{"ip": "192.0.2.7", "hostnames": ["a", "b"]}],
                        initContainers=[container("init", "echo init >/data/first", volumeMounts=[mount("data")]),
                                        server], volumes=[{"name": "data", "emptyDir": {}}, self.shared_volume]),
                    pod("on-host", container(script="readlink /proc/self/ns/net; cat /proc/1/comm"),
                        restartPolicy="Never", hostNetwork=True, hostPID=True, hostIPC=True))
        status = self.wait_ready("group")["status"]
        self.assertEqual(self.on_node(f"curl -sS --noproxy '*' {status['podIP']}:8080 {status['hostIP']}:8088"),
                         "box\nbox\n")
        (self.shared / "done").touch()
        self.assertEqual([line for line in self.output("group") if not line.startswith("touch:")], [
            "box", "init", "read-only", "shared", "box.sub.default.svc.cluster.local", "192.0.2.7\ta\tb",
            "search default.svc.cluster.local svc.cluster.local cluster.local", "nameserver 10.100.0.10",
            "options ndots:5"])
        self.assertEqual(self.output("on-host"), self.on_node("readlink /proc/self/ns/net; cat /proc/1/comm").split())
        self.wait_event("group", "Started", "Started container main")

    @proves("P113", "P152")
    def test_environment_and_volumes(self):
        address = self.api.create(service("db"))["spec"]["clusterIP"]
        script = f"""echo $0 $NAME $DB_SERVICE_HOST $KUBERNETES_SERVICE_HOST $S_token
            stat -Lc %a /secret/dir/t; stat -fc %T /secret /memory; cat /labels/all; echo; cat /one; echo
            touch /config/x 2>/dev/null || echo read-only; ls /var/run/secrets 2>/dev/null; echo >/sub/made
            echo up >/shared/state; {until('[ ! -L /config/gone ] && grep -q b /labels/all')}
            ls /config; cat /config/key /one"""
        main_container = container(
            script=script, args=["$(NAME)-$(KEY)"], envFrom=[{"prefix": "S_", "secretRef": {"name": "hidden"}}],
            env=[{"name": "NAME", "valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}},
                 {"name": "KEY", "valueFrom": {"configMapKeyRef": {"name": "settings", "key": "key"}}}],
            volumeMounts=[mount("config"), mount("secret"), mount("labels"), mount("memory"), SHARED,
                          mount("memory", "/config/nested"), mount("config", "/one", subPath="key"),
                          mount("shared", "/sub", subPathExpr="in/$(NAME)")])
        self.create(pod("inputs", main_container, labels={"x": "a"}, restartPolicy="Never", volumes=[
            {"name": "config", "configMap": {"name": "settings"}}, self.shared_volume,
            {"name": "secret", "secret": {"secretName": "hidden",
                                          "items": [{"key": "token", "path": "dir/t", "mode": 0o400}]}},
            {"name": "labels", "downwardAPI": {"items": [{"path": "all",
                                                          "fieldRef": {"fieldPath": "metadata.labels"}}]}},
            {"name": "memory", "emptyDir": {"medium": "Memory"}}]))
        self.wait_event("inputs", "FailedMount", 'volume "secret" : secret "hidden" not found')
        self.create(manifest("Secret", "hidden", stringData={"token": "t0p"}),
                    manifest("ConfigMap", "settings", data={"key": "old", "gone": ""}))
        self.wait_file("state", "up\n")
        self.api.patch("ConfigMap", "settings", {"data": {"key": "new", "gone": None}})
        self.api.patch("Pod", "inputs", {"metadata": {"labels": {"x": "b"}}})
        self.assertEqual(self.output("inputs"), [f"inputs-old inputs {address} 10.100.0.1 t0p", "400", "tmpfs", "tmpfs",
                                                 'x="a"', "old", "read-only", "kubernetes.io", "key", "nested",
                                                 "newold"])
        self.assertTrue((self.shared / "in/inputs/made").exists())

    @proves()
    def test_security_context_and_limits(self):
        report = "grep -E '^(CapBnd|NoNewPrivs|Seccomp):' /proc/self/status | cut -f2"
        strict = container("strict", f"""echo $(id -u) $(id -G); {report}; touch /data/x; stat -c %g /data/x
            touch /tmp/x 2>/dev/null || echo read-only; cd /sys/fs/cgroup
            cat memory.max memory/memory.limit_in_bytes cpu.max cpu/cpu.cfs_quota_us 2>/dev/null | cut -d' ' -f1""",
                           volumeMounts=[mount("data")], resources={"limits": {"memory": "64Mi", "cpu": "500m"}},
                           securityContext={"readOnlyRootFilesystem": True, "allowPrivilegeEscalation": False,
                                            "capabilities": {"drop": ["ALL"], "add": ["CHOWN"]}})
        privileged = container("privileged", "mount -t tmpfs x /tmp && unshare -n echo allowed",
                               securityContext={"privileged": True, "runAsUser": 0})
        # Either file shows that no swap is allowed.
        admin = container("admin", """unshare -n echo allowed; cd /sys/fs/cgroup
            cat memory.swap.max 2>/dev/null || echo $(($(cat memory/memory.memsw.limit_in_bytes) - (64 << 20)))""",
                          resources={"limits": {"memory": "64Mi"}},
                          securityContext={"capabilities": {"add": ["SYS_ADMIN"]}, "runAsUser": 0})
        self.create(pod("secure", strict, privileged, admin, restartPolicy="Never",
                        volumes=[{"name": "data", "emptyDir": {}}],
                        securityContext={"runAsUser": 7, "runAsGroup": 8, "fsGroup": 9, "supplementalGroups": [10]}))
        self.assertEqual(self.output("secure", container="strict"),
                         ["7 8 9 10", "0000000000000001", "1", "2", "9", "read-only", str(64 << 20), "50000"])
        self.assertEqual(self.output("secure", container="privileged"), ["allowed"])
        self.assertEqual(self.output("secure", container="admin"), ["allowed", "0"])
        self.assertEqual(self.api.get("Pod", "secure")["status"]["qosClass"], "Burstable")

    @proves()
    def test_failures_read_as_in_kubernetes(self):
        outside = self.shared.with_name("outside")
        outside.mkdir()
        (self.shared / "link").symlink_to(outside)
        self.create(
            pod("crash", container(script="echo boom; exit 3", terminationMessagePolicy="FallbackToLogsOnError")),
            pod("oom", container(script="echo last >/dev/termination-log; exec dd if=/dev/zero of=/dev/null bs=200M",
                                 resources={"limits": {"memory": "32Mi"}}), restartPolicy="Never"),
            pod("no-command", container(command=["missing"]), restartPolicy="Never"),
            pod("no-image", container(image="127.0.0.1:1/missing")),
            pod("never", container(image="missing", imagePullPolicy="Never")),
            pod("root", container(securityContext={"runAsNonRoot": True})),
            pod("link", container(volumeMounts=[mount("shared", subPath="link/x")]), volumes=[self.shared_volume]),
            pod("late", container(image="missing", imagePullPolicy="Never"), activeDeadlineSeconds=1))
        self.assertIn("restarting failed", self.wait_reason("crash", "waiting", "CrashLoopBackOff")["message"])
        last = self.wait_object("Pod", "crash", lambda each: status_of(each)["lastState"]["terminated"])
        self.assertEqual([status_of(last)["lastState"]["terminated"][key] for key in ("exitCode", "reason", "message")],
                         [3, "Error", "boom\n"])
        self.assertEqual(self.api.logs("crash", previous=True), "boom\n")
        self.assertEqual(self.wait_reason("oom", "terminated", "OOMKilled")["message"], "last\n")
        self.assertIn("file not found", self.wait_reason("no-command", "terminated", "StartError")["message"])
        self.assertIn("Back-off pulling image", self.wait_reason("no-image", "waiting", "ImagePullBackOff")["message"])
        self.wait_reason("never", "waiting", "ErrImageNeverPull")
        self.assertIn("will run as root", self.wait_reason("root", "waiting", "CreateContainerConfigError")["message"])
        self.assertIn("subPath", self.wait_reason("link", "waiting", "CreateContainerConfigError")["message"])
        self.assertEqual(list(outside.iterdir()), [])
        self.assertEqual(self.wait_phase("late", "Failed")["status"]["reason"], "DeadlineExceeded")
        with self.assertRaisesRegex(ApiError, "400 .*is waiting to start: ErrImageNeverPull"):
            self.api.logs("never")
        with self.assertRaisesRegex(ApiError, "422 .*hostUsers"):
            self.create(pod("isolated", hostUsers=False, hostNetwork=True))

        def reported():
            rows = json.loads(self.cluster.ctl("events", "--kind", "pod", "--json").stdout)["items"]
            return {(row["kind"], row["subject"].split("/")[1]) for row in rows}
        expected = {("pod.failed", "crash"), ("pod.crashLoop", "crash"), ("pod.oomKilled", "oom"),
                    ("pod.startFailed", "no-image")}
        wait_for(lambda: expected <= reported(), 60, "the cluster events of the failures")

    @proves()
    def test_probes_and_hooks(self):
        script = ("trap 'echo term >>/shared/hooks; exit 0' TERM; httpd -p 80 -h /shared; "
                  "echo up >>/shared/starts; sleep 100000 & wait")
        self.create(pod("probed", container(
            script=script, volumeMounts=[SHARED],
            readinessProbe={"httpGet": {"port": 80, "path": "/ready"}, "failureThreshold": 1, **PATIENT},
            livenessProbe={**shell("[ ! -e /shared/dead ] || ! rm /shared/dead"), "failureThreshold": 1, **PATIENT},
            lifecycle={"postStart": shell("echo post >>/shared/hooks"), "preStop": shell("echo pre >>/shared/hooks")}),
            volumes=[self.shared_volume], terminationGracePeriodSeconds=300))
        self.wait_event("probed", "Unhealthy", "Readiness probe failed: HTTP probe failed with statuscode: 404")
        self.assertFalse(is_ready(self.api.get("Pod", "probed")))
        (self.shared / "ready").touch()
        self.wait_ready("probed")
        self.wait_file("starts", "up\n")
        (self.shared / "dead").touch()
        self.wait_restarts("probed", 1)
        self.wait_file("starts", "up\nup\n")
        self.api.delete("Pod", "probed")
        self.wait_gone("Pod", "probed")
        self.assertEqual((self.shared / "hooks").read_text().split(), ["post", "pre", "term"] * 2)

    @proves()
    def test_a_timed_out_probe_leaves_no_zombie_and_does_not_continue(self):
        script = "echo >>/shared/runs; sh -c 'sleep 1000 | cat; touch /shared/inner'; touch /shared/outer"
        self.create(pod("stuck", container(
            script="exec sleep 100000", volumeMounts=[SHARED],  # PID 1 reaps nothing
            readinessProbe={**shell(script), "periodSeconds": 1, "timeoutSeconds": 1}),
            volumes=[self.shared_volume], terminationGracePeriodSeconds=0))
        runs = self.shared / "runs"
        wait_for(lambda: runs.exists() and len(runs.read_text()) >= 4, 60, "four probes")

        def states():
            return self.kubectl("exec", "stuck", "--", "sh", "-c", "cat /proc/[0-9]*/stat; true").stdout
        wait_for(lambda: ") Z " not in states(), 10, "no zombie")
        self.assertEqual(os.listdir(self.shared), ["runs"])

    @proves()
    def test_kubectl_run_with_input(self):
        run = self.kubectl("run", "piped", "--image=busybox", "-i", "--quiet", "--restart=Never", "--", "sh", "-c",
                           "cat; exit 5", stdin="through\n", check=False)
        self.assertEqual((run.stdout, run.returncode), ("through\n", 5))
        self.create(pod("terminal", container(script="read line; echo $line $(tty)", stdin=True, tty=True),
                        restartPolicy="Never"))
        self.wait_ready("terminal")
        self.kubectl("attach", "-i", "terminal", stdin="typed\n")
        self.assertEqual(self.output("terminal"), ["typed", "typed /dev/pts/0"])

    @proves()
    def test_recovery(self):
        steady = pod("steady", container(script=HTTPD, readinessProbe={"httpGet": {"port": 8080}, **PATIENT}))
        self.create(steady, self.gated("exits"), self.gated("once", restartPolicy="Never"), self.gated("forgotten"))
        before = self.wait_ready("steady")
        uid = [self.wait_ready(name) for name in ("exits", "once", "forgotten")][-1]["metadata"]["uid"]
        pathlib.Path(self.cluster.dir, "node-1/state/kube/pods", uid, "pod.json").write_text("")
        self.kill_agent()
        (self.shared / "exits.exit").touch()
        self.wait_api()
        self.assertEqual(status_of(self.wait_restarts("exits", 1))["lastState"]["terminated"]["exitCode"], 3)
        after = self.wait_ready("steady")
        self.assertEqual(after, before)  # with the same resourceVersion, so readiness has not flapped
        self.wait_file("once", "up\n")
        self.wait_file("forgotten", "up\n")
        self.api.delete("Pod", "forgotten", gracePeriodSeconds=0)
        self.cluster.crash(1)
        self.cluster.start_node(1)
        self.wait_api()
        self.assertEqual(status_of(self.wait_restarts("steady", 1))["lastState"]["terminated"]["reason"], "Unknown")
        self.wait_phase("once", "Failed")
        self.assertEqual([(self.shared / name).read_text() for name in ("once", "forgotten")], ["up\n", "up\n"])

    @proves()
    def test_z_nothing_is_left(self):
        self.create(pod("stubborn", container(script="sleep 100000"), terminationGracePeriodSeconds=1))
        self.wait_ready("stubborn")
        self.api.delete("Pod", "stubborn")
        self.wait_pods("", 0)
        state = pathlib.Path(self.cluster.dir, "node-1/state")
        wait_for(lambda: not [*state.glob("kube/pods/*"), *state.glob("native/*/*")], 30, "the pods' files are gone")
        leftovers = """cd /run/quarterdeck; find kube/pods native/bundles native/sandboxes -mindepth 1
            grep -E '/native/|/kube/' /proc/1/mountinfo; ip -o link show master qd0; iptables -t nat -S | grep CNI-DN-
            systemctl list-units --no-legend --state=active 'container-*' 'kubepods-*'; true"""
        with contextlib.suppress(AssertionError):  # the units stop after the files are gone; the assertion names them
            wait_for(lambda: not self.on_node(leftovers), 30, "the node is clean")
        self.assertEqual(self.on_node(leftovers), "")


if FULL:
    class PodsInCluster(PodCase):
        NODES = 3
        FLAGS = ("--host-ports", "5000")

        @proves()
        def test_a_local_image_is_ready_in_half_a_second(self):
            seconds = []
            for number in range(7):
                with self.api.watch("Pod", fieldSelector=f"metadata.name=quick-{number}") as watch:
                    began = time.monotonic()
                    self.create(pod(f"quick-{number}", container(script=IDLE)))
                    watch.until(lambda event: is_ready(event["object"]))
                    seconds.append(time.monotonic() - began)
            print("Seconds until Ready:", *(f"{each:.2f}" for each in seconds))
            with time_bound():
                self.assertLess(statistics.median(seconds), 0.5)

        @proves()
        def test_a_pull_secret_opens_a_registry(self):
            registry = self.enterContext(sample_images.Registry(port=5000, htpasswd=HTPASSWD))
            name = registry.push(sample_images.image("private:1", {"/text": "private"}),
                                 options=["--dest-creds", f"deploy:{PASSWORD}"])
            settings = self.shared / "registries.conf"
            settings.write_text(f'[[registry]]\nlocation = "{registry.host}"\ninsecure = true\n')
            self.on_node(f"mount --bind {settings} /etc/containers/registries.conf")

            def create_secret(secret, key, password):
                login = {"auths": {key: {"username": "deploy", "password": password}}}
                self.create(manifest("Secret", secret, type="kubernetes.io/dockerconfigjson",
                                     data={".dockerconfigjson": base64.b64encode(json.dumps(login).encode()).decode()}))
            create_secret("outdated", registry.host, "old")
            self.create(pod("private", container(script="cat /text", image=name), nodeName="node-1",
                            restartPolicy="Never", imagePullSecrets=[{"name": "outdated"}, {"name": "login"}]))
            self.assertIn("unauthorized", self.wait_reason("private", "waiting", "ImagePullBackOff")["message"])
            create_secret("login", "https://127.*.*.*:5000/v2/priv", PASSWORD)
            self.assertEqual(self.output("private"), ["private"])

        @proves()
        def test_an_agent_catches_up_after_its_node_was_lost(self):
            names = ("kept", "deleted", "forced")
            self.create(*(self.gated(name, nodeName="node-2", tolerations=[{"operator": "Exists"}]) for name in names))
            before, *others = [self.wait_ready(name) for name in names]
            agent = self.cluster.agent_pid(2)
            os.kill(agent, signal.SIGSTOP)
            self.wait_object("Pod", "kept", lambda each: not is_ready(each))
            self.api.delete("Pod", "deleted")
            self.api.delete("Pod", "forced", gracePeriodSeconds=0)
            os.kill(agent, signal.SIGKILL)
            self.assertEqual(status_of(self.wait_ready("kept")), status_of(before))
            self.wait_gone("Pod", "deleted")
            for other in others:
                directory = pathlib.Path(self.cluster.dir, "node-2/state/kube/pods", other["metadata"]["uid"])
                wait_for(lambda: not directory.exists(), 30, "the pod's files are gone")
            self.assertNotIn("/shared/forced", self.cluster.in_node(2, "ps", "-eww", "-o", "args").stdout)

        @proves()
        def test_containers_restart_without_a_quorum(self):
            self.create(self.gated("exits", nodeName="node-1"))
            self.wait_ready("exits")
            self.cluster.crash(2)
            self.cluster.crash(3)
            self.kill_agent()
            (self.shared / "exits.exit").touch()
            self.wait_file("exits", "up\nup\n")
            self.cluster.start_node(2)
            self.cluster.start_node(3)
            self.wait_api()
            self.assertEqual(status_of(self.wait_restarts("exits", 1))["lastState"]["terminated"]["exitCode"], 3)


if __name__ == "__main__":
    main()
