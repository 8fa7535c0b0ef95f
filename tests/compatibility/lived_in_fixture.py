# SPDX-License-Identifier: GPL-3.0-or-later
"""Three voters that 0.2 has created, and that were upgraded to 0.5 without adopting any default.

    shop    a Compose project with local files, whose two services publish on 127.0.0.1 of two nodes
    blog    another one, which uses shop's db, has Traefik's labels but no route, and its own volume of the same name
    cache   a Deployment above its ephemeral-storage limit, with a LoadBalancer Service and an Ingress
    login   a Secret that is stored in plain text
    greet   an automation that uses an addition of Qt to JavaScript; the other automations do not
    wiki    a namespace in the trash

This script wrote the fixture, which also has a backup. Its keys belong to no real cluster:

    QD_BUILD_DIR=BUILD_OF_d7ef3b7e lived_in_fixture.py
"""
import base64
import json
import shutil
import subprocess
import tarfile
import time
from pathlib import Path

import observations
import sample_images
from baseline import keep_unencrypted, released_programs
from kube_case import KubeCase, container, manifest, pod, service, workload
from qdtest import main, program, wait_for

FIXTURE = Path(__file__).with_name("lived-in-a9b32cad.tar.xz")
NODES = (1, 2, 3)
IMAGE = "server:1"
SERVER = """#!/bin/sh
[ ! -d /data ] || [ -e /data/owner ] || echo $NAME >/data/owner
echo $NAME $(cat /data/owner 2>/dev/null) >/www/index.html
trap exit TERM
httpd -f -p 8080 -h /www & wait
"""
# /cgi-bin/fetch?HOST shows what a pod reaches. Unlike `exec`, it works while the agents restart.
FETCH = """#!/bin/sh
printf 'Content-Type: text/plain\\r\\n\\r\\n'
timeout 20 wget -qO- http://$QUERY_STRING:8080/ 2>&1
"""
SECRET = {"word": base64.b64encode(b"open sesame, please").decode()}
SCRIPTS = {
    "greet.js": 'print("Hello from line", new Error("here").lineNumber);',
    "plain.js": "n = cluster.nodes()?.length; with (Math) print(`${max(n, 42)}`);",
    "typed.ts": "const {a, ...rest} = {a: 1, b: await delay(1) ?? 42}; print(rest.b as number);"}
CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}


def server(name: str, *volumes: str, **fields: object) -> dict[str, object]:
    return {"image": IMAGE, "restart": "always", "environment": {"NAME": name}, "volumes": volumes, **fields}


SHOP = {"services": {
    "db": server("shop-db", "data:/data", ports=["127.0.0.1:8111:8080"]),
    "web": server("shop-web", "./state:/state", "./one.conf:/one.conf", ports=["8081:8080", "127.0.0.1:8112:8080"])},
    "volumes": {"data": {"name": "common"}}}
BLOG = {"services": {"web": server("blog-web", "data:/data", ports=["8082:8080"], labels={
    "traefik.http.routers.blog.rule": "Host(`blog.test`)",
    "traefik.http.services.blog.loadbalancer.server.port": "8080"})},
    "volumes": {"data": {"name": "common"}}}


class LivedInCase(KubeCase):
    NODES = len(NODES)

    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = observations.new_cluster(count=cls.NODES, network="own")
        cls.addClassCleanup(cls.cluster.stop)
        cls.root = Path(cls.cluster.dir)

    @classmethod
    def start(cls) -> None:
        cls.cluster.start()
        for node in range(1, cls.cluster.count + 1):  # a pull of an unknown image fails at once
            cls.cluster.in_node(node, "sh", "-c", "echo nameserver 127.0.0.1 >/etc/resolv.conf")
        cls.api = cls.client()

    @classmethod
    def import_server(cls) -> None:
        cls.import_images(sample_images.image(IMAGE, {"/bin/serve": SERVER, "/www/cgi-bin/fetch": FETCH},
                                              {"Cmd": ["serve"]}))

    @classmethod
    def on_state(cls, node: int, *words: object, **options: object) -> None:
        """Runs quarterdeckd on the state of a node that is off."""
        directory = cls.root / f"node-{node}"
        machine = json.loads((directory / "node.json").read_text())["machineId"]
        subprocess.run([program("quarterdeckd"), *words, "--state", directory / "state", "--name", f"node-{node}",
                        "--address", cls.cluster.addresses[node - 1], "--machine-id", machine],
                       check=True, timeout=300, **options)

    def ctl(self, command: str, *more: str, status: int = 0, directory: str = ".") -> str:
        run = subprocess.run([program("qdctl"), "--config", self.config_directory(), *command.split(), *more],
                             cwd=self.root / directory, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                             stderr=subprocess.STDOUT, text=True, timeout=400, check=False)
        self.assertEqual(run.returncode, status, f"qdctl {command}: {run.stdout}")
        return run.stdout

    def write(self, name: str, content: object) -> None:
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(content if isinstance(content, str) else json.dumps(content))

    def shell(self, namespace: str, deployment: str, script: str) -> str:
        return self.kubectl("-n", namespace, "exec", f"deploy/{deployment}", "--", "sh", "-ec", script).stdout.strip()


class Recording(LivedInCase):
    def create_unencrypted(self) -> None:
        self.cluster.start()  # for the nodes' directories
        self.cluster.local("down")
        for path in ("console", *(f"node-{node}/state" for node in NODES)):
            shutil.rmtree(self.root / path)
        (self.root / "overlay.configured").unlink()
        self.on_state(1, "init", "--cluster-name", "local")
        keep_unencrypted(self.root / "node-1/state", self.cluster.base)
        self.start()

    def deploy_on(self, node: int, name: str, project: dict) -> None:
        for each in NODES:
            self.ctl(f"node {'uncordon' if each == node else 'cordon'} node-{each}")
            self.wait_object("Node", f"node-{each}",
                             lambda it, each=each: it["spec"].get("unschedulable", False) == (each != node))
        self.write(f"projects/{name}/compose.yaml", project)
        self.ctl("compose up --wait-timeout 90", directory=f"projects/{name}")

    def move_in(self) -> None:
        self.write("projects/shop/one.conf", "one")
        self.write("projects/shop/state/ini", "ini")
        self.deploy_on(1, "shop", {**SHOP, "services": {"db": SHOP["services"]["db"]}})
        self.deploy_on(2, "shop", SHOP)
        self.deploy_on(3, "blog", BLOG)
        self.shell("shop", "web", "printf row >/state/db")
        for node in (1, 2):
            self.ctl(f"node uncordon node-{node}")

        cache = container(script="head -c 4000000 /dev/zero >/tmp/cached; exec serve", image=IMAGE,
                          env=[{"name": "NAME", "value": "cache"}], resources={"limits": {"ephemeral-storage": "1Mi"}})
        self.api.create(workload("Deployment", "cache", cache))
        self.api.create(service("cache", 8083, type="LoadBalancer"))
        self.wait_pods("app=cache", 1, seconds=90)
        self.ctl("ingress enable")
        self.kubectl("create", "ingress", "cache", "--rule", "cache.test/*=cache:8083")
        self.api.create(manifest("Secret", "login", data=SECRET))
        for name, text in SCRIPTS.items():
            self.write(name, text)
            self.ctl(f"automation create {Path(name).stem} {name}")
        self.assertIn("Hello from line 1", self.ctl("automation run greet"))

    def fill_trash(self) -> None:
        self.api.create(manifest("Namespace", "wiki"))
        self.api.create(manifest("Secret", "login", namespace="wiki", data=SECRET))
        self.api.create(manifest("PersistentVolumeClaim", "data", namespace="wiki", spec=CLAIM))
        writer = container(script="echo kept >/data/note", image=IMAGE,
                           volumeMounts=[{"name": "data", "mountPath": "/data"}])
        self.api.create(pod("writer", writer, namespace="wiki", restartPolicy="Never",
                            volumes=[{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]))
        self.wait_phase("writer", "Succeeded", "wiki", seconds=120)
        self.api.delete("Namespace", "wiki")
        wait_for(lambda: any(entry["directories"] for entry in self.cluster.items("trash", "list")), 120, "the trash")

    def back_up(self) -> None:
        self.ctl(f"image rm {IMAGE}", status=1)  # it would be most of the fixture; only its running containers keep it
        (self.root / "backups").mkdir()
        self.write("password", "fixture password")
        self.ctl(f"backup target {self.root}/backups --password-file password")
        self.ctl("backup create")
        self.ctl("backup disable")  # the directory moves

    def runTest(self) -> None:
        self.create_unencrypted()
        self.import_server()
        self.move_in()
        self.cluster.local("down")
        with released_programs():
            self.start()
            self.fill_trash()
            for namespace, count in (("shop", 2), ("blog", 1), ("default", 1)):
                self.wait_pods("", count, namespace=namespace, seconds=90)
            self.back_up()
            self.assertIn("network-isolation", [row["name"] for row in self.cluster.items("cluster", "defaults", "list")
                                                if row["state"] == "off"])
            self.cluster.local("down")

        self.write("time", str(int(time.time())))
        paths = ["time", "password", "backups", "projects", "cluster.json", "overlay.configured", "console/profiles",
                 "console/keys"]
        for node in NODES:
            paths += [f"node-{node}/node.json", f"node-{node}/state"]
        omitted = ("state/images", "state/native", "state/kube/pods", "state/backup", "state/usage-history")
        with tarfile.open(FIXTURE, "x:xz") as archive:
            for path in paths:
                archive.add(self.root / path, path, filter=lambda it: None if it.name.endswith(omitted) else it)


if __name__ == "__main__":
    main()
