# SPDX-License-Identifier: GPL-3.0-or-later
"""A node's admission, probes, devices and disk limits. The full tier adds the slow cases, and uses a worker."""
import contextlib
import ctypes
import functools
import http.server
import json
import os
import shutil
import signal
import socket
import struct
import subprocess
import threading
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor, wait
from pathlib import Path

from device_plugin import DIRECTORY, DevicePlugin
from grpc_mock import Connection, Message, Status, encode
from kube_case import HTTPD, KubeCase, container, is_ready, manifest, pod, workload
from local_cluster import NODE_TOOLS
from pending_upgrade import begin_upgrade, end_upgrade, findings
from qdtest import FULL, main, proves, wait_for

DATA = [{"name": "data", "mountPath": "/data"}]
NUMBER = 2 if FULL else 1
NODE = f"node-{NUMBER}"


def using(resource: str, amount: object = 1, **fields: object) -> dict:
    return container(resources={"limits": {resource: str(amount)}}, **fields)


def on_port(port: int) -> dict:
    return container(ports=[{"containerPort": 80, "hostPort": port}])


def variable(name: str, value: str) -> tuple[int, bytes]:
    return 1, encode((1, name), (2, value))


def restarts(one: dict) -> int:
    return one["status"]["containerStatuses"][0]["restartCount"]


class Redirects(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        target = {"/a/good": "../200", "/bad": "/500", "/loop": "/loop", "/away": "http://127.0.0.9/500"}.get(self.path)
        self.send_response(302 if target else int(self.path[1:]))
        self.send_header("Location", target or "")
        self.end_headers()

    def log_message(self, *_: object) -> None:
        pass


class KubeletCase(KubeCase):
    NETWORK = "own"
    WORKERS = NUMBER - 1

    def setUp(self) -> None:
        self.wait_ready(NODE, kind="Node")
        self.addCleanup(self.api.delete, "Pod", gracePeriodSeconds=1)

    @property
    def root(self) -> str:
        return f"/proc/{self.cluster.engine_pid(NUMBER)}/root"

    def on_node(self, script: str) -> str:
        return self.cluster.in_node(NUMBER, "sh", "-ec", script).stdout

    def in_pod(self, name: str, script: str) -> str:
        return self.kubectl("exec", name, "-c", "main", "--", "sh", "-ec", script).stdout

    def create(self, name: str, *containers: dict, **spec: object) -> None:
        self.api.create(pod(name, *containers, nodeName=NODE, **spec))

    def start(self, name: str, *containers: dict, **spec: object) -> None:
        self.create(name, *containers, **spec)
        self.wait_ready(name)

    def wait_event(self, name: str, text: str) -> None:
        self.assertTrue(wait_for(lambda: any(text in each["message"] for each in self.api.events(name)), 45, text))

    def wait_supply(self, resource: str, capacity: int, allocatable: int) -> None:
        self.wait_object("Node", NODE, lambda each: [capacity, allocatable] == [
            int(each["status"][field][resource]) for field in ("capacity", "allocatable")])

    def plug_in(self, plugin: DevicePlugin) -> DevicePlugin:
        self.create(f"{plugin.name}-plugin", volumes=[{"name": "data", "hostPath": {"path": DIRECTORY}}])
        wait_for(Path(self.root + DIRECTORY, "kubelet.sock").exists, 30, "the node listens")
        plugin.register(self.root)
        self.wait_supply(plugin.resource, len(plugin.health), len(plugin.health))
        return plugin


class Kubelet(KubeletCase):
    def serve_on_node(self, handle: Callable[[socket.socket], object]) -> int:
        """Listens in the node's network namespace, and returns the port."""
        def listen() -> socket.socket:
            with open(f"/proc/{self.cluster.engine_pid(NUMBER)}/ns/net", "rb") as space:
                self.assertEqual(ctypes.CDLL(None).setns(space.fileno(), 0), 0)
            return socket.create_server(("", 0))
        with ThreadPoolExecutor(1) as thread:
            listener = thread.submit(listen).result()

        def accept() -> None:
            while True:
                with listener.accept()[0] as peer, contextlib.suppress(OSError):
                    handle(peer)
        threading.Thread(target=accept, daemon=True).start()
        return listener.getsockname()[1]

    def make_stick(self, name: str) -> None:
        """Makes /run/sticks/NAME a block device that starts with its name."""
        image = Path(self.cluster.dir, f"{name}.img")
        image.write_text(name.ljust(4096))
        device = subprocess.check_output(["losetup", "--find", "--show", image], text=True).strip()
        self.addCleanup(subprocess.run, ["losetup", "--detach", device], check=True)
        number = os.stat(device).st_rdev
        self.on_node(f"mkdir -p /run/sticks; mknod -m 600 /run/sticks/{name} b {os.major(number)} {os.minor(number)}")

    @proves("KUBE28")
    def test_admission_fails_a_pod_that_does_not_fit(self) -> None:
        self.api.patch("Node", NODE, {"status": {"capacity": {"example.com/seat": "2"}}}, subresource="status")
        self.wait_supply("example.com/seat", 2, 2)
        self.start("holder", on_port(8090), using("example.com/seat", name="seated"))
        self.assertEqual(self.in_pod("holder", "head -1 /etc/hosts"), "# Kubernetes-managed hosts file.\n")
        self.create("port", on_port(8090))
        self.create("seats", using("example.com/seat", 2))
        self.create("picky", nodeSelector={"disk": "none"})
        with self.api.watch("Pod", labelSelector="app=db") as watch:
            self.api.create(workload("StatefulSet", "db", on_port(8090), serviceName="db", pod_spec={"nodeName": NODE}))
            self.addCleanup(self.api.delete, "StatefulSet", "db")
            watch.until(lambda event: event["type"] == "DELETED")
        for name, reason in (("port", "NodePorts"), ("seats", "OutOfexample.com/seat"), ("picky", "NodeAffinity")):
            self.assertEqual(self.wait_phase(name, "Failed")["status"]["reason"], reason)
        self.assertIn("NodePorts", self.kubectl("get", "pod", "port").stdout)
        self.api.delete("Pod", "holder")
        self.wait_ready("db-0")
        voters = self.api.list("Node", labelSelector="node-role.kubernetes.io/control-plane=true")
        self.assertEqual([each["metadata"]["name"] for each in voters], ["node-1"])
        self.assertFalse(Path(self.root + DIRECTORY).exists())

    @proves()
    def test_probes_follow_redirects_and_call_grpc(self) -> None:
        def check_health(path: str, request: Message) -> bytes:
            self.assertEqual(path, "/grpc.health.v1.Health/Check")
            return encode((1, 2 if request.text(1) == "down" else 1))
        web = self.serve_on_node(lambda peer: Redirects(peer, None, None))
        health = self.serve_on_node(lambda peer: Connection(peer, check_health).run())

        def probed(*handlers: dict) -> list[dict]:
            return [container(f"c{i}", readinessProbe={**one, "timeoutSeconds": 30}) for i, one in enumerate(handlers)]
        good, away, bad, loop = ({"httpGet": {"port": web, "path": path}} for path in ("a/good", "away", "bad", "loop"))
        self.create("unwell", *probed(bad, loop, {"grpc": {"port": health, "service": "down"}}), hostNetwork=True)
        self.start("well", *probed(good, away, {"grpc": {"port": health}}), hostNetwork=True)
        self.wait_event("well", "Probe terminated redirects")
        for text in ("statuscode: 500", "stopped after 10 redirects", 'responded with "NOT_SERVING"'):
            self.wait_event("unwell", text)

    @proves()
    def test_only_a_program_with_a_file_capability_gets_it(self) -> None:
        Path(self.root, "var/lib/capable").mkdir()
        program = shutil.copy(Path(NODE_TOOLS, "bin/busybox"), Path(self.root, "var/lib/capable/grep"))
        os.setxattr(program, "security.capability", struct.pack("<5I", 0x02000001, 1 << 10, 0, 0, 0))
        security = {"runAsUser": 1000, "allowPrivilegeEscalation": False,
                    "capabilities": {"drop": ["ALL"], "add": ["NET_BIND_SERVICE"]}}
        self.create("capable", *(container(name, command=[f"/{name}/grep", "CapPrm", "/proc/self/status"],
                                           securityContext=security, volumeMounts=DATA) for name in ("data", "bin")),
                    restartPolicy="Never", volumes=[{"name": "data", "hostPath": {"path": "/var/lib/capable"}}],
                    securityContext={"seLinuxOptions": {"level": "s0:c0,c1"}})
        self.wait_phase("capable", "Succeeded")
        for name, bits in (("data", 1 << 10), ("bin", 0)):
            self.assertEqual(self.api.logs("capable", container=name), f"CapPrm:\t{bits:016x}\n")

    @proves("KUBE27")
    def test_pods_keep_their_devices_through_a_crash_of_the_agent(self) -> None:
        for name in "ab":
            self.make_stick(name)
        plugin = self.plug_in(DevicePlugin("stick", "ab", pre_start=True, allocate=lambda ids: encode(
            variable("ID", ids[0]), variable("OWN", "plugin"), (2, encode((1, "/all"), (2, "/run/sticks"), (3, 1))),
            (3, encode((1, "/dev/stick"), (2, f"/run/sticks/{ids[0]}"), (3, "r"))))))
        self.api.create(pod("first", using(plugin.resource, env=[{"name": "OWN", "value": "pod"}])))
        self.wait_ready("first")
        self.assertEqual(self.in_pod("first", "echo $(head -c1 /dev/stick) $ID $OWN"), "b b pod\n")
        refusals = self.in_pod("first", "exec 2>&1; cp -a /all/a /dev/; ! cat /dev/a; ! : | tee /dev/stick /all/new")
        self.assertRegex(refusals, "/dev/a.*not permitted\n.*/dev/stick.*not permitted\n.*Read-only")

        os.kill(self.cluster.agent_pid(NUMBER), signal.SIGKILL)
        wait_for(lambda: not Path(self.root + DIRECTORY, "stick.sock").exists(), 30, "the socket is removed")
        wait_for(lambda: self.kubectl("get", "nodes", check=False).returncode == 0, 30, "the API is back")
        self.wait_supply(plugin.resource, 0, 0)
        self.create("second", using(plugin.resource))
        self.wait_event("second", "the plug-in has not registered")
        plugin.register(self.root)
        self.wait_ready("second")
        self.assertEqual(self.in_pod("second", "head -c1 /dev/stick"), "a")
        self.assertEqual(restarts(self.wait_ready("first")), 0)
        self.kubectl("exec", "first", "--", "kill", "1", check=False)
        self.wait_object("Pod", "first", lambda each: restarts(each) == 1 and is_ready(each))
        self.assertEqual(self.in_pod("first", "head -c1 /dev/stick"), "b")
        self.assertEqual(plugin.prepared, [["b"], ["a"], ["b"]])

        plugin.report(b="Unhealthy")
        self.wait_supply(plugin.resource, 2, 1)
        self.api.delete("Pod", "first")
        self.create("third", using(plugin.resource))
        self.wait_event("third", "requested: 1, available: 0")
        self.api.delete("Pod", "second")
        self.wait_ready("third")
        self.assertEqual(self.in_pod("third", "head -c1 /dev/stick"), "a")

    @proves("KUBE27")
    def test_cdi_gives_a_device_a_library_and_a_hook(self) -> None:
        self.make_stick("g")
        self.on_node("mkdir -p /run/cdi; echo library >/run/libgpu.so; echo '{' >/run/cdi/broken.yaml")
        plugin = self.plug_in(DevicePlugin("gpu", "g", lambda ids: encode((5, encode((1, f"a.example/gpu={ids[0]}"))))))
        self.create("render", using(plugin.resource), securityContext={"runAsUser": 1000})
        self.wait_event("render", "unresolvable CDI device a.example/gpu=g; skipped /var/run/cdi/broken.yaml")
        Path(self.root, "run/cdi/gpu.json").write_text(json.dumps({
            "cdiVersion": "0.7.0", "kind": "a.example/gpu",
            "devices": [{"name": "g",
                         "containerEdits": {"deviceNodes": [{"path": "/dev/dri/card", "hostPath": "/run/sticks/g"}]}}],
            "containerEdits": {
                "env": ["DRIVER=1.2"], "additionalGids": [44],
                "mounts": [{"hostPath": "/run/libgpu.so", "containerPath": "/lib/gpu.so", "options": ["ro", "bind"]}],
                "hooks": [{"hookName": "createContainer", "path": "/bin/ln",
                           "args": ["ln", "-s", "gpu.so", "lib/1"]}]}}))
        self.wait_ready("render")
        self.assertEqual(self.in_pod("render", "echo $(cat /dev/dri/card /lib/1) $DRIVER $(id -G)"),
                         "g library 1.2 0 44\n")

    @proves()
    def test_faulty_plugins_fail_only_their_own_pods(self) -> None:
        called, released = threading.Event(), threading.Event()

        def hang(_: list[str]) -> bytes:
            called.set()
            released.wait()
            raise Status(13, "the firmware is stuck")
        garbled = DevicePlugin("garbled", "a", lambda _: b"\xff")
        for plugin in (DevicePlugin("hanging", "a", hang), garbled):
            self.create(plugin.name, using(self.plug_in(plugin).resource))
        wait_for(called.is_set, 30, "Allocate is called")
        self.wait_event("garbled", "invalid response to Allocate: malformed protobuf")
        garbled.updates.put(b"\xff")
        self.wait_supply(garbled.resource, 1, 0)
        self.wait_event(NODE, "The devices of example.com/garbled are unavailable")
        garbled.allocate = lambda _: b""
        garbled.report()
        self.wait_ready("garbled")
        if FULL:
            self.wait_event("hanging", "timed out")
        released.set()
        self.wait_event("hanging", "Cannot allocate example.com/hanging: Allocate failed: the firmware is stuck")


class Slow(KubeletCase):
    @proves("KUBE28")
    def test_disk_limits_evict_only_after_the_migration(self) -> None:
        begin_upgrade(self)
        volumes = [{"name": "data", "emptyDir": {"sizeLimit": "2Mi"}}]
        for name, path, size in (("modest", "/data/f", 1), ("volume", "/data/f", 3), ("layer", "/f", 5)):
            self.start(name, using("ephemeral-storage", "4Mi", volumeMounts=DATA), volumes=volumes)
            self.in_pod(name, f"dd if=/dev/urandom of={path} bs=1M count={size}")
        self.assertIn("disk-limits:Pod/default/layer", findings(self))
        end_upgrade(self)
        for name, text in (("volume", '"data" exceeds the limit "2Mi"'), ("layer", "total limit of containers 4Mi")):
            status = self.wait_phase(name, "Failed", seconds=60)["status"]
            self.assertEqual(status["reason"], "Evicted")
            self.assertIn(text, status["message"])
        self.assertTrue(is_ready(self.api.get("Pod", "modest")))

    def end_while_the_journal_stands(self, name: str) -> Callable[[], None]:
        """Returns a function that lets the journal continue."""
        script = "trap 'echo last; exit' USR1; echo first; sleep 9999 & wait"
        self.start(name, container(script=script), restartPolicy="Never")
        wait_for(lambda: self.api.logs(name), 30, "the first line")
        resume = functools.partial(os.kill, self.cluster.engine_pid(NUMBER), signal.SIGCONT)
        self.addCleanup(resume)
        os.kill(self.cluster.engine_pid(NUMBER), signal.SIGSTOP)
        self.kubectl("exec", name, "--", "kill", "-USR1", "1", check=False)  # it may end with the container
        self.wait_object("Pod", name, lambda each: each["status"]["containerStatuses"][0]["state"]["terminated"])
        return resume

    @proves()
    def test_the_log_of_an_ended_pod_waits_for_a_slow_journal(self) -> None:
        resume = self.end_while_the_journal_stands("late")
        with ThreadPoolExecutor() as pool:
            log = pool.submit(self.kubectl, "logs", "late")
            wait([log], timeout=12)  # a journal that is well is never that far behind
            resume()
            self.assertEqual(log.result().stdout, "first\nlast\n")

    @proves()
    def test_a_log_that_lacks_its_end_fails(self) -> None:
        self.end_while_the_journal_stands("stuck")
        log = self.kubectl("logs", "stuck", check=False)
        self.assertRegex(log.stdout, "^first\nerror: .*the last lines may be missing")
        self.assertNotEqual(log.returncode, 0)

    @proves()
    def test_a_container_of_the_last_release_keeps_its_probes(self) -> None:
        self.create("old", container(script=HTTPD, readinessProbe={"grpc": {"port": 8080}, "periodSeconds": 1}))
        self.wait_event("old", "health rpc probe failed")
        path, = Path(self.cluster.dir, NODE).glob("state/native/containers/*/record.json")
        record = json.loads(path.read_text())
        del record["pod"]["hasFullProbes"], record["launch"]["hardware"]
        path.write_text(json.dumps(record))
        self.cluster.restart_agent(NUMBER)
        self.assertEqual(restarts(self.wait_ready("old")), 0)

    @proves()
    def test_without_its_ledger_a_node_hands_out_no_device(self) -> None:
        Path(self.cluster.dir, NODE, "state/kube/devices.json").write_text("{")
        self.cluster.restart_agent(NUMBER)
        wait_for(lambda: "devices.json" in self.cluster.agent_log(NUMBER), 30, "the agent has read it")
        self.create("needy", using("example.com/any"))
        self.wait_event("needy", "remove the file and restart the agent")
        self.start("bystander")

    @proves()
    def test_variable_names_may_have_any_printable_character(self) -> None:
        prefixes = ["1-", "$_-", "!\"#%&'()*+,./:;<>?@[\\]^`{|}~ "]
        self.api.create(manifest("Secret", "odd", stringData={"key": "value"}))
        sources = [{"prefix": each, "secretRef": {"name": "odd"}} for each in prefixes]
        self.create("odd", container(command=["env"], envFrom=sources), restartPolicy="Never")
        self.wait_phase("odd", "Succeeded")
        self.assertLess({f"{each}key=value" for each in prefixes}, set(self.api.logs("odd").splitlines()))

    @proves()
    def test_pods_return_after_a_reboot_with_their_devices(self) -> None:
        self.on_node("mkdir /var/lib/snd; mknod /var/lib/snd/pcm c 1 5")
        plugin = self.plug_in(DevicePlugin("sound", "ab", lambda ids: encode(
            variable("ID", ids[0]), (3, encode((1, "/dev/snd"), (2, "/var/lib/snd"), (3, "rw"))))))
        plugin.report(b="Unhealthy")
        self.wait_supply(plugin.resource, 2, 1)
        self.kubectl("label", "node", f"node-{NUMBER}", "disk=none")
        self.start("player", using(plugin.resource), nodeSelector={"disk": "none"},
                   initContainers=[using(plugin.resource, name="init", script="test -c /dev/snd/pcm")])
        self.kubectl("label", "node", f"node-{NUMBER}", "disk-")  # it would not be admitted again
        self.cluster.crash(NUMBER)
        self.cluster.start_node(NUMBER)
        self.wait_event("player", "the plug-in has not registered")
        plugin.health["b"] = "Healthy"
        plugin.register(self.root)
        self.wait_object("Pod", "player", lambda each: restarts(each) == 1 and is_ready(each))
        self.assertEqual(self.in_pod("player", "head -c1 /dev/snd/pcm; echo $ID"), "\0a\n")

    @proves()
    def test_selinux_options_stop_a_container_on_an_enforcing_node(self) -> None:
        self.on_node("""mkdir -p /run/fs/selinux /run/fs/cgroup; echo 1 >/run/fs/selinux/enforce
                        mount --rbind /sys/fs/cgroup /run/fs/cgroup; mount --rbind /run/fs /sys/fs""")
        self.create("labelled", securityContext={"seLinuxOptions": {"level": "s0:c0,c1"}})
        self.start("unconfined", securityContext={"seLinuxOptions": {"type": "spc_t"}})
        self.wait_event("labelled", "this node enforces SELinux")
        self.on_node("echo 0 >/run/fs/selinux/enforce")
        self.wait_ready("labelled")


if not FULL:
    del Slow

if __name__ == "__main__":
    main()
