# SPDX-License-Identifier: GPL-3.0-or-later
"""A service may do nothing that Docker denies, and a pod can have a user namespace."""
import ctypes
import subprocess
from pathlib import Path

import sample_images
from compose_sides import BothSidesCase
from kube_case import IDLE, KubeCase, container, manifest, pod
from qdtest import SOURCE, main, proves, wait_for

# Prints what is allowed, and changes nothing. A path with a mount of its own is masked or read-only.
PROBES = r"""/probe
for path in /proc/[a-z]* /sys/firmware /sys/devices/virtual/powercap /sys/devices/system/cpu/cpu0/*; do
    test ! -e $path || grep -q " $path " /proc/mounts || echo "uncovered $path"
done
for path in /sys /proc/sys; do grep -q " $path [a-z]* ro" /proc/mounts || echo "writable $path"; done
grep -E '^(CapEff|CapBnd|NoNewPrivs|Seccomp):' /proc/self/status"""
ALG, VSOCK, INTERRUPTS = "socket 38", "socket 40", "uncovered /proc/interrupts"
# How today's Docker differs from Debian 12's.
ALLOWED_SINCE = {*"cachestat fchmodat2 futex_requeue futex_wait futex_wake map_shadow_stack name_to_handle_at "
                 "pkey_alloc pkey_free pkey_mprotect process_vm_readv process_vm_writev".split()}
DENIED_SINCE = {ALG, VSOCK, INTERRUPTS, "io_uring_setup", "io_uring_enter", "io_uring_register",
                "uncovered /sys/devices/virtual/powercap", "uncovered /sys/devices/system/cpu/cpu0/thermal_throttle"}
UNIMPLEMENTED = {"epoll_ctl_old", "epoll_wait_old"}
SERVICES = {
    "plain": {},
    "bare": {"cap_drop": ["ALL"], "user": "7", "security_opt": ["no-new-privileges", "apparmor:unconfined"]},
    "admin": {"cap_add": ["SYS_ADMIN"]},
    "capable": {"cap_add": "DAC_READ_SEARCH SYSLOG SYS_BOOT SYS_MODULE SYS_NICE SYS_PACCT SYS_PTRACE SYS_RAWIO "
                           "SYS_TTY_CONFIG".split()},
    "unfiltered": {"security_opt": ["seccomp:unconfined"]}}


def allowed_in(output: str) -> set[str]:
    """The lines of PROBES, with names for the system calls."""
    resolve = ctypes.CDLL("libseccomp.so.2").seccomp_syscall_resolve_num_arch
    resolve.restype = ctypes.c_char_p
    names = {f"call {number}": name.decode() for number in range(512) if (name := resolve(0, number))}
    return {names.get(line, line) for line in output.splitlines()}


class Defaults(BothSidesCase):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        probe = Path(cls.cluster.dir, "probe")
        subprocess.run(["gcc", "-static", "-o", probe, f"{SOURCE}/tests/support/confinement_probe.c"], check=True)
        layer = sample_images.tar([sample_images.Entry("probe", probe.read_bytes(), 0o755)])
        cls.import_images(sample_images.from_layers("probe:latest", [sample_images.base_layer(), layer], None))

    def probe_services(self, is_docker: bool, services: dict[str, dict]) -> dict[str, set[str]]:
        side = self.side("probes", is_docker)
        side.write({"compose.yaml": {"services": {
            name: {"image": "probe", "command": ["sh", "-c", IDLE], "restart": "always", **options}
            for name, options in services.items()}}})
        self.addCleanup(side.run, "down")
        side.up()
        return {name: allowed_in(side.run("exec", "-T", name, "sh", "-ec", PROBES).stdout) for name in services}

    @proves()
    def test_a_service_may_do_what_it_may_under_docker(self) -> None:
        # Docker cannot start a privileged container on a local node, which lacks SYS_TIME.
        docker = self.probe_services(True, SERVICES)
        ours = self.probe_services(False, SERVICES | {"privileged": {"privileged": True}})
        for name in SERVICES:
            with self.subTest(name):
                newer = ALLOWED_SINCE | ({"set_mempolicy_home_node"} if name == "capable" else set())
                self.assertEqual(ours[name] - docker[name] - newer, set())
                self.assertEqual(docker[name] - ours[name] - DENIED_SINCE - UNIMPLEMENTED, set())
        self.assertEqual(ours["plain"] & DENIED_SINCE, set())
        self.assertLess({ALG, VSOCK}, ours["unfiltered"])
        self.assertLess({ALG, INTERRUPTS, "Seccomp:\t0", "writable /sys", "writable /proc/sys"}, ours["privileged"])

    @proves()
    def test_a_native_container_is_confined(self) -> None:
        run = self.cluster.ctl("container", "run", "--rm", "--runtime", "native", "probe", "sh", "-ec", PROBES)
        self.assertEqual(allowed_in(run.stdout) & {ALG, VSOCK, INTERRUPTS}, set())


class UserNamespaces(KubeCase):
    NETWORK = "own"

    def shell(self, name: str, script: str, *options: str) -> list[str]:
        return self.kubectl("exec", name, *options, "--", "sh", "-ec", script).stdout.split()

    def start(self, name: str, *containers: dict, **spec: object) -> int:
        """Returns the node's ID of the pod's root."""
        self.api.create(pod(name, *containers, hostUsers=False, **spec))
        self.wait_ready(name, seconds=10)
        inside, first, count = self.shell(name, "cat /proc/self/uid_map")
        self.assertEqual((inside, count), ("0", "65536"))
        self.assertGreater(int(first), 65535)
        return int(first)

    @proves()
    def test_files_keep_their_owners_in_images_and_volumes(self) -> None:
        self.import_images(sample_images.image("layered:1", {"/note": "image "}))
        self.api.create(manifest("Secret", "key", stringData={"key": "secret "}))
        self.api.create(manifest("PersistentVolumeClaim", "data", spec={
            "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}))
        volumes = [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}, {"name": "disk", "emptyDir": {}},
                   {"name": "memory", "emptyDir": {"medium": "Memory"}},
                   {"name": "key", "secret": {"secretName": "key", "defaultMode": 0o400}}]
        user = container(image="layered:1", volumeMounts=[
            *({"name": each["name"], "mountPath": f"/{each['name']}"} for each in volumes),
            {"name": "key", "mountPath": "/etc/key", "subPath": "key"}])
        first = self.start("writer", user, volumes=volumes)
        self.assertEqual(self.shell("writer", """echo changed >>/note; cat /note /key/key /etc/key; rm /etc/group
            touch /new /data/a /data/b /disk/a /memory/a /dev/shm/a /etc/hosts; chown 70:71 /data/b
            stat -c %u / /bin/busybox /note; touch /key/x || echo read-only"""),
                         ["image", "changed", "secret", "secret", "0", "0", "0", "read-only"])
        self.assertNotEqual(self.start("reader", user, volumes=volumes), first)
        self.api.create(pod("ordinary", user, volumes=volumes))
        self.wait_ready("ordinary")
        for name in ("writer", "reader", "ordinary"):
            self.assertEqual(self.shell(name, "stat -c %u:%g /data/a /data/b"), ["0:0", "70:71"])
            uid = self.api.delete("Pod", name)["metadata"]["uid"]
            self.wait_gone("Pod", name)
            self.assertNotIn(uid, self.cluster.in_node(1, "cat", "/proc/mounts").stdout)

    @proves()
    def test_containers_share_namespaces_and_reopen_their_output(self) -> None:
        web = container("web", f"echo opened >/dev/stdout; httpd -p 80 -h /etc; {IDLE}",
                        readinessProbe={"httpGet": {"port": 80, "path": "/hostname"}, "periodSeconds": 1},
                        securityContext={"runAsUser": 7, "readOnlyRootFilesystem": True})
        self.start("pair", container(stdin=True, tty=True), web, shareProcessNamespace=True)
        self.assertEqual(self.shell("pair", "ps | grep -q [h]ttpd; wget -qO- 127.0.0.1/hostname"), ["pair"])
        self.assertEqual(self.shell("pair", "id -u >/dev/stdout", "-c", "web"), ["7"])
        wait_for(lambda: self.api.logs("pair", container="web") == "opened\n", 10, "the output")

    @proves()
    def test_it_lasts_through_restarts_of_the_agent_and_the_node(self) -> None:
        def await_run(count: int) -> None:
            wait_for(lambda: self.kubectl("get", "pods", check=False).returncode == 0, 30, "the API")
            self.wait_object("Pod", "lasting", lambda each: [
                (status["restartCount"], status["ready"]) for status in each["status"]["containerStatuses"]
            ] == [(count, True)])
        first = self.start("lasting", container(volumeMounts=[{"name": "disk", "mountPath": "/disk"}]),
                           volumes=[{"name": "disk", "emptyDir": {}}])
        self.shell("lasting", "touch /disk/a")
        before = self.cluster.agent_pid(1)
        self.cluster.restart_agent(1)
        wait_for(lambda: self.cluster.agent_pid(1) not in (0, before), 30, "the next agent")
        await_run(0)
        self.assertNotEqual(self.start("later"), first)
        self.kubectl("exec", "lasting", "--", "kill", "1", check=False)
        await_run(1)
        self.assertIn(str(first), self.shell("lasting", "cat /proc/self/uid_map"))
        self.cluster.crash(1)
        self.cluster.start_node(1)
        await_run(2)
        self.assertEqual(self.shell("lasting", "stat -c %u /disk/a; grep -c 65536 /proc/self/uid_map"), ["0", "1"])

    @proves()
    def test_a_volume_that_cannot_be_mapped_is_named(self) -> None:
        self.api.create(pod("unmappable", container(volumeMounts=[{"name": "a", "mountPath": "/a", "readOnly": True}]),
                            hostUsers=False, restartPolicy="Never",
                            volumes=[{"name": "a", "hostPath": {"path": "/proc/tty"}}]))
        status, = self.wait_phase("unmappable", "Failed")["status"]["containerStatuses"]
        self.assertRegex(status["state"]["terminated"]["message"], "hostUsers: false needs .*Cannot map /proc/tty")


if __name__ == "__main__":
    main()
