# SPDX-License-Identifier: GPL-3.0-or-later
"""What a node does for its pods: debugging, CPU weights, NFS, log files and eviction. The pods run on a worker."""
import os
import pty
import re
import select
import shlex
import shutil
import subprocess
import tempfile
from pathlib import Path
from unittest import mock

from kube_case import IDLE, IMAGE, KubeCase, condition, container, is_ready, manifest, pod
from qdtest import main, proves, wait_for
from real_kubernetes import tool

DATA = [{"name": "data", "mountPath": "/data"}]
# Stands in for mount.nfs, since a kernel may lack NFS. The server "stalled" is a FUSE mount that never responds.
MOUNT_NFS = """#!/bin/sh
echo "$1 $5" >>/run/nfs-calls
case $1 in
silent:*) exec sleep 100000 ;;
denied:*) echo "mount.nfs: access denied by server" >&2; exit 32 ;;
stalled:*)
    exec 3<>/dev/fuse
    mount -cin -t fuse -o fd=3,rootmode=40000,user_id=0,group_id=0 stalled "$2" || exit
    sleep 100000 >/dev/null 2>&1 & ;;
*) mount --bind "${1##*:}" "$2" ;;
esac
"""


class NodeCase(KubeCase):
    NETWORK = "own"
    WORKERS = 1
    NODE = 2

    @classmethod
    def kubectl_command(cls, *words: str, **target: object) -> list[str]:
        return [tool("kubectl"), *super().kubectl_command(*words, **target)[1:]]

    def setUp(self) -> None:
        self.node = f"node-{self.NODE}"
        self.wait_ready(self.node, kind="Node")

    def on_node(self, script: str) -> str:
        return self.cluster.in_node(self.NODE, "sh", "-ec", script).stdout

    def in_pod(self, name: str, script: str, target: str = "main") -> str:
        return self.kubectl("exec", name, "-c", target, "--", "sh", "-ec", script).stdout

    def create(self, name: str, *containers: dict, **spec: object) -> None:
        self.api.create(pod(name, *containers, nodeName=self.node, **spec))

    def start(self, name: str, *containers: dict, **spec: object) -> dict:
        self.create(name, *containers, **spec)
        return self.wait_ready(name)

    def remove(self, *names: str) -> None:
        for name in names:
            self.api.delete("Pod", name, gracePeriodSeconds=1)
        for name in names:
            self.wait_gone("Pod", name)

    def wait_event(self, name: str, text: str) -> None:
        self.assertTrue(wait_for(lambda: any(text in each["message"] for each in self.api.events(name)), 30, text))


class Pods(NodeCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.enterClassContext(mock.patch.dict(os.environ, PATH="/opt/bin:" + os.environ["PATH"]))  # the nodes' own
        super().setUpClass()

    def debug(self, *words: str, typed: str) -> str:
        """Types a command into the shell of `kubectl debug -it`, and returns the screen."""
        master, terminal = pty.openpty()
        self.addCleanup(os.close, master)
        self.addCleanup(os.close, terminal)
        command = self.kubectl_command("debug", "-it", "--image", IMAGE, "--profile=general", *words, "--", "sh")
        kubectl = self.enterContext(subprocess.Popen(command, stdin=terminal, stdout=terminal, stderr=terminal))
        self.addCleanup(kubectl.kill)
        os.write(master, f"{typed}; exit 3\n".encode())
        screen = bytearray()

        def has_ended() -> bool:
            status = kubectl.poll()
            while select.select([master], [], [], 0)[0]:
                screen.extend(os.read(master, 65536))
            return status is not None
        wait_for(has_ended, 60, "kubectl debug ends")
        return screen.decode()

    @proves("KUBE24")
    def test_an_ephemeral_container_sees_its_target_and_runs_once(self) -> None:
        before = self.start("app", container(script=f"echo inside >/mark; {IDLE}"))["status"]
        self.assertIn("inside", self.debug("app", "--target=main", "-c", "first", typed="cat /proc/1/root/mark"))
        self.assertIn("inside", self.api.logs("app", container="first"))
        second = container("second", envFrom=[{"secretRef": {"name": "later"}}])
        self.api.patch("Pod", "app", {"spec": {"ephemeralContainers": [second]}}, subresource="ephemeralcontainers",
                       patch_type="strategic")
        self.wait_event("app", 'secret "later" not found')
        self.api.create(manifest("Secret", "later", stringData={"WORD": "hello"}))
        after = self.wait_object("Pod", "app", lambda each: any(
            "running" in one["state"] for one in each["status"]["ephemeralContainerStatuses"]))["status"]
        self.assertEqual(self.in_pod("app", "test ! -e /proc/1/root/mark; echo $WORD", "second"), "hello\n")
        first, = (each for each in after["ephemeralContainerStatuses"] if each["name"] == "first")
        self.assertEqual((first["state"]["terminated"]["exitCode"], first["restartCount"]), (3, 0))
        for status, generation in ((before, 1), (after, 3)):
            self.assertEqual({each.pop("observedGeneration") for each in (status, *status["conditions"])}, {generation})
        for field in ("phase", "conditions", "qosClass", "containerStatuses"):
            self.assertEqual(after[field], before[field])
        self.remove("app")

    @proves()
    def test_debugging_a_copy_and_a_node(self) -> None:
        self.start("original")
        screen = self.debug("original", "--copy-to=copy", typed="until ps | grep 'sleep 1[0]'; do sleep 1; done")
        self.assertIn("sleep 100000", screen)
        self.remove("original", "copy")
        self.on_node("echo outside >/run/mark")
        self.assertIn("outside", self.debug(f"node/{self.node}", typed="cat /host/run/mark"))

    @proves()
    def test_a_shared_pid_namespace_outlasts_a_container_and_the_agent(self) -> None:
        before = self.start("shared", container(script=f"echo $$$$ >/dev/shm/pid; {IDLE}"), container("other"),
                            shareProcessNamespace=True)
        space = self.in_pod("shared", "readlink /proc/self/ns/pid")
        self.assertIn("denied", self.in_pod("shared", "! ls /proc/1/root/ 2>&1"))
        self.cluster.restart_agent(self.NODE)
        self.start("witness")
        self.in_pod("shared", "kill $(cat /dev/shm/pid)", "other")
        self.wait_object("Pod", "shared", lambda each: is_ready(each) and [1, 0] == [
            one["restartCount"] for one in each["status"]["containerStatuses"]])
        self.assertEqual(self.in_pod("shared", "readlink /proc/self/ns/pid"), space)
        self.assertNotIn("Z", self.in_pod("shared", "ps -o stat"))
        self.remove("shared")
        unit = before["metadata"]["uid"].replace("-", "_")
        self.assertNotIn(unit, self.on_node("systemctl list-units --state=active 'kubepods-*'"))

    @proves()
    def test_pods_and_containers_share_a_cpu_by_their_requests(self) -> None:
        def busy(name: str, request: str) -> dict:
            loop = f"exec taskset -c {min(os.sched_getaffinity(0))} sh -c 'while :; do :; done' busy-{name}"
            return container(name, loop, resources={"requests": {"cpu": request}})
        self.addCleanup(self.remove, "light", "heavy")
        self.start("light", busy("a", "100m"))
        self.start("heavy", busy("b", "100m"), busy("c", "300m"))

        def ticks() -> list[int]:
            script = "for n in a b c; do cut -d' ' -f14 /proc/$(pgrep -f \"done.* busy-$n$\")/stat; done"
            return [int(word) for word in self.on_node(script).split()]
        before = ticks()
        wait_for(lambda: sum(ticks()) > sum(before) + 200, 120, "two seconds of CPU time")
        used = [now - then for now, then in zip(ticks(), before)]
        print("CPU ticks for 100m, 100m and 300m:", used)
        for part, share in zip(used, (0.2, 0.2, 0.6)):
            self.assertAlmostEqual(part / sum(used), share, delta=0.08)

    @proves()
    def test_sysctls_and_mount_propagation(self) -> None:
        values = {"net.core.somaxconn": "77", "kernel.msgmax": "7777", "vm.no_such_setting": "1"}
        mounts = [{**DATA[0], "mountPropagation": "HostToContainer"}, {**DATA[0], "mountPath": "/private"}]
        self.start("tuned", container(volumeMounts=mounts), volumes=[{"name": "data", "hostPath": {"path": "/run/d"}}],
                   securityContext={"sysctls": [{"name": name, "value": value} for name, value in values.items()]})
        read = "cd /proc/sys; cat net/core/somaxconn kernel/msgmax"
        self.assertEqual(self.in_pod("tuned", read), "77\n7777\n")
        self.assertNotIn("77", self.on_node(read))
        self.wait_event("tuned", "would affect the node: vm.no_such_setting")
        self.on_node("mkdir /run/d/disk; mount -t tmpfs tmpfs /run/d/disk; touch /run/d/disk/file")
        self.assertEqual(self.in_pod("tuned", "find /data /private -type f"), "/data/disk/file\n")
        self.remove("tuned")

    def create_on_nfs(self, name: str, server: str, **source: object) -> None:
        self.create(name, container(volumeMounts=DATA),
                    volumes=[{"name": "data", "nfs": {"server": server, "path": "/run/export", **source}}])

    def install_mount_nfs(self) -> None:
        self.on_node(f"""mkdir -p /opt/bin /run/export; cd /opt/bin; printf %s {shlex.quote(MOUNT_NFS)} >mount.nfs
                         chmod +x mount.nfs""")

    @proves()
    def test_nfs_1_names_the_missing_package(self) -> None:
        if path := shutil.which("mount.nfs"):
            self.on_node(f"mount --bind /dev/null {path}")
        self.create_on_nfs("lacking", "127.0.0.1")
        self.wait_event("lacking", "install the package nfs-common")
        self.remove("lacking")

    @proves("KUBE25")
    def test_nfs_2_files_outlive_their_pods_and_volume(self) -> None:
        self.install_mount_nfs()
        common = {"accessModes": ["ReadWriteMany"], "storageClassName": ""}
        self.api.create(manifest("PersistentVolume", "export", spec={
            **common, "capacity": {"storage": "1Gi"}, "persistentVolumeReclaimPolicy": "Delete",
            "mountOptions": ["hard", "nfsvers=4.1"], "nfs": {"server": "::1", "path": "/run/export"}}))
        self.api.create(manifest("PersistentVolumeClaim", "export",
                                 spec={**common, "resources": {"requests": {"storage": "1Gi"}}}))
        self.api.create(pod("writer", container(volumeMounts=[{**DATA[0], "subPath": "part"}]),
                            nodeSelector={"kubernetes.io/hostname": self.node},
                            volumes=[{"name": "data", "persistentVolumeClaim": {"claimName": "export"}}]))
        self.wait_ready("writer")
        self.in_pod("writer", "echo kept >/data/file")
        self.create_on_nfs("reader", "127.0.0.1", readOnly=True)
        self.wait_ready("reader")
        self.assertEqual(self.in_pod("reader", "cat /data/part/file; ! touch /data/new"), "kept\n")
        self.assertEqual(self.on_node("cat /run/nfs-calls").splitlines(),
                         ["[::1]:/run/export retry=0,hard,nfsvers=4.1,fg", "127.0.0.1:/run/export retry=0,fg,ro"])
        self.remove("writer", "reader")
        self.kubectl("delete", "pvc/export", "pv/export")
        self.assertEqual(self.on_node("cat /run/export/part/file; ! grep /export /proc/1/mountinfo"), "kept\n")

    @proves()
    def test_nfs_3_a_dead_server_delays_only_its_own_pods(self) -> None:
        self.install_mount_nfs()
        servers = ("denied", "silent", "stalled")
        for server in servers:
            self.create_on_nfs(server, server)
        self.wait_event("denied", "access denied by server")
        self.wait_event("stalled", "the NFS server is not responding")
        self.cluster.restart_agent(self.NODE)
        self.start("bystander")
        self.remove("bystander", *servers)
        self.assertNotIn("stalled", self.on_node("cat /proc/1/mountinfo"))

    @proves()
    def test_log_files_are_written_only_for_a_collector(self) -> None:
        root = Path(self.cluster.dir, self.node, "log")
        uid = self.start("talker", container(script=f"echo early; {IDLE}"))["metadata"]["uid"]
        log = root / f"pods/default_talker_{uid}/main/0.log"
        self.assertFalse((root / "pods").exists())

        def collect() -> None:
            self.start("collector", container(volumeMounts=[{"name": "log", "mountPath": "/var/log"}]),
                       volumes=[{"name": "log", "hostPath": {"path": "/var/log"}}])

        def lines_up_to(word: str) -> list[str]:
            self.in_pod("talker", f"echo {word} >/proc/1/fd/1")
            wait_for(lambda: log.exists() and log.read_text().endswith(f" {word}\n"), 60, f"{word} is copied")
            return re.sub(r"(?m)^\d{4}-\d\d-\d\dT[\d:]{8}\.\d{9}Z ", "", log.read_text()).splitlines()

        def health() -> str:
            return self.cluster.ctl("cluster", "health", check=False).stdout
        log.mkdir(parents=True)
        collect()
        wait_for(lambda: re.search(r"cannot export workload logs\n.*0\.log", health()), 30, "the health problem")
        log.rmdir()
        wait_for(lambda: "cannot export" not in health(), 30, "the problem is gone")
        self.in_pod("talker", "printf '%016385d \\n' 0 >/proc/1/fd/2")
        lines = ["stdout F early", "stderr P " + "0" * 16384, "stderr F 0 ", "stdout F one"]
        self.assertEqual(lines_up_to("one"), lines)
        link = f"/var/log/containers/talker_default_main-{'?' * 64}.log"
        self.assertEqual(self.in_pod("collector", f"cat {link}"), log.read_text())

        self.remove("collector")
        self.in_pod("talker", "echo unseen >/proc/1/fd/1")
        self.cluster.restart_agent(self.NODE)
        self.start("interlude")
        self.assertNotIn("unseen", log.read_text())
        collect()
        self.assertEqual(lines_up_to("two"), [*lines, "stdout F unseen", "stdout F two"])
        self.create("brief", container(script="echo once"), restartPolicy="Never")
        wait_for(lambda: any("once" in each.read_text() for each in root.glob("pods/*_brief_*/*/*")), 30, "its line")

        self.in_pod("talker", "yes $(printf %08000d 7) | head -n 1500 >/proc/1/fd/1")
        newer = lines_up_to("three")
        older = log.with_name("0.log.1").read_text()
        self.assertEqual(older.count("\n") + len(newer), len(lines) + 1503)
        self.assertLessEqual(len(older), 10 << 20)
        foreign = root / f"containers/a_b_c-{'f' * 64}.log"
        foreign.symlink_to("/var/log/pods/b_a_1/c/0.log")
        self.remove(*(each["metadata"]["name"] for each in self.api.list("Pod")))
        wait_for(lambda: [*root.glob("pods/*"), *root.glob("containers/*")] == [foreign], 60, "the files are gone")


class Pressure(NodeCase):
    """The cluster is on a file system of its own, and the worker reads a /proc/meminfo that the test writes."""

    @classmethod
    def setUpClass(cls) -> None:
        disk = cls.enterClassContext(tempfile.TemporaryDirectory())
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=4g", "tmpfs", disk], check=True)
        cls.addClassCleanup(subprocess.run, ["umount", "--lazy", disk], check=True)
        with mock.patch.object(tempfile, "tempdir", disk):
            super().setUpClass()

    def configure(self, thresholds: str) -> None:
        self.on_node(f"mkdir -p /etc/quarterdeck; echo 'eviction-hard = \"{thresholds}\"' >/etc/quarterdeck/agent.toml")
        self.cluster.restart_agent(self.NODE)

    def wait_taints(self, *names: str) -> None:
        keys = [f"node.kubernetes.io/{name}" for name in names]
        self.wait_object("Node", self.node, lambda each: [one["key"] for one in each["spec"].get("taints", [])] == keys)

    def wait_evicted(self, name: str, resource: str) -> None:
        evicted = self.wait_phase(name, "Failed", seconds=100)
        self.assertEqual(evicted["status"]["reason"], "Evicted")
        self.assertIn(f"The node was low on resource: {resource}.", evicted["status"]["message"])
        self.assertEqual(condition(evicted, "DisruptionTarget")["reason"], "TerminationByKubelet")

    @proves("KUBE28")
    def test_1_memory_pressure_spares_critical_and_small_pods(self) -> None:
        self.start("small")
        for name, size, priority in (("critical", 60, "system-node-critical"), ("hog", 40, "system-x")):
            self.start(name, priorityClassName=priority)
            self.in_pod(name, f"dd if=/dev/zero of=/dev/shm/file bs=1M count={size}")
        self.on_node("sed '/^MemAvailable/s/[0-9]* kB/10000 kB/' /proc/meminfo >/run/m; mount -B /run/m /proc/meminfo")
        self.wait_evicted("hog", "memory")
        self.wait_taints("memory-pressure")
        wait_for(lambda: "accepts no new pods" in self.cluster.ctl("cluster", "health", check=False).stdout, 30,
                 "the health problem")
        self.api.create(pod("late", nodeSelector={"kubernetes.io/hostname": self.node}))
        self.wait_event("late", "memory-pressure")
        self.configure("off")
        self.assertTrue(all(self.wait_ready(name) for name in ("late", "small", "critical")))

    @proves("KUBE28")
    def test_2_disk_pressure_frees_volumes_and_writable_layers(self) -> None:
        self.start("modest")
        self.in_pod("modest", "dd if=/dev/zero of=/file bs=1M count=30")
        free = shutil.disk_usage(self.cluster.dir).free
        self.start("filler", container(volumeMounts=DATA), volumes=[{"name": "data", "emptyDir": {}}])
        self.in_pod("filler", "for file in /file /data/file; do dd if=/dev/zero of=$file bs=1M count=80; done")
        threshold = free - (60 << 20)
        self.configure(f"nodefs.available<{threshold}")
        self.wait_evicted("filler", "ephemeral-storage")
        self.wait_taints("disk-pressure")
        self.create("next")
        self.wait_event("next", "low on disk space")
        wait_for(lambda: shutil.disk_usage(self.cluster.dir).free > threshold, 30, "the space is free")
        self.assertTrue(is_ready(self.api.get("Pod", "modest")))


if __name__ == "__main__":
    main()
