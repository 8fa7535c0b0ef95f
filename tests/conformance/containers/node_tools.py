# SPDX-License-Identifier: GPL-3.0-or-later
"""Debian's machinectl, systemd-nspawn and sshd on a node; toolbox; static pods; tracing."""
import contextlib
import json
import os
import pathlib
import pty
import re
import signal
import subprocess

import sample_images
from kube_case import IDLE, IMAGE, KubeCase, container, is_ready, pod
from local_cluster import LocalCluster
from qdtest import KERNEL_LACKS, main, program, proves, wait_for

MANIFESTS = "/etc/quarterdeck/manifests"
# The sample image has neither of the programs with which systemd-nspawn looks up a user or starts a shell.
GETENT = '#!/bin/sh\ncase $1 in passwd) grep "^$2:" /etc/passwd;; *) echo "$2 65534";; esac\n'
HAS_BTF = os.path.exists("/sys/kernel/btf/vmlinux")
TREE = "/var/lib/machines/tree"


def distribution(name, release):
    return sample_images.image(name, {"/etc/os-release": f'PRETTY_NAME="{release}"\n', "/usr/bin/getent": GETENT})


class ToolCase(KubeCase):
    NETWORK = "own"

    def sh(self, script, node=1):
        return self.cluster.in_node(node, "sh", "-ec", script).stdout.strip()

    def attempt(self, script, node=1):
        return self.cluster.in_node(node, "sh", "-ec", script, check=False)

    def write(self, path, text, node=1):
        self.cluster.in_node(node, "sh", "-ec", 'printf %s "$1" >"$0"', path, text)

    def write_pod(self, name, *containers, node=1, **spec):
        self.write(f"{MANIFESTS}/{name}.json", json.dumps(pod(name, *containers, **spec)), node)

    def run_container(self, name, script=IDLE, *options):
        self.cluster.ctl("container", "run", "--detach", "--name", name, *options, IMAGE, "sh", "-c", script)
        self.addCleanup(self.cluster.ctl, "container", "rm", "--force", name)

    def pid_of(self, name):
        return next(each["pid"] for each in self.cluster.items("container", "list") if each["name"] == name)

    def output_file(self, name):
        return pathlib.Path(self.cluster.dir, f"{self._testMethodName}.{name}")

    @contextlib.contextmanager
    def trace(self, *words):
        """Runs `qdctl trace live` until the block ends; yields a function that returns its output so far."""
        output, errors = self.output_file("out"), self.output_file("err")
        with output.open("w") as out, errors.open("w") as err, subprocess.Popen(
                [program("qdctl"), "--config", self.config_directory(), "--profile", "local", "trace", "live", *words],
                stdout=out, stderr=err) as process:
            try:
                wait_for(errors.read_text, 60, "the trace starts")
                self.assertIn("Tracing node-", errors.read_text())
                yield output.read_text
            finally:
                process.send_signal(signal.SIGINT)
        self.assertEqual(process.returncode, 0, errors.read_text())


class NodeTools(ToolCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.import_images(distribution("fedora:latest", "Fedora"), distribution("ubuntu:15.10", "Ubuntu 15.10"))

    def machines(self):
        return {line.split()[0]: line.split()[1:3] for line in self.sh("machinectl list --no-legend").splitlines()}

    def leader(self, name):
        return self.attempt(f"machinectl show {name} --property Leader --value").stdout.strip()

    @contextlib.contextmanager
    def terminal(self, script):
        """Runs a script on the node, on a terminal. Yields the process, and functions to type and to await text."""
        master, slave = pty.openpty()
        os.set_blocking(master, False)
        seen = bytearray()

        def shows(text):
            with contextlib.suppress(OSError):
                seen.extend(os.read(master, 65536))
            return text.encode() in seen

        with subprocess.Popen([program("quarterdeckd"), "local", "shell", "--dir", self.cluster.dir, "--node", "1",
                               "--", "sh", "-ec", script], stdin=slave, stdout=slave, stderr=slave) as process:
            try:
                yield (process, lambda keys: os.write(master, keys),
                       lambda text: wait_for(lambda: shows(text), 30, f"the terminal shows {text}"))
            except AssertionError:
                print(seen.decode(errors="replace"))
                raise
            finally:
                process.kill()
                os.close(master)
                os.close(slave)

    @proves("S162", "S163", "S165")
    def test_1_nspawn_runs_an_exported_tree(self):
        self.assertIn("doesn't look like it has an OS tree", self.attempt("cd /home/core; systemd-nspawn").stderr)
        self.sh(f'mkdir {TREE}; docker export "$(docker create fedora true)" | tar -x -C {TREE}; '
                "echo shared >/home/core/file")
        script = ("echo $$ $(hostname) $(id -un) $A $(cat /a/file /b/file); "
                  "grep -E ' /[ab]? ' /proc/mounts | cut -d' ' -f2,4 | cut -d, -f1 | sort")
        self.sh(f"mkdir -p {TREE}/a {TREE}/b")
        run = self.cluster.in_node(1, "systemd-nspawn", "--pipe", "-D", TREE, "-M", "other", "--read-only",
                                   "-u", "nobody", "--setenv=A=b", "--bind=/home/core:/a", "--bind-ro=/home/core:/b",
                                   "sh", "-c", script)
        self.assertEqual(run.stdout.splitlines(), ["1 other nobody b shared shared", "/ ro", "/a rw", "/b ro"])

    @proves("S164", "S166", "S167", "S168", "S169", "S170")
    def test_2_machinectl_controls_an_nspawn_container(self):
        with self.terminal(f"cd {TREE}; exec systemd-nspawn") as (process, send, expect):
            expect(f"Spawning container tree on {TREE}.")
            expect("# ")
            self.assertRegex(self.sh("machinectl"), r"MACHINE +CLASS +SERVICE.*\ntree +container +systemd-nspawn.*\n\n"
                                                    r"1 machines listed.")
            status = self.sh("machinectl status tree")
            for field in ("Since:", "Leader:", "Service: systemd-nspawn; class container", f"Root: {TREE}",
                          "OS: Fedora", "Unit: machine-tree.scope", "-sh"):
                self.assertIn(field, status)
            shown = dict(line.split("=", 1) for line in self.sh("machinectl show tree").splitlines())
            self.assertEqual([shown[key] for key in ("Name", "Class", "State", "RootDirectory")],
                             ["tree", "container", "running", TREE])
            self.sh("machinectl bind tree /home/core /a")
            send(b"echo $$,$(cat /a/file),$(pidof quarterdeckd).\n")
            expect("1,shared,.")
            self.sh("machinectl terminate tree")
            process.wait(60)
        wait_for(lambda: not self.machines(), 30, "the machine is gone")
        with self.terminal(f"exec systemd-nspawn -D {TREE}") as (process, send, expect):
            expect("# ")
            send(b"\x1d\x1d\x1d")
            process.wait(60)

    @proves("S165")
    def test_3_images_are_cloned_booted_and_removed(self):
        self.sh("machinectl clone tree copy")
        self.assertEqual(re.findall(r"(?m)^\w+", self.sh("machinectl list-images --no-legend")), ["copy", "tree"])
        self.write("/var/lib/machines/copy/init", "#!/bin/sh\necho booted as $$\n")
        self.sh("cd /var/lib/machines/copy; mkdir -p sbin; rm -f sbin/init; install init sbin/init")
        self.assertIn("booted as 1", self.sh("systemd-nspawn --boot -M copy"))
        wait_for(lambda: not self.machines(), 30, "the machine is gone")
        self.sh("machinectl remove copy; test ! -e /var/lib/machines/copy")

    @proves()
    def test_4_native_containers_are_machines(self):
        self.run_container("my_web", IDLE, "--restart", "always", "--hostname", "inside")
        wait_for(lambda: self.machines() == {"my-web": ["container", "quarterdeck"]}, 30, "it is registered")
        first = self.leader("my-web")
        self.assertEqual(int(first), self.pid_of("my_web"))
        self.assertIn("sleep 100000", self.sh("machinectl status my-web"))
        self.assertEqual(self.sh(f"nsenter --all --target {first} hostname"), "inside")
        self.sh("machinectl kill --kill-whom=leader --signal=KILL my-web")
        wait_for(lambda: self.leader("my-web") not in ("", first), 30, "the restarted container is registered")
        self.sh("machinectl terminate my-web")
        wait_for(lambda: not self.machines() and not self.pid_of("my_web"), 30, "the container has stopped")

    @proves("S171", "S172", "S173", "S174", "S175", "S176", "T36", "T37", "T38", "T40", "T41")
    def test_5_toolbox(self):
        self.sh("mkdir -p /home/core/bin")
        toolbox = "HOME=/home/core toolbox"
        with self.terminal(toolbox) as (process, send, expect):
            expect("Spawning container root-fedora-latest on /var/lib/toolbox/root-fedora-latest.")
            expect("# ")
            send(b"echo kept >/note; exit\n")
            self.assertEqual(process.wait(60), 0)
        facts = "hostname; pidof quarterdeck-unitd; grep CapEff /proc/self/status; ls /sys/class/net | grep eth0"
        self.assertEqual(self.sh(f"{toolbox} sh -c 'cat /note $ROOT/etc/machine-id; {facts}'"),
                         "kept\n" + self.sh(f"cat /etc/machine-id; {facts}"))
        self.assertEqual(self.attempt(f"{toolbox} -c 'exit 7'").returncode, 7)
        self.sh("rm /var/lib/toolbox/root-fedora-latest/etc/os-release")
        self.assertIn("Fedora", self.sh(f"{toolbox} cat /etc/os-release"))
        self.write("/home/core/.toolboxrc", "\ufeffTOOLBOX_DOCKER_IMAGE=ubuntu\r\n\tTOOLBOX_DOCKER_TAG=15.10\r\n"
                                            "TOOLBOX_USER=nobody\r\n")
        self.assertRegex(self.sh(f"{toolbox} sh -c 'id -un; cat /etc/os-release'"), "^nobody\n.*Ubuntu 15.10")
        self.assertEqual(self.sh("ls /var/lib/toolbox").split(), ["root-fedora-latest", "root-ubuntu-15.10"])
        self.write("/home/core/.toolboxrc", "TOOLBOX_DOCKER_IMAGE=Invalid")
        self.assertIn("toolbox: cannot pull Invalid:latest", self.attempt(toolbox).stderr)
        self.sh("sed s/=fedora/=ubuntu/\\;s/=latest/=15.10/ /usr/bin/toolbox >/home/core/bin/toolbox; "
                "chmod +x /home/core/bin/toolbox; rm /home/core/.toolboxrc")
        self.assertIn("Ubuntu", self.sh(f"PATH=/home/core/bin:$PATH {toolbox} cat /etc/os-release"))

    @proves("T6", "T7")
    def test_6_opt_bin_is_on_the_path(self):
        self.sh("mkdir -p /opt/bin; chown core:core /opt/bin; "
                "setpriv --reuid core --regid core --clear-groups cp /bin/echo /opt/bin/greet")
        self.assertEqual(self.sh("cd /; greet shell; env -i sh -lc 'greet login'"), "shell\nlogin")
        self.write("/etc/systemd/system/greet.service",
                   "[Service]\nType=oneshot\nExecStart=greet direct\nExecStart=/bin/sh -c 'greet path'\n")
        self.sh("systemctl daemon-reload; systemctl start greet")

    @proves("T19", "T20")
    def test_6_the_store_answers_on_its_old_port(self):
        self.sh("locksmithctl status")
        body = self.sh("curl -sSL http://127.0.0.1:4001/v2/keys/coreos.com/updateengine")
        self.assertEqual(body, json.dumps(json.loads(body), separators=(",", ":")))
        self.assertEqual([(node["key"], node["dir"]) for node in json.loads(body)["node"]["nodes"]],
                         [("/coreos.com/updateengine/rebootlock", True)])

    @proves("T30", "T32", "T33", "T34", "T35")
    def test_7_sshd_is_socket_activated(self):
        self.sh("cd /home/core; ssh-keygen -q -t ed25519 -N '' -f key; install -d -o core -m 700 .ssh; "
                "install -o core key.pub .ssh/authorized_keys; systemctl start sshd.socket")
        ssh = ("ssh -F none -i /home/core/key -o BatchMode=yes -o StrictHostKeyChecking=no "
               "-o UserKnownHostsFile=/dev/null")
        self.write("/home/core/user-data", """#cloud-config
write_files:
  - path: /etc/ssh/sshd_config
    permissions: 0600
    owner: root:root
    content: |
      PermitRootLogin no
      AllowUsers core
      PasswordAuthentication no
coreos:
  units:
    - name: sshd.socket
      command: restart
      content: |
        [Socket]
        ListenStream=2222
        Accept=yes
""")
        self.assertRegex(self.sh("ss -Hltn 'sport = 22'"), "^LISTEN")
        self.assertEqual(self.attempt("pgrep -x sshd").stdout, "")
        self.sh("coreos-cloudinit --from-file /home/core/user-data")
        self.assertEqual(self.sh("stat -c '%a %U:%G' /etc/ssh/sshd_config"), "600 root:root")
        units = [self.sh(f"{ssh} -p 2222 core@127.0.0.1 grep -om1 'sshd@.*' /proc/self/cgroup") for _ in range(2)]
        self.assertEqual(len(set(units)), 2, units)
        self.assertIn("Connection refused", self.attempt(f"{ssh} core@127.0.0.1 true").stderr)
        self.sh("sed -i 's/AllowUsers core/AllowUsers other/' /etc/ssh/sshd_config")
        self.assertIn("Permission denied", self.attempt(f"{ssh} -p 2222 core@127.0.0.1 true").stderr)

    @proves()
    def test_8_static_pods_follow_their_files(self):
        name = "web-node-1"
        self.write_pod("web", container("main", f"echo one; {IDLE}"), container("side"))
        first = self.wait_ready(name)
        self.assertEqual(len(first["status"]["containerStatuses"]), 2)
        self.assertIn("kubernetes.io/config.mirror", first["metadata"]["annotations"])
        wait_for(lambda: self.api.logs(name, container="main") == "one\n", 30, "the log")
        wait_for(lambda: "web-node-1-side" in self.machines(), 30, "the pod's containers are machines")

        self.write(f"{MANIFESTS}/web.json", '{"apiVersion": "v1",\n"kind": ]')
        wait_for(lambda: re.search(r"web\.json: Line 2.*last valid version", self.cluster.ctl("events").stdout), 30,
                 "the bad file is reported")
        self.api.delete("Pod", name)
        again = self.wait_object("Pod", name,
                                 lambda each: is_ready(each) and "deletionTimestamp" not in each["metadata"])
        self.assertEqual(again["status"]["containerStatuses"], first["status"]["containerStatuses"])

        self.write_pod("web", container("main", f"echo two; {IDLE}"))
        self.wait_object("Pod", name, lambda each: is_ready(each) and len(each["spec"]["containers"]) == 1)
        wait_for(lambda: self.api.logs(name) == "two\n", 30, "the new log")
        self.sh(f"rm {MANIFESTS}/web.json")
        self.wait_gone("Pod", name)
        wait_for(lambda: not self.machines(), 30, "the containers are gone")

    @proves("T44", "T46", "T47", "T49", "T50", "T52", "T53", "T56")
    def test_9_rankings(self):
        self.run_container("idle")
        self.run_container("busy", "sleep 100000 | nc -l -p 81 >/dev/null & trap exit TERM; "
                                   "until netstat -ltn | grep -q :81; do sleep 0.1; done; "
                                   "while head -c 300000 /dev/urandom | tee /tmp/data; do sleep 0.1; done | "
                                   "nc 127.0.0.1 81 & while :; do :; done")
        saved = self.output_file("trace")
        with self.trace("-w", str(saved), "not evt.type=open"):
            wait_for(lambda: saved.read_text().count("->127.0.0.1:81") > 1, 60, "a connection is sampled")

        def table(chisel, *words):
            lines = self.execute_qdctl("trace", "read", str(saved), "-pc", "-c", chisel, *words).splitlines()
            return [line.split() for line in lines[2:]]

        busy, idle = str(self.pid_of("busy")), str(self.pid_of("idle"))
        self.assertEqual(table("topprocs_cpu", "container.name=busy")[0][1:], ["sh", busy, "1", "busy"])
        self.assertIn(["0.00%", "sh", idle, "1", "idle"], table("topprocs_cpu", "container.name=idle"))
        self.assertEqual({row[1] for row in table("topcontainers_cpu")}, {"host", "idle", "busy"})
        self.assertEqual({(row[1], row[4]) for row in table("topprocs_net", "container.name!=host")}, {("nc", "busy")})
        self.assertRegex(table("topconns", "fd.port=81")[0][0], r"^[\d.]+(KB|M)$")
        self.assertEqual({row[4] for row in table("topprocs_file", "container.name!=host")}, {"busy"})
        live = self.cluster.ctl("trace", "live", "-n", "1", "-c", "topprocs_cpu", "--json", "container.name=idle")
        self.assertIn(["sh", idle, 0], json.loads(live.stdout)["data"])

    def execute_qdctl(self, *words):
        """Without a profile."""
        return subprocess.run([program("qdctl"), "--config", str(self.output_file("none")), *words], text=True,
                              capture_output=True, check=True, timeout=60).stdout

    @proves("T48", "T54", "T55")
    def test_9_events(self):
        if not HAS_BTF:
            self.skipTest(f"{KERNEL_LACKS}BTF")
        self.run_container("ubuntu01")
        self.run_container("docked", IDLE, "--runtime", "docker")
        saved = self.output_file("trace")
        with self.trace("-pc", "-w", str(saved), "container.name", "in", "(ubuntu01,docked)") as output:
            self.sh("cat /etc/hostname")
            self.cluster.ctl("container", "exec", "ubuntu01", "sh", "-c",
                             "cd /etc; /bin/ls --color=auto; /bin/cat group /missing; true")
            self.cluster.ctl("container", "exec", "docked", "/bin/true")
            expected = ("chdir.*/etc", "--color=auto", "name=group", "fd=-2 name=/missing", "docked.*execve")
            wait_for(lambda: all(re.search(each, output()) for each in expected), 60, "the events")
        self.assertEqual(self.execute_qdctl("trace", "read", str(saved), "-pc"), output())
        self.assertEqual(saved.stat().st_mode & 0o777, 0o600)
        opened = self.execute_qdctl("trace", "read", str(saved),
                                    "proc.name=cat and evt.type=open and not fd.name contains busybox.conf")
        self.assertCountEqual(re.findall("name=(.*)", opened), ["group", "/missing"])
        commands = self.execute_qdctl("trace", "read", str(saved), "-pc", "-c", "spy_users")
        shells = dict(reversed(pair) for pair in re.findall(r"(?m)^(\d+) [\d:]{8} root@ubuntu01\) (.*)", commands))
        self.assertEqual(shells["cd /etc"], shells["/bin/ls --color=auto"])
        wait_for(lambda: not self.attempt("pgrep bpftrace").stdout, 30, "bpftrace has ended")

    @proves()
    def test_9_refusals(self):
        viewer = subprocess.run([program("qdctl"), "--config", self.config_directory("viewer"), "--profile", "local",
                                 "trace", "live"], capture_output=True, text=True, timeout=60, check=False)
        self.assertIn("operator", viewer.stderr)
        self.assertIn("filter error", self.cluster.ctl("trace", "live", "proc.name", check=False).stderr)
        self.write("/home/core/bpftrace", "#!/bin/sh\necho 'ERROR: Kernel lockdown is enabled' >&2; exit 1\n")
        self.sh("chmod +x /home/core/bpftrace; mount --bind /home/core/bpftrace /usr/bin/bpftrace")
        self.addCleanup(self.sh, "umount /usr/bin/bpftrace")
        refused = self.cluster.ctl("trace", "live", "-c", "spy_users", check=False)
        self.assertEqual((refused.returncode, refused.stdout), (1, ""))
        self.assertIn("bpftrace cannot trace on this node: ERROR: Kernel lockdown is enabled", refused.stderr)


class AcrossNodes(ToolCase):
    """Two voters and the worker node-3."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = LocalCluster(2, network="own", workers=1)
        cls.addClassCleanup(cls.cluster.stop)
        cls.cluster.start("--presence-ttl", "60")
        cls.import_images(sample_images.image(IMAGE))
        cls.api = cls.client()

    @proves()
    def test_1_a_worker_runs_a_static_pod_and_can_be_traced(self):
        self.write_pod("edge", node=3)
        self.wait_ready("edge-node-3", seconds=60)
        with self.trace("--node", "node-3", "-pc", "-c", "topprocs_cpu", "container.name!=host") as output:
            wait_for(lambda: "edge-node-3_main" in output(), 60, "the pod's container is listed")

    @proves()
    def test_2_a_drain_leaves_static_pods(self):
        before = self.wait_ready("edge-node-3")
        self.cluster.ctl("node", "drain", "node-3", timeout=120)
        self.assertEqual(self.api.get("Pod", "edge-node-3")["metadata"], before["metadata"])

    @proves("A63")
    def test_3_static_pods_need_no_quorum(self):
        def runs(marker):
            return self.attempt(f"pgrep -f '^sleep {marker}'").stdout

        def write(name, marker):
            self.write_pod(name, container("main", f"trap exit TERM; sleep {marker} & wait"))

        write("old", 100001)
        self.wait_ready("old-node-1", seconds=60)
        self.cluster.crash(2)
        boot = self.sh("cat /proc/sys/kernel/random/boot_id")
        self.attempt("systemctl reboot --force")
        wait_for(lambda: self.attempt("cat /proc/sys/kernel/random/boot_id").stdout.strip() not in ("", boot), 90,
                 "the node has rebooted")
        wait_for(lambda: runs(100001), 60, "the pod runs after a reboot")
        write("new", 100002)
        self.sh(f"rm {MANIFESTS}/old.json")
        wait_for(lambda: runs(100002) and not runs(100001), 60, "the pods follow their files")
        process = runs(100002)
        os.kill(self.cluster.agent_pid(1), signal.SIGKILL)
        self.cluster.start_node(2)
        self.wait_ready("new-node-1", seconds=90)
        self.wait_gone("Pod", "old-node-1")
        self.assertEqual(runs(100002), process)


if __name__ == "__main__":
    main()
