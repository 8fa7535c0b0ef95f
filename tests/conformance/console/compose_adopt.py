# SPDX-License-Identifier: GPL-3.0-or-later
"""`qdctl compose adopt` takes projects from the Docker of a local node, also through failures and second runs."""
import re
import subprocess

import sample_images
from compose_sides import DOCKER_COMPOSE, IDLE, BothSidesCase
from kube_case import service
from qdtest import main, program, proves

SERVER = {"image": "busybox", "command": ["sh", "-c", IDLE], "restart": "always"}
SIMPLE = {"services": {"web": {**SERVER, "volumes": ["data:/data"]}}, "volumes": {"data": None}}
# Runs $THEN after call number $AT of `docker $VERB`. $PPID is the qdctl under test.
DOCKER = """#!/bin/sh
/usr/bin/docker "$@" || exit
[ "$1" != "$VERB" ] || { echo >>calls.$PPID; [ $(wc -l <calls.$PPID) != $AT ] || eval "$THEN"; }
"""
# Docker 29 from a snap: it writes no file for its caller, makes up digests, and has lost the image $LOST.
NEW_DOCKER = r"""#!/bin/sh
case "$*" in
save*--output*|save*-o\ *) exit 1 ;;
save*) test -p /dev/stdout && exec /usr/bin/docker "$@" ;;
image\ inspect*${LOST:-none}) echo "Error response from daemon: No such image: $LOST" >&2; exit 1 ;;
image\ inspect*) /usr/bin/docker "$@" | sed -E 's/("Id":"([^"]*)".*"RepoDigests":)\[\]/\1["mine@\2"]/' ;;
*) exec /usr/bin/docker "$@" ;;
esac
"""


class Adopt(BothSidesCase):
    FLAGS = ("--host-ports", "5000")

    def start(self, name: str, project: dict, before: str = "") -> None:
        """Runs the project under Docker, and writes /data/row."""
        self.project = self.side(name, True)
        self.project.write({"compose.yaml": project, "bin/docker": DOCKER,
                            "bin/qdctl": f'#!/bin/sh\nexec {program("qdctl")} --config {self.config_directory()} "$@"'})
        self.web = f"{name}-web-1"
        self.sh(f"chmod +x bin/*; {before} {DOCKER_COMPOSE} up -d; docker exec {self.web} sh -c 'echo old >/data/row'")
        self.addCleanup(self.sh, f"qdctl compose down; {DOCKER_COMPOSE} -p {name} down")

    def sh(self, script: str, status: int = 0) -> str:
        run = subprocess.run([*self.project.command[:-1], "sh", "-ec", f"PATH=$PWD/bin:$PATH; {script}; exit"],
                             stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                             timeout=400, check=False)
        self.assertEqual(run.returncode, status, f"{script}: {run.stdout}")
        return run.stdout.strip()

    def state(self) -> str:
        return self.sh("docker inspect -f '{{.State.Status}} {{.HostConfig.RestartPolicy.Name}}' " + self.web)

    def assert_adopts(self) -> str:
        output = self.sh("qdctl compose adopt")
        self.assertIn(f"docker update --restart=always {self.web}\n    docker start {self.web}", output)
        self.assertEqual(self.state(), "exited no")
        self.assertEqual(self.sh("qdctl compose exec web cat /data/row"), "old")
        return output

    @proves()
    def test_every_kind_of_mount_image_and_variable(self) -> None:
        web = {**SERVER, "image": "local:${TAG}", "environment": ["URL=db://${KEY:?}@db", "PASSED"],
               "volumes": ["data:/data", "/anonymous", "outer:/outer", "./near:/near", "/srv/far:/far", "./empty:/e"]}
        built = {"build": ".", "command": SERVER["command"], "restart": "unless-stopped", "profiles": ["more"]}
        self.start("kinds", {"services": {"web": web, "built": built},
                             "volumes": {"data": None, "outer": {"external": True}}},
                   r"printf 'FROM busybox\nVOLUME /declared/\n' >Dockerfile; docker build -t local:7 .;"
                   "docker volume create outer; TAG=7 KEY='a $b' PASSED=yes COMPOSE_PROFILES=more")
        each = "for d in /data /anonymous /outer /near /far /declared; do cd $d"
        self.sh(f"docker exec {self.web} sh -ec 'touch /stray; chown 5 /e; {each};"
                " echo $d >f; mkdir -m 2750 e; ln -s f l;"
                "chown -h 70:71 . f l; chmod 710 . f; done'; docker exec kinds-built-1 touch /declared/built")
        survey = f"sh -ec 'hostname; echo $URL $PASSED; {each}; cat l; stat -c%n:%u:%g:%a . * /e; stat -c%Y f; done'"
        before = self.sh(f"docker exec {self.web} {survey}")
        self.assertIn("such as /stray.", self.sh("echo broken >Dockerfile; qdctl compose adopt --dry-run"))
        self.assertEqual(self.state(), "running always")
        self.sh("qdctl compose adopt; qdctl compose exec built test -e /declared/built")
        self.assertEqual(self.sh(f"qdctl compose exec web {survey}"), before)
        self.sh("qdctl compose down; qdctl compose up")
        self.assertEqual(self.sh(f"qdctl compose exec web {survey}"), before)

    @proves()
    def test_a_moved_tag_arrives_only_with_a_pull(self) -> None:
        registry = self.enterContext(sample_images.Registry(port=5000))
        self.cluster.in_node(1, "sh", "-c", 'mkdir -p /etc/containers; echo "$0" >/etc/containers/registries.conf',
                             f'[[registry]]\nlocation = "{registry.host}"\ninsecure = true')
        registry.push(sample_images.image("db:latest", {"/version": "1"}))
        web = SIMPLE["services"]["web"] | {"image": f"{registry.host}/db"}
        others = {name: {**SERVER, "image": web["image"]} for name in ("a", "b")}
        self.start("tags", {**SIMPLE, "services": {"web": web, **others}})
        registry.push(sample_images.image("db:latest", {"/version": "2"}))
        requests = registry.log().count("GET /v2/")
        self.sh("qdctl compose adopt")
        self.assertEqual(registry.log().count("GET /v2/"), requests)
        for command, version in (("compose ps", "1"), ("compose restart", "1"), ("app env tags -s web A=b", "1"),
                                 *[("compose down; qdctl compose up", "1")] * 2,
                                 ("compose pull a; qdctl compose pull b; qdctl compose down; qdctl compose up;"
                                  "for s in a b; do qdctl compose exec $s grep 2 /version; done", "1"),
                                 ("compose pull; qdctl compose up", "2")):
            self.sh(f"qdctl {command}")
            self.assertEqual(self.sh("qdctl compose exec web cat /version"), version, command)
        registry.push(sample_images.image("db:latest", {"/version": "3"}))
        self.sh("qdctl compose pull; qdctl compose down; qdctl compose up")
        self.assertEqual(self.sh("qdctl compose exec web cat /version"), "3")

    @proves()
    def test_the_images_of_a_newer_docker(self) -> None:
        build = r"printf 'FROM busybox\nENV V=%s\n' {} | docker build -t mine -;"
        web = SIMPLE["services"]["web"] | {"image": "mine"}
        self.start("newer", {**SIMPLE, "services": {"web": web}}, build.format(1))
        self.project.write({"bin/docker": NEW_DOCKER})
        adopt = build.format(2) + "LOST=$(docker inspect -f {{.Image}} newer-web-1) qdctl compose adopt"
        self.assertIn("no longer has the image that newer-web-1 runs", self.sh(adopt, 1))
        self.assertEqual(self.state(), "running always")
        self.sh(f"{adopt} --force; qdctl compose down; qdctl compose up")
        self.assertEqual(self.sh("qdctl compose exec web sh -c 'echo $V; cat /data/row'"), "2\nold")

    @proves()
    def test_a_refusal_stops_nothing(self) -> None:
        self.start("refused", SIMPLE)
        process = "docker inspect -f {{.State.Pid}} " + self.web
        before = self.sh(process)
        self.assertIn("with -p: refused", self.sh("qdctl compose adopt -p refuesd", 1))
        self.assertIn("refused-web-1:/data is mounted, but not in the files",
                      self.sh("sed s,:/data,:/moved, compose.yaml >new.yaml; qdctl compose adopt -f new.yaml", 1))
        self.sh("docker run -d --name guest --network refused_default -v refused_data:/data busybox sleep 1000")
        self.assertRegex(self.sh("qdctl compose adopt", 1), "guest .* network refused_default; .* refused-web-1:/data")
        self.sh(f"docker rm -f guest; docker exec {self.web} truncate -s 8000G /data/sparse")
        self.assertIn("not enough disk space", self.sh("qdctl compose adopt", 1).lower())
        volume = "$(docker volume inspect -f {{.Mountpoint}} refused_data)"
        self.sh(f"""python3 -c 'import os, sys; os.setxattr(sys.argv[1], "user.id", b"1")' {volume}/sparse""")
        self.assertIn("extended attributes, such as user.id of", self.sh("qdctl compose adopt", 1))
        self.assertEqual((self.sh(process), self.state()), (before, "running always"))
        self.sh(f"docker exec {self.web} rm /data/sparse")
        self.assert_adopts()

    @proves()
    def test_only_an_adoption_gets_the_port_of_a_container(self) -> None:
        web = SIMPLE["services"]["web"] | {"command": ["sh", "-c", f"httpd -h /data; {IDLE}"], "ports": ["8095:80"]}
        self.start("ported", {**SIMPLE, "services": {"web": web}})
        self.assertIn("Port 8095/TCP is already in use", self.sh("qdctl compose -p second up || true"))
        self.assert_adopts()
        fetch = f"curl -s --retry 5 --retry-connrefused --noproxy '*' {self.cluster.node_ips[0]}:8095/row"
        self.assertEqual(self.sh(fetch), "old")

    @proves()
    def test_a_taken_port_stops_nothing(self) -> None:
        self.start("clash", {**SIMPLE, "services": {"web": SIMPLE["services"]["web"] | {"ports": ["8096:80"]}}})
        holder = service("holder", 8096, type="LoadBalancer")
        holder["metadata"]["annotations"] = {"quarterdeck/port-check": "off"}  # Docker has the port on this node
        self.api.create(holder)
        self.addCleanup(self.api.delete, "Service", "holder")
        self.wait_object("Service", "holder", lambda each: each["status"]["conditions"])
        self.assertIn("Port 8096/TCP is in use by Service", self.sh("qdctl compose adopt --dry-run", 1))
        self.assertEqual(self.state(), "running always")

    @proves()
    def test_an_internal_network_stays_internal(self) -> None:
        self.start("inner", {**SIMPLE, "networks": {"default": {"internal": True}}})
        self.assert_adopts()
        self.assertRegex(self.sh("qdctl app show inner"), "web +internal")

    @proves()
    def test_a_failure_restarts_the_original(self) -> None:
        script = f"test -e /.dockerenv -o -e /data/works || {{ echo damaged >/data/row; exit 1; }}; {IDLE}"
        web = SIMPLE["services"]["web"] | {"command": ["sh", "-c", script]}
        self.start("failing", {**SIMPLE, "services": {"web": web}})
        for fault, status in (("", 3), ("VERB=stop AT=1 THEN='kill -INT $PPID'", 130),
                              (f"VERB=ps AT=2 THEN='docker start {self.web} >&2'", 1)):
            self.assertIn("Docker runs the project", self.sh(f"{fault} qdctl compose adopt --wait-timeout 10", status))
            self.assertEqual(self.state(), "running always")
        self.sh(f"docker exec {self.web} touch /data/works")
        self.assert_adopts()

    @proves()
    def test_a_killed_run_can_be_repeated(self) -> None:
        self.start("killed", SIMPLE)
        for step in ("VERB=update AT=1", "VERB=stop AT=1", "VERB=ps AT=2"):
            self.sh(f"{step} THEN='kill -KILL $PPID' qdctl compose adopt", 137)
            self.assertIn("is unfinished", self.sh("qdctl compose up", 1))
        self.sh("mkfifo log; qdctl compose adopt >log 2>&1 & { grep -q Deployment/web; kill -KILL $!; } <log; wait")
        self.assert_adopts()

    @proves()
    def test_a_second_run_never_overwrites_newer_data(self) -> None:
        self.start("twice", SIMPLE)
        way_back = "; ".join(re.findall(r"(?m)^    (.*)", self.assert_adopts()))
        self.sh("qdctl compose exec web sh -c 'echo new >/data/row'")
        self.assertIn("already adopted", self.sh("qdctl compose adopt --force"))
        for before in ("qdctl compose down", way_back):
            self.assertIn("may be newer", self.sh(f"{before}; qdctl compose adopt --force", 1))
        self.assertEqual(self.state(), "running always")
        self.assertIn("already runs twice", self.sh("qdctl compose up; qdctl compose adopt", 1))
        self.assertEqual(self.sh("qdctl compose exec web cat /data/row"), "new")
        self.sh("qdctl compose -p twice down -v --directories")
        self.assert_adopts()


if __name__ == "__main__":
    main()
