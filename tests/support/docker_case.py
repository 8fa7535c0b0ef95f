# SPDX-License-Identifier: GPL-3.0-or-later
"""A local cluster whose nodes have their own network and run the real Docker engine."""
import os

import sample_images
from fleet_case import FleetCase
from local_cluster import LocalCluster
from qdtest import program, wait_for

# A server for `sh -c` that ends at once on SIGTERM, although it is PID 1.
HTTPD = "mkdir -p /www; echo It works! >/www/index.html; trap 'exit 0' TERM; httpd -f -h /www & wait"
IDLE = "trap 'exit 0' TERM; sleep 1000 & wait"


class DockerCase(FleetCase):
    """Its tests share one cluster and run in name order."""

    BASE = "127.0.0.31"
    NODES = 3

    @classmethod
    def setUpClass(cls):
        # With the default of 5 s, a short stall makes a node lose its units.
        cls.cluster = LocalCluster(cls.NODES, cls.BASE, network="own").start("--presence-ttl", "10")
        cls.fleetctl = os.path.join(cls.cluster.dir, "fleetctl")
        os.symlink(program("qdctl"), cls.fleetctl)
        cls.ids = {int(name.rsplit("-", 1)[1]): node["id"] for name, node in cls.cluster.nodes().items()}
        for node in cls.ids:  # dockerd resolves Docker Hub before it asks its mirror; make that fail at once
            cls.cluster.in_node(node, "sh", "-c", "echo nameserver 127.0.0.1 >/etc/resolv.conf")

    @classmethod
    def import_images(cls, *images):
        cls.cluster.ctl("image", "import", sample_images.save(os.path.join(cls.cluster.dir, "import.tar"), *images),
                        timeout=240)

    def sh(self, script, node=1):
        """The output of a script that must succeed in the node."""
        return self.cluster.in_node(node, "sh", "-ec", script).stdout.strip()

    def docker(self, *words, node=1):
        return self.cluster.in_node(node, "/usr/bin/docker", *words).stdout.strip()

    def docker_error(self, *words, node=1):
        """The output of a command that must fail."""
        run = self.cluster.in_node(node, "/usr/bin/docker", *words, check=False)
        self.assertNotEqual(run.returncode, 0, run.stdout)
        return run.stdout + run.stderr

    def inspect(self, name, field, node=1):
        return self.docker("inspect", "--format", "{{" + field + "}}", name, node=node)

    def fetch(self, address, node=1, seconds=10):
        """The page at HOST[:PORT] as the node sees it; empty if there is no response."""
        return self.cluster.in_node(node, "curl", "--silent", "--fail", "--noproxy", "*", "--max-time", str(seconds),
                                    f"http://{address}/", check=False).stdout.strip()

    def await_page(self, address, node=1):
        return wait_for(lambda: self.fetch(address, node), 30, f"a page at {address}")

    def containers(self):
        return {row["name"]: row for row in self.cluster.items("container", "list")}

    def await_container(self, name, **fields):
        """The container's row, once it has these values."""
        def matching():
            row = self.containers().get(name)
            return row if row and all(row.get(key) == value for key, value in fields.items()) else None
        return wait_for(matching, 60, f"the container {name} with {fields}")

    def restart_agent(self, node):
        def lists_every_node():
            run = self.cluster.ctl("container", "list", check=False)
            return run.returncode == 0 and not run.stderr
        before = self.cluster.agent_pid(node)
        self.cluster.restart_agent(node)
        wait_for(lambda: self.cluster.agent_pid(node) not in (0, before) and lists_every_node(), 60, "the next agent")

    def unit_property(self, unit, name, node=1):
        return self.sh(f"systemctl show --value --property {name} {unit}", node)
