# SPDX-License-Identifier: GPL-3.0-or-later
"""Case one (AK-1 to AK-5) with real containers: Apache units with sidekicks that keep their records in etcd.

The image `httpd` is built from busybox. The sidekick is that of resources/units/sidekick, with a shorter period.
"""
import json
import os
from pathlib import Path

import sample_images
from docker_case import HTTPD, DockerCase
from local_cluster import etcdctl
from qdtest import SOURCE, main, proves, wait_for

APACHE = """[Unit]
Description=Apache HTTP web service on port %i
Requires=etcd.service
Requires=docker.service
Requires=apache-secretary@%i.service
After=etcd.service
After=docker.service
Before=apache-secretary@%i.service

[Service]
TimeoutStartSec=0
KillMode=none
EnvironmentFile=/etc/environment
ExecStartPre=-/usr/bin/docker kill apache.%i
ExecStartPre=-/usr/bin/docker rm apache.%i
ExecStartPre=/usr/bin/docker pull httpd
ExecStart=/usr/bin/docker run --name apache.%i -p ${COREOS_PUBLIC_IPV4}:%i:80 httpd
ExecStop=/usr/bin/docker stop apache.%i

[X-Fleet]
Conflicts=apache@*.service
"""
RECORDS = "/services/apache"


def apache_pair(port):
    return [f"apache@{port}.service", f"apache-secretary@{port}.service"]


class CaseOneWithContainers(DockerCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.import_images(sample_images.image("httpd", config={"Cmd": ["sh", "-c", HTTPD]}))
        cls.templates = Path(cls.cluster.dir, "templates")
        cls.templates.mkdir()
        (cls.templates / "apache@.service").write_text(APACHE)
        sidekick = Path(SOURCE, "resources/units/sidekick/apache-secretary@.service").read_text()
        (cls.templates / "apache-secretary@.service").write_text(
            sidekick.replace("--ttl 30", "--ttl 12").replace("sleep 20", "sleep 2"))

    def key(self, node):
        return f"{RECORDS}/{self.cluster.node_ips[node - 1]}"

    def await_records(self, *nodes, at=1):
        wait_for(lambda: set(etcdctl(self.cluster.endpoint(at), "ls", RECORDS).stdout.split()) == set(map(self.key,
                                                                                                          nodes)),
                 60, f"the records of the nodes {nodes}")

    def await_state(self, unit, *state):
        wait_for(lambda: self.states(1).get(unit) == state, 60, f"{unit} to be {state}")

    @proves("K4", "K23", "K25", "K26", "K27", "A29")
    def test_1_two_pairs_run_and_register(self):
        self.run_at(1, "submit", "apache@.service", "apache-secretary@.service", cwd=self.templates)
        for port in (8080, 8081):
            self.run_at(1, "load", *apache_pair(port))
            self.run_at(1, "start", apache_pair(port)[0])
        self.await_running(1, *apache_pair(8080), *apache_pair(8081), seconds=90)
        ports = {self.place(apache_pair(port)[0]): port for port in (8080, 8081)}
        self.assertEqual(len(ports), 2)
        for at in self.ids:
            self.await_records(*ports, at=at)
        for node, port in ports.items():
            address = self.cluster.node_ips[node - 1]
            self.assertEqual(self.place(apache_pair(port)[1]), node)
            self.assertEqual(self.docker("ps", "--format", "{{.Names}} {{.Ports}}", node=node),
                             f"apache.{port} {address}:{port}->80/tcp")
            self.assertEqual(json.loads(etcdctl(self.cluster.endpoint(1), "get", self.key(node)).stdout),
                             {"host": f"node-{node}", "ipv4_addr": address, "port": str(port)})
            self.assertEqual(self.fetch(f"{address}:{port}", node=self.others(node)[0]), "It works!")
            self.await_container(f"apache.{port}", unit=apache_pair(port)[0])

    @proves("K3", "A36")
    def test_2_the_pair_of_a_lost_node_moves(self):
        lost, kept = (self.place(apache_pair(port)[0]) for port in (8081, 8080))
        free = self.others(lost, kept)[0]
        self.cluster.crash(lost)
        try:
            self.await_records(kept, free, at=kept)
            self.assertEqual([self.place(name, kept) for name in apache_pair(8081)], [free, free])
            self.assertEqual(self.fetch(f"{self.cluster.node_ips[free - 1]}:8081", node=kept), "It works!")
        finally:
            self.start_node(lost)
        self.assertEqual(self.docker("ps", "--quiet", node=lost), "")

    @proves("K28")
    def test_3_a_stopped_pair_stays_listed_without_a_record(self):
        node, other = (self.place(apache_pair(port)[0]) for port in (8080, 8081))
        self.run_at(1, "stop", apache_pair(8080)[0])
        for unit in apache_pair(8080):
            self.await_state(unit, "inactive", "dead")
            self.assertEqual(self.place(unit), node)
        self.await_records(other)
        self.assertEqual(self.inspect("apache.8080", ".State.Status", node), "exited")
        self.await_running(1, *apache_pair(8081))

    @proves("K30")
    def test_4_a_killed_container_fails_its_unit_in_place(self):
        server, sidekick = apache_pair(8081)
        node = self.place(server)
        self.sh(f"kill -KILL {self.inspect('apache.8081', '.State.Pid', node)}", node)
        self.await_state(server, "failed", "failed")
        self.await_state(sidekick, "inactive", "dead")
        self.await_records()
        self.assertEqual([self.place(server), self.place(sidekick)], [node, node])

    @proves("K31")
    def test_5_links_are_instances(self):
        self.run_at(1, "destroy", *[unit["name"] for unit in self.listed(1, "units")])
        instances = Path(self.cluster.dir, "instances")
        instances.mkdir()
        ports = (8082, 8083, 8084)
        for name in (name for port in ports for name in apache_pair(port)):
            (instances / name).symlink_to(f"../templates/{name.split('@')[0]}@.service")
        output = self.run_at(1, "start", *sorted(os.listdir(instances)), cwd=instances).stdout
        self.assertEqual(output.count(" launched on "), 6)
        self.assertEqual(sorted([self.place(name) for name in apache_pair(port)] for port in ports),
                         [[1, 1], [2, 2], [3, 3]])
        self.await_records(1, 2, 3)


if __name__ == "__main__":
    main()
