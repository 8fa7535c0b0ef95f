# SPDX-License-Identifier: GPL-3.0-or-later
"""Docker's own features (scenarios A1 to A15) and its configuration, on two nodes with the real engine.

Images are built from busybox. The image registry:2 holds Debian's docker-registry.
"""
import json
import os
import re
import subprocess
import tarfile
import time
from pathlib import Path

import sample_images
from docker_case import HTTPD, IDLE, DockerCase
from qdtest import main, proves, wait_for

NAMESPACES = ("ipc", "mnt", "net", "pid", "user", "uts")
HTPASSWD = "linfan:$2b$04$X5YH58D32ey8eGqgkwvpLeB/o8D05kue9gWtW4puyp6rBWf7.FywO\n"  # the password is "secret"
DOCKERFILE = """# Keywords are not case-sensitive.
from busybox:latest
MAINTAINER Lin Fan
LABEL tier=web
ENV GREETING=hello
RUN echo shell >/shell-form
RUN ["touch", "/exec-form"]
ADD site /www
ADD bundle.tar /added/
ADD http://127.0.0.1:8099/index.html /downloaded
COPY bundle.tar /copied/
WORKDIR /a
WORKDIR b
WORKDIR c
USER nobody
RUN id -un >/tmp/builder
EXPOSE 8080
VOLUME /var/www/html
CMD ["false"]
CMD ["httpd", "-f", "-p", "8080", "-h", "/www"]
"""
TCP_SOCKET = """[Socket]
ListenStream=2375
BindIPv6Only=both
Service=docker.service
[Install]
WantedBy=sockets.target
"""


def registry_image():
    binary = os.path.join(sample_images.TOOLS, "usr/bin/docker-registry")
    libraries = re.findall(r"(/\S+) \(0x", subprocess.check_output(["ldd", binary], text=True))
    entries = [sample_images.Entry(path.lstrip("/"), Path(path).read_bytes(), 0o755) for path in libraries]
    entries += [sample_images.Entry("registry", Path(binary).read_bytes(), 0o755),
                sample_images.Entry("config.yml", b"{version: 0.1, http: {addr: ':5000'}, storage: {filesystem: {}}}",
                                    0o644)]
    return sample_images.from_layers("registry:2", [sample_images.base_layer(), sample_images.tar(entries)],
                                     {"Cmd": ["/registry", "serve", "/config.yml"]})


class DockerScenarios(DockerCase):
    NODES = 2

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.import_images(sample_images.image(), registry_image(),
                          sample_images.image("other:1", {"/etc/os-release": "ID=other\n"}))
        cls.work = Path(cls.cluster.dir, "work")
        cls.work.mkdir()
        cls.registry = f"{cls.cluster.node_ips[0]}:5000"
        for node in cls.ids:
            cls.cluster.in_node(node, "systemctl", "start", "docker")

    def tearDown(self):
        self.sh("docker ps --all --quiet | xargs --no-run-if-empty docker rm --force --volumes")

    def start(self, name, *options, script=IDLE, node=1):
        return self.docker("run", "--detach", "--name", name, *options, "busybox", "sh", "-c", script, node=node)

    def inside(self, name, script):
        return self.docker("exec", name, "sh", "-c", script)

    def volume_path(self, name):
        return self.inspect(name, "(index .Mounts 0).Source")

    def exists(self, path):
        return self.cluster.in_node(1, "test", "-e", path, check=False).returncode == 0

    def start_registry(self, *options):
        self.docker("run", "--detach", "--publish", "5000:5000", "--restart=always", "--name", "registry", "--env",
                    "REGISTRY_STORAGE_FILESYSTEM_ROOTDIRECTORY=/var/lib/registry", "--volume",
                    f"{self.work}/{self._testMethodName}:/var/lib/registry", *options, "registry:2")
        self.await_registry()

    def await_registry(self):
        wait_for(lambda: self.sh("curl -s --noproxy '*' 127.0.0.1:5000/v2/ || true"), 30, "the registry")

    def build(self, tag, text):
        context = self.work / "context"
        context.mkdir(exist_ok=True)
        (context / "Dockerfile").write_text(text)
        return self.cluster.in_node(1, "docker", "build", "--force-rm", "--tag", tag, str(context), check=False)

    def restart_docker(self, node, script):
        self.sh(f"{script}\nsystemctl daemon-reload; systemctl reset-failed; systemctl restart docker", node)

    @proves("C1", "C2", "C3", "C5", "C6", "C9", "C10", "C21", "C33", "A27", "A57", "C4", "U68")
    def test_a01_namespaces(self):
        first, _ = self.start("one"), self.start("two", "--hostname", "node-1", script="exec sleep 777")
        pid = self.inspect("one", ".State.Pid")
        same = [name for name in NAMESPACES
                if len(set(self.sh(f"readlink /proc/self/ns/{name} /proc/{pid}/ns/{name}").split())) == 1]
        self.assertEqual(same, ["user"])
        self.assertEqual([self.inside(name, "hostname") for name in ("one", "two")], [first[:12], "node-1"])
        self.assertEqual({self.inside(name, "uname -r") for name in ("one", "two")}, {os.uname().release})
        self.assertNotEqual(*(self.inspect(name, ".NetworkSettings.IPAddress") for name in ("one", "two")))
        self.assertEqual(["777" in self.inside(name, "ps") for name in ("one", "two")], [False, True])
        self.sh(f"nsenter --target {pid} --ipc ipcmk --queue")
        self.assertEqual([self.inside(name, "wc -l </proc/sysvipc/msg") for name in ("one", "two")], ["2", "1"])
        self.inside("one", f"touch /mine; test ! -e {self.work}")
        self.inside("two", "test ! -e /mine")
        self.assertEqual(self.docker("run", "--rm", "other:1", "cat", "/etc/os-release"), "ID=other")

    @proves("C16", "C17")
    def test_a02_a_cpu_limit_applies_to_a_running_container(self):
        def cgroup_file(version_1, version_2):
            return self.inside("busy", f"cd /sys/fs/cgroup; cat cpu/{version_1} 2>/dev/null || cat {version_2}")

        def cpu_seconds():
            return sum(map(int, self.inside("busy", "cat /proc/1/stat").split()[13:15])) / os.sysconf("SC_CLK_TCK")

        self.start("busy", script="while :; do :; done")
        self.assertIn(cgroup_file("cpu.cfs_quota_us", "cpu.max").split()[0], ("-1", "max"))
        self.docker("update", "--cpu-quota", "30000", "busy")
        self.assertEqual(cgroup_file("cpu.cfs_quota_us", "cpu.max").split()[0], "30000")
        began, before = time.monotonic(), cpu_seconds()
        wait_for(lambda: cpu_seconds() > before + 1, 60, "a second of CPU time")
        self.assertGreater(time.monotonic() - began, 3)
        self.docker("update", "--cpu-quota", "-1", "busy")
        self.assertIn(cgroup_file("cpu.cfs_quota_us", "cpu.max").split()[0], ("-1", "max"))

    @proves("C7", "C8", "C19")
    def test_a03_a_daemon_stays_in_its_container(self):
        self.start("parent", script=f"(setsid sleep 778 &); {IDLE}")
        daemon = wait_for(lambda: self.sh("pgrep -fx 'sleep 778' || true"), 20, "the daemon")
        first = self.inspect("parent", ".State.Pid")
        wait_for(lambda: self.sh(f"ps -o ppid= {daemon}") == first, 20, "PID 1 to adopt the daemon")
        self.assertEqual(self.sh(f"cat /proc/{daemon}/cgroup"), self.sh(f"cat /proc/{first}/cgroup"))
        self.docker("stop", "parent")
        self.assertFalse(self.exists(f"/proc/{daemon}"))

    @proves("C25", "C26", "C28", "C29", "C30", "C31", "C34", "C35", "C36", "C37", "C41")
    def test_a04_tour(self):
        self.assertRegex(self.docker("help"), r"^Usage:\s+docker \[OPTIONS\] COMMAND")
        self.assertIn("Cannot connect to the Docker daemon", self.docker_error("-H", "unix:///run/absent.sock", "ps"))
        self.assertEqual(len({self.inspect(name, ".Id") for name in ("busybox", "busybox:latest", "library/busybox")}),
                         1)
        identifier = self.docker("run", "-ditp", "80", "busybox")
        self.docker("exec", "--detach", identifier, "sh", "-c", HTTPD)
        header, row = self.docker("ps").splitlines()
        self.assertEqual(re.split(r"\s\s+", header),
                         ["CONTAINER ID", "IMAGE", "COMMAND", "CREATED", "STATUS", "PORTS", "NAMES"])
        port, name = re.search(r"0\.0\.0\.0:(\d+)->80/tcp.* ([a-z]+_[a-z]+)$", row).groups()
        self.assertEqual(self.await_page(f"{self.cluster.node_ips[0]}:{port}", node=2), "It works!")
        self.assertEqual(self.docker("inspect", identifier), self.docker("inspect", name))
        self.await_container(name, address=self.inspect(name, ".NetworkSettings.IPAddress"), unit="")
        self.sh(f"(echo 'echo $((6 * 7)); exit'; docker wait {name} >/dev/null) | "
                f"script -qc 'docker attach {name}' /dev/null")
        self.assertIn("42\n", self.cluster.ctl("container", "logs", name).stdout)  # a terminal's log has no frames
        self.assertEqual(self.docker("ps", "--quiet"), "")

    @proves("C38")
    def test_a05_pause(self):
        self.start("web", "--publish", "80:80", script=HTTPD)
        address = self.cluster.node_ips[0]
        self.await_page(address)
        self.assertEqual(self.docker("pause", "web"), "web")
        self.await_container("web", state="Paused")
        self.assertEqual(self.fetch(address, seconds=1), "")
        self.assertEqual(self.docker("unpause", "web"), "web")
        self.assertEqual(self.await_page(address), "It works!")

    @proves("C39", "C40", "C42", "C43", "C44")
    def test_a06_stop_start_remove(self):
        identifier = self.start("box", script="trap 'echo handled; exit 0' TERM; echo ready; sleep 1000 & wait")
        wait_for(lambda: self.docker("logs", "box") == "ready", 20, "the handler")
        self.inside("box", "echo kept >/file")
        self.assertIn("cannot remove a running container", self.docker_error("rm", "box"))
        self.assertEqual(self.docker("stop", "box"), "box")
        self.assertEqual(self.docker("ps", "--quiet"), "")
        self.assertRegex(self.docker("ps", "--all"), r"Exited \(0\) .* ago")
        self.docker("start", "box")
        self.assertEqual((self.inspect("box", ".Id"), self.inside("box", "cat /file")), (identifier, "kept"))
        wait_for(lambda: self.docker("logs", "box").count("ready") == 2, 20, "the handler")
        self.docker("kill", "box")
        self.assertEqual(self.docker("logs", "box").split(), ["ready", "handled", "ready"])
        self.await_container("box", state="Exited", exitCode=137)
        self.docker("rm", "box")
        self.assertEqual(self.docker("ps", "--all", "--quiet"), "")
        self.start("deaf", script="exec sleep 1000")
        began = time.monotonic()
        self.docker("stop", "--time", "2", "deaf")
        self.assertGreaterEqual(time.monotonic() - began, 2)
        self.assertEqual(self.inspect("deaf", ".State.ExitCode"), "137")

    @proves("C32", "C45", "C46", "C47", "C58", "C101")
    def test_a07_detached_server(self):
        self.assertRegex(self.start("web", "--publish", "80:80", script=f"echo starting; {HTTPD}"), "^[0-9a-f]{64}$")
        self.assertIn("0.0.0.0:80->80/tcp", self.docker("ps"))
        self.assertEqual(self.await_page(self.cluster.node_ips[0], node=2), "It works!")
        self.assertEqual(self.docker("logs", "web"), "starting")
        self.assertIn("port is already allocated", self.docker_error("run", "--publish", "80:80", "busybox", "true"))
        self.docker("cp", "web:/www/index.html", str(self.work))
        self.assertEqual((self.work / "index.html").read_text(), "It works!\n")
        self.docker("stop", "web")
        self.start("brief", "--publish", "80:80", script="httpd -h /tmp")
        self.assertEqual((self.docker("wait", "brief"), self.fetch(self.cluster.node_ips[0])), ("0", ""))

    @proves("C48", "C50", "C51")
    def test_a08_volumes(self):
        self.start("vol", "--volume", "/data", "--volume", f"{self.work}:/bound")
        path = next(mount["Source"] for mount in json.loads(self.inspect("vol",
                                                                         "json .Mounts")) if mount["Type"] == "volume")
        self.assertIn(" on /data type ", self.inside("vol", "mount"))
        self.sh(f"echo CoreOS Volume >{path}/topic; echo bound >{self.work}/file")
        self.assertEqual(self.inside("vol", "cat /data/topic /bound/file; echo back >/data/reply"),
                         "CoreOS Volume\nbound")
        self.assertEqual(self.sh(f"cat {path}/reply"), "back")

    @proves("C54", "C55", "C56")
    def test_a09_volume_deletion(self):
        paths = {}
        for name in ("plain", "removed", "shared", "kept"):
            self.docker("create", "--name", name, "--volume", "/data", "busybox")
            paths[name] = self.volume_path(name)
        self.start("brief", "--rm", "--volume", "/data")
        paths["brief"] = self.volume_path("brief")
        self.sh("docker stop brief; docker create --name user --volumes-from shared busybox; docker rm plain; "
                "docker rm --volumes removed shared; docker rm user")
        wait_for(lambda: not self.exists(paths["brief"]), 20, "--rm to remove the volume")
        self.assertEqual([name for name in paths if self.exists(paths[name])], ["plain", "shared", "kept"])
        self.assertEqual(len(self.docker("volume", "ls", "--quiet", "--filter", "dangling=true").split()), 2)
        self.docker("volume", "prune", "--force")
        self.assertEqual([name for name in paths if self.exists(paths[name])], ["kept"])

    @proves("C52", "C53")
    def test_a10_sharing_and_backup(self):
        self.docker("run", "--name", "vol", "--volume", "/data", "busybox", "sh", "-c", "echo shared >/data/topic")
        self.assertEqual(self.docker("run", "--rm", "--volumes-from", "vol", "busybox", "cat", "/data/topic"), "shared")
        self.docker("run", "--rm", "--volumes-from", "vol", "--volume", f"{self.work}:/backup", "busybox", "tar", "zcf",
                    "/backup/data.tar.gz", "/data")
        with tarfile.open(self.work / "data.tar.gz") as archive:
            self.assertIn("data/topic", archive.getnames())
        self.assertEqual(self.docker("ps", "--all", "--format", "{{.Names}}"), "vol")
        self.assertTrue(self.exists(self.volume_path("vol") + "/topic"))

    @proves("C57", "C59", "C60", "A58")
    def test_a11_link(self):
        identifier = self.start("mysql_service", "--expose", "3306")
        self.start("web_service", "--link", "mysql_service:db")
        address = self.inspect("mysql_service", ".NetworkSettings.IPAddress")
        self.assertEqual(sorted(self.inside("web_service", "env | grep ^DB").split()), sorted([
            "DB_NAME=/web_service/db", f"DB_PORT=tcp://{address}:3306", f"DB_PORT_3306_TCP=tcp://{address}:3306",
            f"DB_PORT_3306_TCP_ADDR={address}", "DB_PORT_3306_TCP_PORT=3306", "DB_PORT_3306_TCP_PROTO=tcp"]))
        self.assertEqual(self.inside("web_service", "grep -w db /etc/hosts").split(),
                         [address, "db", identifier[:12], "mysql_service"])
        self.inside("web_service", "ping -c 1 db")
        self.docker("stop", "mysql_service")
        self.start("squatter")
        self.docker("start", "mysql_service")
        moved = self.inspect("mysql_service", ".NetworkSettings.IPAddress")
        self.assertNotEqual(moved, address)
        self.await_container("mysql_service", address=moved)
        self.assertEqual(self.inside("web_service", "grep -w db /etc/hosts").split()[0], moved)

    @proves("C27", "C63", "C65", "C66", "C67", "C68", "C69", "C70", "C71", "C102", "A57", "C90", "M2",
            "M5")
    def test_a12_commit_push_and_run_elsewhere(self):
        (self.work / "htpasswd").write_text(HTPASSWD)
        self.start_registry("--volume", f"{self.work}/htpasswd:/htpasswd", "--env", "REGISTRY_AUTH_HTPASSWD_REALM=test",
                            "--env", "REGISTRY_AUTH_HTPASSWD_PATH=/htpasswd")
        name = f"{self.registry}/linfan/apache"
        self.docker("run", "--name", "apache", "busybox", "sh", "-c",
                    "mkdir /www; echo mine >/www/index.html; httpd -h /www")
        self.assertRegex(self.docker("commit", "--change", 'CMD ["ps"]', "apache", name), "^sha256:[0-9a-f]{64}$")
        self.assertRegex(self.docker("images"),
                         rf"(?s)^REPOSITORY +TAG +IMAGE ID +CREATED +SIZE.*{name} +latest +\w{{12}} ")
        self.assertNotIn("httpd", self.docker("run", "--rm", name))
        self.docker("save", "-o", f"{self.work}/saved.tar", name)
        self.assertIn("Layers", subprocess.check_output(["skopeo", "inspect", f"docker-archive:{self.work}/saved.tar"],
                                                        text=True))
        for node in self.ids:
            self.restart_docker(node,
                                f"""echo '{{"insecure-registries": ["{self.registry}"]}}' >/etc/docker/daemon.json""")
            self.addCleanup(self.restart_docker, node, "rm /etc/docker/daemon.json")
        self.await_registry()
        self.assertIn("no basic auth credentials", self.docker_error("push", name))
        client = f"docker --config {self.work}/client"
        self.assertIn("Login Succeeded",
                      self.sh(f"echo secret | {client} login -u linfan --password-stdin {self.registry}"))
        self.assertIn("Pushed", self.sh(f"{client} push {name}"))
        pulled = self.sh(f"{client} pull {name}", node=2)
        self.assertIn("Pull complete", pulled)
        self.assertIn(f"Status: Downloaded newer image for {name}:latest", pulled)
        self.docker("run", "--detach", "--init", "--name", "copy", "--publish", "80:80", name, "httpd", "-f", "-h",
                    "/www", node=2)
        self.assertEqual(self.await_page(self.cluster.node_ips[1]), "mine")
        self.sh(f"docker run --name next {name} touch /more; docker commit next {name}:2; {client} push {name}:2")
        pulled = self.sh(f"{client} pull {name}:2", node=2)
        self.assertEqual((pulled.count("Already exists"), pulled.count("Pull complete")), (2, 1), pulled)
        self.sh(f"docker rm --force copy; docker rmi {name} {name}:2", node=2)

    @proves("C72", "C74", "C75", "C76", "C77", "C78", "C79", "C80", "C83", "C84", "C85", "C86", "C87", "C88", "C22")
    def test_a13_dockerfile(self):
        site = self.work / "context" / "site"
        site.mkdir(parents=True)
        (site / "index.html").write_text("built\n")
        with tarfile.open(site.parent / "bundle.tar", "w") as archive:
            archive.add(site / "index.html", "member")
        self.start("source", "--publish", "8099:80", script=HTTPD)
        self.await_page("127.0.0.1:8099")
        built = self.build("linfan/built", DOCKERFILE)
        self.assertEqual(built.stdout.count("Step "), DOCKERFILE.count("\n") - 1, built.stdout + built.stderr)
        self.assertEqual(self.inspect("linfan/built", ".Author"), "Lin Fan")
        self.assertEqual(self.docker("images", "--filter", "label=tier=web", "--format", "{{.Repository}}"),
                         "linfan/built")
        seen = self.docker("run", "--name", "probe", "linfan/built", "sh", "-c",
                           "cat /shell-form /exec-form /added/member /tmp/builder; ls /copied; stat -c %s /downloaded; "
                           "echo $GREETING $PWD $(id -un)")
        self.assertEqual(seen.split(), ["shell", "built", "nobody", "bundle.tar", "10", "hello", "/a/b/c", "nobody"])
        self.docker("run", "--detach", "--name", "site", "--publish-all", "linfan/built")
        self.assertEqual(self.await_page("127.0.0.1:" + self.docker("port", "site", "8080").rsplit(":", 1)[1]), "built")
        self.assertEqual(self.inspect("site", "(index .Mounts 0).Destination"), "/var/www/html")
        for name in ("site", "probe"):  # both use the image's layers and have an empty one of their own
            self.assertRegex(self.docker("ps", "--all", "--size", "--filter", f"name={name}"),
                             r" 0B \(virtual [\d.]+MB\)")
        self.assertNotEqual(self.build("broken", "FROM busybox\nRUN false\nRUN true\n").returncode, 0)
        self.assertEqual(self.docker("images", "--quiet", "broken"), "")
        self.assertIn("no build stage", self.build("broken", "RUN true\n").stderr.lower())

    @proves("C81", "C82", "C89")
    def test_a13b_entrypoint_and_onbuild(self):
        self.build("parent", 'FROM busybox\nENTRYPOINT ["ls", "-d"]\nCMD ["/etc"]\nONBUILD RUN touch /inherited\n')
        self.assertEqual([self.docker("run", "--rm", "parent", *words) for words in ([], ["/tmp"])], ["/etc", "/tmp"])
        self.assertIn("No such file", self.docker_error("run", "--rm", "parent", "/inherited"))
        self.build("child", "FROM parent\n")
        self.assertEqual(self.docker("run", "--rm", "child", "/inherited"), "/inherited")

    @proves("C91", "C92", "C93", "C94", "C95", "C96", "A27", "M4", "M5")
    def test_a14_private_registry(self):
        self.start_registry()
        name = "localhost:5000/apache"
        self.docker("tag", "other:1", name)
        self.assertEqual(self.inspect(name, ".Id"), self.inspect("other:1", ".Id"))
        self.assertRegex(self.docker("push", name), "digest: sha256:[0-9a-f]{64}")
        self.assertTrue((self.work / self._testMethodName / "docker/registry/v2/repositories/apache").is_dir())
        self.assertIn(f"Untagged: {name}:latest", self.docker("rmi", name))
        self.assertRegex(self.docker("pull", name), "Status: (Image is up to date|Downloaded newer image)")
        before = self.inspect("registry", ".State.Pid")
        self.sh(f"kill -KILL {before}")
        wait_for(lambda: self.inspect("registry", ".State.Pid") not in (before, "0"), 30, "the registry to restart")
        self.await_container("registry", state="Running", pid=int(self.inspect("registry", ".State.Pid")))

    @proves("C97", "C98", "C99")
    def test_a15_unverified_registry(self):
        self.start_registry()
        self.sh("docker tag other:1 localhost:5000/apache; docker push localhost:5000/apache")
        name = f"{self.registry}/apache"
        self.assertIn("server gave HTTP response to HTTPS client", self.docker_error("pull", name, node=2))
        self.assertIn("=/run/flannel_docker_opts.env (ignore_errors=yes)",
                      self.sh("systemctl show docker | grep EnvironmentFile", 2))
        setting = f'DOCKER_OPTS="--insecure-registry {self.registry}"'
        self.restart_docker(2, f"echo '{setting}' >>/run/flannel_docker_opts.env")
        self.addCleanup(self.restart_docker, 2, "sed -i /^DOCKER_OPTS=/d /run/flannel_docker_opts.env")
        self.cluster.ctl("image", "pull", "--runtime", "docker", "--node", "node-2", name)
        self.assertEqual(self.inspect(name, ".Id", node=2), self.inspect("other:1", ".Id"))

    @proves("C100")
    def test_b1_a_mirror_in_daemon_json_replaces_the_agents(self):
        self.start_registry()
        self.sh("docker tag other:1 localhost:5000/library/mirrored; docker push localhost:5000/library/mirrored")
        settings = json.dumps({"registry-mirrors": [f"http://{self.registry}"], "insecure-registries": [self.registry]})
        self.restart_docker(2, f"echo '{settings}' >/etc/docker/daemon.json")
        self.addCleanup(self.restart_docker, 2, "rm /etc/docker/daemon.json")
        self.assertIn("Downloaded newer image for mirrored:latest", self.docker("pull", "mirrored", node=2))

    @proves("C61")
    def test_b2_a_drop_in_and_a_tcp_socket(self):
        remote = ("-H", f"tcp://{self.cluster.node_ips[1]}:2375")
        self.assertIn("Cannot connect", self.docker_error(*remote, "version"))
        self.sh(f"""cd /etc/systemd/system; mkdir docker.service.d; echo '{TCP_SOCKET}' >docker-tcp.socket
            printf '[Service]\\nEnvironment="DOCKER_OPTS=--label rack=7"\\n' >docker.service.d/50-label.conf
            systemctl daemon-reload; systemctl stop docker; systemctl enable --now docker-tcp.socket""", node=2)
        self.assertEqual(self.docker(*remote, "info", "--format", "{{.Name}} {{.Labels}}"), "node-2 [rack=7]")
        self.assertEqual(self.docker("info", "--format", "{{.Name}}", node=2), "node-2")

    @proves()
    def test_b3_units_own_their_containers(self):
        self.docker("create", "--name", "made", "--init", "busybox", "sleep", "1000")
        self.sh("systemd-run --unit attached docker start -a made")
        self.sh(f'systemd-run --unit unnamed docker run --rm -e A=b busybox sh -c "{IDLE}"')
        self.sh("systemd-run --unit detached --remain-after-exit docker run -d --init --name left busybox sleep 1000")

        def owners():
            return sorted(row["unit"] for row in self.containers().values() if row["state"] == "Running")
        wait_for(lambda: owners() == ["attached.service", "detached.service", "unnamed.service"], 60, "three owners")
        self.docker("rm", "--force", "left")
        self.restart_agent(1)
        self.assertTrue(wait_for(lambda: owners() == ["attached.service", "unnamed.service"], 60, "the same owners"))

    @proves()
    def test_b4_a_killed_daemon_is_followed_again(self):
        self.start("lasting", "--restart", "always")
        before = self.await_container("lasting", state="Running")["pid"]
        self.sh("systemctl kill --kill-whom main --signal KILL docker")
        self.assertTrue(wait_for(lambda: self.containers().get("lasting", {}).get("pid", 0) not in (0, before), 90,
                                 "the container's next process"))

    @proves()
    def test_b5_a_daemon_that_cannot_start_is_reported(self):
        self.sh("systemctl stop docker; echo '{' >/etc/docker/daemon.json")
        try:
            run = self.cluster.ctl("container", "run", "--runtime", "docker", "--node", "node-1", "busybox",
                                   check=False)
            self.assertIn("Cannot start docker.service", run.stderr)
        finally:
            self.restart_docker(1, "rm /etc/docker/daemon.json")

    @proves("C12", "P3")
    def test_b6_traffic_that_leaves_the_overlay_is_masqueraded(self):
        self.start("outside", "--network", "host", node=2,
                   script="mkdir /www; exec httpd -f -v -p 0.0.0.0:8081 -h /www")
        self.addCleanup(self.docker, "rm", "--force", "outside", node=2)
        self.start("client")
        self.assertRegex(self.inside("client", "ls /sys/class/net; ip -4 address show eth0"),
                         r"(?s)^eth0\nlo\n.* 10\.244\.")
        first, second = self.cluster.node_ips

        def server_log():
            self.inside("client", f"wget -q {second}:8081 || true")
            return self.sh("docker logs outside 2>&1", node=2)
        self.assertTrue(wait_for(server_log, 30, "a request").startswith(f"{first}:"))

    @proves("C24")
    def test_b7_every_node_has_both_runtimes(self):
        for node in self.ids:
            for runtime in ("docker", "native"):
                run = self.cluster.ctl("container", "run", "--rm", "--runtime", runtime, "--node", f"node-{node}",
                                       "busybox", "echo", runtime)
                self.assertEqual(run.stdout, f"{runtime}\n")


if __name__ == "__main__":
    main()
