# SPDX-License-Identifier: GPL-3.0-or-later
"""Hosts that already run Docker 28 or later, which filters more traffic than Debian 12's Docker."""
import json
import re
import shutil

import debian_root
import packages
import sample_images
from guide import Section
from host_cluster import INSTALL_GUIDE, HostCase, HostCluster, eventually
from qdtest import main
from stock_host import Host, on_each

# These need nothing newer than Debian 12's C library.
DOCKER_PACKAGES = ("containerd", "docker-cli", "docker.io", "tini-static")


class Docker28(HostCase):
    """The second host uses Docker's containerd image store."""

    @classmethod
    def create_cluster(cls) -> HostCluster:
        cls.docker_files = debian_root.download(DOCKER_PACKAGES, "sid")
        return super().create_cluster()

    @classmethod
    def install(cls) -> None:
        def install_docker(host: Host) -> None:
            for file in cls.docker_files:
                shutil.copy(file, host.root / "srv")
            host.install("/srv/*.deb", "ca-certificates", "etcd-client")

        cls.cluster.start(packages.current(), voters=2)
        cls.cluster.voters[1].write("/etc/docker/daemon.json",
                                    json.dumps({"features": {"containerd-snapshotter": True}}))
        on_each(cls.cluster.nodes, install_docker)
        cls.cluster.follow(Section(INSTALL_GUIDE, "Set up a cluster").steps[:-1])

    def test_1_pods_work_beside_docker(self) -> None:
        for host in self.cluster.nodes:
            version = host.run("docker version --format '{{.Server.Version}}'")
            self.assertGreaterEqual(int(version.split(".")[0]), 28)
        self.cluster.await_working()

    def test_2_docker_units_reach_each_other(self) -> None:
        """One host follows the advice of health, and the other the manual."""
        first, second = self.cluster.nodes
        first.run(re.findall(r"To move Docker .*, run: (.*?)\. ", first.run("qdctl cluster health"))[0])
        self.cluster.run_step(second, Section("docs/reference/network.md", "A Docker that is already running").steps[0])
        self.check_docker_units(self.cluster.nodes)

    def test_3_imported_images_reach_both_image_stores(self) -> None:
        first = self.cluster.first
        self.assertIn("containerd.snapshotter", self.cluster.voters[1].run("docker info"))
        sample_images.save(first.root / "root/imported.tar", sample_images.image("imported", {"/marker": "imported"}))
        first.run("qdctl image import imported.tar")
        command = "docker run --rm --pull=never imported cat /marker"
        for host in self.cluster.nodes:
            eventually(lambda host=host: self.assertEqual(host.output(command), "imported"), 30, "Docker has the image")
        self.cluster.await_healthy()


if __name__ == "__main__":
    main()
