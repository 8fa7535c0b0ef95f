# SPDX-License-Identifier: GPL-3.0-or-later
"""WordPress with MariaDB, RabbitMQ and Node-RED are adopted from Docker on one host, and then changed in every way.

Each scenario continues from the previous one. After each change, every setting and every record must still be there."""
import contextlib
import http.client
import json
import re
import shlex
import shutil
from collections.abc import Iterator
from pathlib import Path

import application_images
import debian_root
import docker28
import packages
from host_cluster import HostCase, HostCluster, eventually
from qdtest import main
from steady_load import no_failed_request

ADDRESS = "10.0.0.11"
PASSWORD = "only in $the shell"
PORTS = {"wordpress": 8080, "node-red": 1881, "rabbitmq": 15672}
UPLOADS = "/var/lib/wordpress/wp-content/uploads"
POSTS = "/?rest_route=/wp/v2/posts&per_page=100&_fields=title"
QUEUE = "/api/queues/%2F/orders"
# Like WordPress's variable.php.
FLOW = [{"id": "tab", "type": "tab", "label": "variable"},
        {"id": "in", "z": "tab", "type": "http in", "url": "/variable.php", "method": "get", "wires": [["read"]]},
        {"id": "read", "z": "tab", "type": "function", "outputs": 1, "wires": [["out"]],
         "func": "msg.payload = env.get(msg.payload.name); return msg;"},
        {"id": "out", "z": "tab", "type": "http response"}]


def call(target: str, path: str, body: object = None, method: str = "POST") -> str:
    """The response of a service's published port, or of a domain at the ingress. For a redirect, its target."""
    headers = {"Host": target, "Content-Type": "application/json"}
    if target == "rabbitmq":
        headers["Authorization"] = "Basic Z3Vlc3Q6Z3Vlc3Q="  # guest:guest
    try:
        with contextlib.closing(http.client.HTTPConnection(ADDRESS, PORTS.get(target, 80), timeout=60)) as connection:
            connection.request(method if body else "GET", path, body and json.dumps(body), headers)
            response = connection.getresponse()
            text = response.read().decode()
    except (OSError, http.client.HTTPException) as error:
        raise AssertionError(f"{target}{path}: {error!r}") from None
    assert response.status < 300 or response.status == 302, f"{target}{path}: {response.status} {text[:200]}"
    return response.getheader("Location", text)


class Adoption(HostCase):
    is_adopted = False
    # What must be kept:
    records: list[str] = []
    variables = {("wordpress", "DB_PASSWORD"): PASSWORD, ("wordpress", "MOTTO"): "old", ("node-red", "STAGE"): "first"}
    domains: dict[str, str] = {}
    edition = "first"
    readers = 1

    @classmethod
    def create_cluster(cls) -> HostCluster:
        files = [*debian_root.download(docker28.DOCKER_PACKAGES, "sid"),
                 *debian_root.download(["docker-compose"], "sid"),
                 *map(application_images.root_archive, application_images.PACKAGES)]
        cluster = HostCluster([*packages.dependencies(packages.current()), "haproxy"])
        cluster.site.shares.update({f"/srv/{file.name}": file for file in files})
        return cluster

    @classmethod
    def install(cls) -> None:
        cls.cluster.start(packages.current(), voters=1)
        host = cls.cluster.first
        host.install("/srv/*.deb", "haproxy")
        shutil.copytree(Path(__file__).with_name("adopted"), host.root / "root/site")
        for name in application_images.PACKAGES:
            cls.sh(f"docker import /srv/image-{name}.tar {name}-root")
        cls.sh("for name in mariadb rabbitmq wordpress; do docker build -t $name:1 -f images/$name images; done")
        cls.sh("echo MOTTO=old >.env; install -d -o 1000 -g 1000 -m 700 flows")
        cls.sh(f"DB_PASSWORD='{PASSWORD}' FLOWS_PORT=1881 docker compose up -d")

    @classmethod
    def sh(cls, script: str) -> str:
        return cls.cluster.first.run(f"cd site; export DOCKER_BUILDKIT=0; {script}")

    def run_in(self, service: str, *command: str) -> str:
        tool = f"qdctl compose exec {service}" if self.is_adopted else f"docker exec site-{service}-1"
        return self.cluster.first.output(f"cd site; {tool} {shlex.join(command)}")

    def php(self, code: str, before: str = "") -> None:
        self.run_in("wordpress", "runuser", "-u", "www-data", "--", "php", "-r",
                    f"{before} require '/usr/share/wordpress/wp-load.php'; {code}")

    def add_record(self) -> None:
        name = f"record-{len(self.records):02}"
        self.php(f"wp_insert_post(['post_title' => '{name}', 'post_status' => 'publish']);"
                 f"wp_upload_bits('{name}.txt', null, '{name}');")
        call("rabbitmq", "/api/exchanges/%2F/amq.default/publish",
             {"routing_key": "orders", "payload": name, "payload_encoding": "string",
              "properties": {"delivery_mode": 2}})
        call("node-red", "/flow", {"label": name, "nodes": []})
        self.records.append(name)

    def check_records(self, expected: list[str]) -> None:
        peek = {"count": 100, "ackmode": "ack_requeue_true", "encoding": "auto"}
        texts = {"messages": call("rabbitmq", f"{QUEUE}/get", peek), "flows": call("node-red", "/flows"),
                 "posts": call("wordpress", POSTS), "uploads": self.run_in("wordpress", "grep", "-rh", ".", UPLOADS)}
        for kind, text in texts.items():
            self.assertEqual(sorted(re.findall(r"record-\d+", text)), expected, kind)

    def check_settings(self) -> None:
        for (service, name), value in self.variables.items():
            self.assertEqual(call(self.domains.get(service, service), f"/variable.php?name={name}"), value, name)
        self.assertEqual(call("wordpress", "/edition"), f"http://{self.edition}.example.org/")
        self.assertEqual(self.run_in("wordpress", "stat", "-c%U:%a", UPLOADS), "www-data:750")
        self.assertEqual(self.run_in("node-red", "stat", "-c%u:%a", "/data"), "1000:700")
        pods = self.cluster.qdctl_items("pod list -n site -l app.kubernetes.io/component=reader")
        self.assertEqual(len(pods), self.readers)

    def assert_all_is_kept(self) -> None:
        eventually(lambda: self.check_records(self.records), 60, "every record is kept")
        eventually(self.check_settings, 15, "every setting is kept")
        self.add_record()

    @contextlib.contextmanager
    def updating(self, *services: str) -> Iterator[None]:
        """Under load at their domains. One in 25 requests to WordPress reads the database."""
        def request(number: int) -> None:
            service = services[number % len(services)]
            path = POSTS if number % 25 == 0 and service != "node-red" else "/variable.php?name=PATH"
            self.assertRegex(call(self.domains[service], path), "record-00|/usr/bin")
        with no_failed_request(request):
            yield
        self.assert_all_is_kept()

    def test_01_the_applications_run_under_docker(self) -> None:
        self.run_in("db", "mariadb", "-e", "create database wordpress;"
                    f"grant all on wordpress.* to wordpress identified by '{PASSWORD}'")
        self.php("require ABSPATH . 'wp-admin/includes/upgrade.php'; wp_install('Site', 'ann', 'a@example.org', 0);",
                 "define('WP_INSTALLING', true); define('WP_SITEURL', 'http://localhost'); function wp_mail() {}")
        eventually(lambda: call("rabbitmq", QUEUE, {"durable": True}, "PUT"), 90, "RabbitMQ answers")
        eventually(lambda: call("node-red", "/flows", FLOW), 60, "Node-RED answers")
        self.add_record()
        self.check_records(self.records)

    def test_02_one_command_adopts_them(self) -> None:
        self.cluster.first.install("./quarterdeck-agent_*.deb", "./quarterdeck-cli_*.deb")
        self.sh("quarterdeckd init --start")
        Adoption.way_back = re.findall(r"(?m)^    ((?:qdctl|docker) .*)", self.sh("qdctl compose adopt"))
        Adoption.is_adopted = True
        self.assertEqual(self.sh("docker ps --quiet"), "")
        self.assert_all_is_kept()

    def test_03_domains_are_added(self) -> None:
        self.sh("qdctl ingress enable")
        for service, port in (("wordpress", 80), ("reader", 80), ("node-red", 1880)):
            self.sh(f"qdctl app domain add site {service}.example.org --service {service}:{port} "
                    "--option ssl-redirect=false")
            self.domains[service] = f"{service}.example.org"
        self.variables["reader", "DB_PASSWORD"] = PASSWORD
        self.assert_all_is_kept()

    def test_04_a_variable_of_a_service_with_a_volume(self) -> None:
        with self.updating("wordpress"):
            self.sh("qdctl app env site -s wordpress COLOUR=blue")
            self.variables["wordpress", "COLOUR"] = "blue"

    def test_05_a_variable_of_a_service_without_one(self) -> None:
        with self.updating("reader"):
            self.sh("qdctl app env site -s reader COLOUR=green")
            self.variables["reader", "COLOUR"] = "green"

    def test_06_more_replicas(self) -> None:
        with self.updating("reader"):
            self.sh("qdctl app scale site 3 -s reader")
            Adoption.readers = 3

    def test_07_an_edited_compose_file(self) -> None:
        with self.updating("node-red"):
            self.sh("sed -i 's/STAGE: first/STAGE: second/' compose.yaml; qdctl compose up")
            self.variables["node-red", "STAGE"] = "second"

    def test_08_fewer_replicas_by_a_script(self) -> None:
        self.cluster.first.write("/root/scale.js", 'cluster.apps.scale({name: "site", service: "reader", replicas: 2})')
        with self.updating("reader"):
            self.sh("qdctl run ../scale.js")
            Adoption.readers = 2

    def test_09_a_new_image(self) -> None:
        self.sh("docker build -t wordpress:2 --build-arg RELEASE=2 -f images/wordpress images;"
                "docker save -o ../new.tar wordpress:2; qdctl image import ../new.tar; rm ../new.tar")
        for service in ("wordpress", "reader"):
            with self.updating(service):
                self.sh(f"qdctl app update site {service} --image wordpress:2")
                self.variables[service, "RELEASE"] = "2"

    def test_10_an_edited_env_file(self) -> None:
        with self.updating("wordpress", "reader"):
            self.sh("echo MOTTO=new >.env; qdctl compose up")
            self.variables["wordpress", "MOTTO"] = self.variables["reader", "MOTTO"] = "new"

    def test_11_an_edited_configuration_file(self) -> None:
        with self.updating("wordpress"):
            self.sh("sed -i s/first/second/ site.conf; qdctl compose up")
            Adoption.edition = "second"

    def test_12_new_pods_for_the_broker_and_the_database(self) -> None:
        self.sh("qdctl app env site -s rabbitmq TZ=UTC; qdctl app env site -s db TZ=UTC")
        self.assert_all_is_kept()

    def test_13_a_restart(self) -> None:
        self.sh("qdctl compose restart")
        self.assert_all_is_kept()

    def test_14_a_mistyped_configuration_file_is_rolled_back(self) -> None:
        self.sh("echo 'Redirekt /edition http://third.example.org/' >site.conf")
        self.addCleanup(self.sh, "echo 'Redirect /edition http://second.example.org/' >site.conf")
        self.assertIn("Invalid command 'Redirekt'", self.sh("! qdctl compose up --rollback"))
        self.assert_all_is_kept()

    def test_15_a_reboot_starts_only_the_adopted_project(self) -> None:
        self.cluster.reboot(self.cluster.first)
        self.assertEqual(self.sh("docker ps --quiet"), "")
        self.assert_all_is_kept()

    def test_16_a_second_adoption_changes_nothing(self) -> None:
        self.assertIn("already adopted", self.sh("qdctl compose adopt"))
        self.assert_all_is_kept()

    def test_17_the_printed_way_back_works(self) -> None:
        self.sh("\n".join(self.way_back))
        Adoption.is_adopted = False
        eventually(lambda: self.check_records(self.records[:1]), 90, "Docker serves the data of before")


if __name__ == "__main__":
    main()
