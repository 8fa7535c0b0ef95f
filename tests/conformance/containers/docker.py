# SPDX-License-Identifier: GPL-3.0-or-later
"""Docker's units, the usual public unit file, the example web@.service, and the agent's view of the real engine."""
import fcntl
import json
import os
import pty
import select
import signal
import struct
import subprocess
import termios

import sample_images
from docker_case import HTTPD, IDLE, DockerCase
from local_cluster import get
from qdtest import SOURCE, main, program, proves, wait_for
from unit_machine import MachineCase

DATABASE = f"""[Unit]
Requires=docker.service
After=docker.service
[Service]
ExecStart=/usr/bin/docker run --rm --name db --expose 80 -v /shared busybox sh -c "echo rows >/shared/table; {HTTPD}"
ExecStartPost=/bin/sh -c 'until docker exec db test -s /shared/table; do sleep 0.2; done'
ExecStop=/usr/bin/docker stop db
[X-Fleet]
MachineID=@NODE@
"""
USUAL = f"""[Unit]
Description=The usual public unit
Requires=docker.service db.service
After=docker.service db.service

[Service]
User=core
WorkingDirectory=/home/core
TimeoutStartSec=0
EnvironmentFile=/etc/environment
ExecStartPre=-/usr/bin/docker kill %p-%i
ExecStartPre=-/usr/bin/docker rm %p-%i
ExecStartPre=/usr/bin/docker pull busybox
ExecStart=/usr/bin/docker run --rm --name %p-%i -p ${{COREOS_PRIVATE_IPV4}}:%i:80 -e HOST_IP=${{COREOS_PRIVATE_IPV4}} \\
    -v /etc/machine-id:/node-id:ro -h %p.%H --link db:database --volumes-from db busybox sh -c "echo up; {HTTPD}"
ExecStop=/usr/bin/docker stop %p-%i

[X-Fleet]
MachineOf=db.service
"""


class DockerIsOff(MachineCase):
    units = {"needs.service": "[Unit]\nRequires=docker.service\nAfter=docker.service\n"
                              "[Service]\nExecStart=/bin/sleep 99\n"}

    @proves()
    def test_docker_service_fails_and_names_what_is_needed(self):
        self.assertNotEqual(self.machine.systemctl("start", "needs").returncode, 0)
        self.assertIn("it needs nodes with their own network",
                      self.sh("journalctl --sync; journalctl -u docker -o cat"))
        self.assertEqual(self.machine.show("docker.socket", "LoadState"), "not-found")
        self.sh("test ! -e /run/docker.sock")


class DockerOnEveryNode(DockerCase):
    def container(self, *words, **options):
        return self.cluster.ctl("container", *words, **options)

    def qdctl(self, *words):
        return [program("qdctl"), "--config", os.path.join(self.cluster.dir, "console"), "--profile", "local", *words]

    def run_container(self, *words, **options):
        return self.container("run", "--runtime", "docker", "--node", "node-1", *words, **options)

    def registered(self, instance):
        return get(self.cluster.endpoint(1), f"/services/web/{instance}", query="?quorum=true")

    @proves()
    def test_1_listing_and_importing_start_no_daemon(self):
        self.import_images(sample_images.image(), sample_images.image("registry.invalid/team/tool:1", {"/tool": "1"}))
        self.assertEqual(self.containers(), {})
        self.cluster.items("image", "list")
        for node in self.ids:
            self.assertEqual(self.unit_property("docker.socket", "SubState", node), "listening")
            self.assertEqual(self.unit_property("docker.service", "SubState", node), "dead")
            self.assertEqual(self.cluster.pid_of(node, "dockerd"), 0)

    @proves("P32")
    def test_2_the_example_serves_pages_across_the_overlay(self):
        self.run_at(1, "submit", os.path.join(SOURCE, "resources", "units", "web@.service"))
        self.run_at(1, "start", "--no-block", "web@1", "web@2", "web@3")
        addresses = {i: wait_for(lambda: self.registered(i), 90, f"the record of web@{i}") for i in (1, 2, 3)}
        nodes = {i: self.place(f"web@{i}.service") for i in addresses}
        self.assertEqual(sorted(nodes.values()), [1, 2, 3])
        for i, address in addresses.items():
            self.assertRegex(address, r"^10\.244\.")
            self.await_container(f"web-{i}", address=address, unit=f"web@{i}.service", nodeName=f"node-{nodes[i]}")
            page = f"Hello from web-{i} on node-{nodes[i]}"
            neighbour = i % 3 + 1
            self.assertEqual(self.await_page(address, nodes[neighbour]), page)
            self.assertEqual(self.container("exec", "--node", f"node-{nodes[neighbour]}", f"web-{neighbour}", "wget",
                                            "-qO-", address).stdout.strip(), page)
        self.assertIn("registry.invalid/team/tool", self.docker("images"))
        self.await_running(1, *[f"web@{i}.service" for i in addresses])
        self.run_at(1, "stop", "web@1", "web@2", "web@3")
        wait_for(lambda: not self.containers() and not any(map(self.registered, addresses)), 60, "no web server")
        wait_for(lambda: set(self.states(1).values()) == {("inactive", "dead")}, 30, "the units to stop cleanly")

    @proves("C32", "C46", "C51", "C52", "C60", "C93")
    def test_3_the_usual_public_unit_runs_unchanged(self):
        self.run_at(1, "load", self.write("db.service", DATABASE.replace("@NODE@", self.ids[1])))
        self.run_at(1, "submit", self.write("app@.service", USUAL))
        self.run_at(1, "start", "app@8080")
        address = self.cluster.node_ips[0]
        self.await_container("app-8080", state="Running", unit="app@8080.service", ports=[f"{address}:8080->80/tcp"])
        self.await_container("db", unit="db.service")
        self.assertEqual(self.await_page(f"{address}:8080", node=2), "It works!")
        seen = self.docker("exec", "app-8080", "sh", "-c",
                           "echo $HOST_IP; hostname; cat /node-id /shared/table; wget -qO- database")
        self.assertEqual(seen.splitlines(), [address, "app.node-1", self.ids[1], "rows", "It works!"])
        self.assertEqual(wait_for(lambda: self.container("logs", "app-8080").stdout, 20, "the log"), "up\n")
        wait_for(lambda: "up" in self.sh("journalctl -u app@8080 -o cat").splitlines(), 20, "the output in the journal")
        self.run_at(1, "destroy", "app@8080", "db")
        wait_for(lambda: not self.containers(), 60, "the containers to be removed")

    @proves("C38", "C43", "C44")
    def test_4_run_applies_every_field_and_the_verbs_work(self):
        self.run_container(
            "--detach", "--name", "box", "--env", "A=$b c", "--volume", "/etc/machine-id:/node-id:ro", "--volume",
            "data:/data", "--publish", "127.0.0.1:8053:53/udp", "--user", "nobody", "--workdir", "/tmp", "--hostname",
            "inner", "--memory", "64m", "--cpus", "0.5", "--pids-limit", "50", "--restart", "on-failure", "--read-only",
            "--pull", "never", "--entrypoint", "sh", "busybox", "-c", f'echo "$A" $(id -un) $PWD $(hostname); {IDLE}')
        row = self.await_container("box")
        self.assertEqual((row["state"], row["ports"], row["unit"]), ("Running", ["127.0.0.1:8053->53/udp"], ""))
        host = json.loads(self.container("inspect", "box", "--json").stdout)["details"]["HostConfig"]
        self.assertEqual([host[key] for key in ("Memory", "NanoCpus", "PidsLimit", "ReadonlyRootfs", "Binds")],
                         [64 << 20, 500_000_000, 50, True, ["/etc/machine-id:/node-id:ro", "data:/data:rw"]])
        self.assertEqual((host["RestartPolicy"]["Name"], host["MemorySwap"]), ("on-failure", 64 << 20))
        self.assertEqual(wait_for(lambda: self.container("logs", "box").stdout, 20, "output"),
                         "$b c nobody /tmp inner\n")
        self.assertIn("running container", self.container("rm", "box", check=False).stderr)
        for verb, state in (("pause", "Paused"), ("unpause", "Running"), ("stop", "Exited"), ("start", "Running")):
            self.container(verb, "box")
            self.assertEqual(self.await_container("box")["state"], state, verb)

    @proves()
    def test_5_exec_passes_streams_and_exit_codes(self):
        data = os.urandom(1 << 20)
        run = subprocess.run(self.qdctl("container", "exec", "-i", "box", "sh", "-c", "cat; echo done >&2; exit 7"),
                             input=data, capture_output=True, timeout=120, check=False)
        self.assertEqual((run.returncode, run.stderr, run.stdout == data), (7, b"done\n", True))

    @proves("K48")
    def test_6_a_terminal_is_resized_and_hung_up(self):
        master, slave = pty.openpty()
        self.addCleanup(os.close, master)
        shown = bytearray()

        def has_size(rows, columns):
            os.write(master, b"stty size\n")
            while select.select([master], [], [], 0.3)[0]:
                shown.extend(os.read(master, 4096))
            return f"{rows} {columns}".encode() in shown

        fcntl.ioctl(master, termios.TIOCSWINSZ, struct.pack("4H", 31, 101, 0, 0))
        with subprocess.Popen(self.qdctl("container", "exec", "-i", "-t", "box", "ash"), stdin=slave, stdout=slave,
                              stderr=slave) as client:
            try:
                os.close(slave)
                self.assertTrue(wait_for(lambda: has_size(31, 101), 30, "the first size"))
                fcntl.ioctl(master, termios.TIOCSWINSZ, struct.pack("4H", 42, 132, 0, 0))
                client.send_signal(signal.SIGWINCH)
                self.assertTrue(wait_for(lambda: has_size(42, 132), 30, "the new size"))
            finally:
                client.kill()
        wait_for(lambda: " ash" not in self.docker("top", "box"), 30, "the shell to end")

    @proves()
    def test_7_failures_name_their_cause_and_leave_nothing(self):
        for words, cause in ((["busybox", "no-such-program"], "executable file not found"),
                             (["--pull", "never", "absent"], "No such image"),
                             (["127.0.0.1:1/absent"], "connection refused")):
            self.assertIn(cause, self.run_container(*words, check=False).stderr)
        run = self.run_container("--rm", "busybox", "sh", "-c", "echo out; echo err >&2; exit 3", check=False)
        self.assertEqual((run.returncode, run.stdout, run.stderr), (3, "out\n", "err\n"))
        self.assertEqual(list(wait_for(self.containers, 30, "the list")), ["box"])

    @proves()
    def test_8_a_stopped_daemon_stays_stopped_until_it_is_needed(self):
        self.sh("systemctl stop docker")  # stops `box`, whose events must not make the agent connect again
        wait_for(lambda: not self.containers(), 30, "an empty list")
        self.restart_agent(1)
        self.assertEqual(self.unit_property("docker.service", "SubState"), "dead")
        self.run_container("--detach", "--name", "second", "registry.invalid/team/tool:1", "sleep", "1000")
        self.assertEqual(sorted(wait_for(self.containers, 30, "the list")), ["box", "second"])

    @proves()
    def test_9_a_crash_of_the_node_ends_its_containers(self):
        def sleepers():
            found = subprocess.run(["pgrep", "-fx", "sleep 1000"], capture_output=True, text=True, check=False)
            return found.stdout.split()
        self.assertTrue(sleepers())
        self.cluster.crash(1)
        wait_for(lambda: not sleepers(), 30, "the container's process to end")


if __name__ == "__main__":
    main()
