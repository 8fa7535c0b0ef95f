# SPDX-License-Identifier: GPL-3.0-or-later
"""Imported images on several nodes, and in both runtimes."""
import json
import random
import tempfile
from pathlib import Path

import sample_images
from bare_agents import await_votes
from image_nodes import ImageNode, Refused, small_image
from local_cluster import LocalCluster
from qdtest import Case, main, proves, wait_for
from sample_images import Entry, from_layers, tar


class ImageDistribution(Case):
    def add_node(self, number, by=None, *flags):
        node = ImageNode(f"n{number}", f"127.0.0.{40 + number}")
        self.addCleanup(node.stop)
        if not by:
            return node.found()
        node.credentials = by.credentials
        node.join(by).start(*flags).await_health()
        await_votes([node])
        return node

    def await_images(self, node, expected):
        wait_for(lambda: node.ready() == expected, 40, f"{node.name} has {expected}")

    @proves()
    def test_imports_reach_later_nodes_and_nodes_that_were_down(self):
        first = self.add_node(1)
        second = self.add_node(2, first)
        old = from_layers("web", [tar([Entry("noise", random.Random(1).randbytes(1_500_000))])])
        self.assertEqual(first.import_images(old)["warnings"], [])
        self.assertEqual(second.ready(), {"web:latest": old.digest})
        third = self.add_node(3, first)
        self.await_images(third, {"web:latest": old.digest})
        self.assertIn("is imported", first.pull("web", node="n3")[-1]["message"])
        self.assertEqual((third.root(old) / "noise").stat().st_size, 1_500_000)

        # The third node misses a replacement, and returns when only a damaged copy is left.
        third.stop(keep=True)
        new = small_image("web", "new")
        await_votes([first, second])
        [warning] = first.import_images(new)["warnings"]
        self.assertIn("n3 has no copy yet", warning)
        first.kill()
        [layer] = second.store.glob(f"content/*/blobs/sha256/{sample_images.sha256(new.layers[0])}")
        layer.write_bytes(new.layers[0].replace(b"new", b"bad"))
        third.start().await_health()
        wait_for(lambda: "does not match its digest" in third.rows().get("web:latest", {}).get("message", ""), 40,
                 "the damaged copy is refused")
        self.assertEqual(third.ready(), {})
        layer.write_bytes(new.layers[0])
        self.await_images(third, {"web:latest": new.digest})
        wait_for(lambda: [path.split("/")[0] for path in third.files()] == ["content"], 20,
                 "the old image is deleted")

        await_votes([second, third])
        wait_for(lambda: len(second.call("image.list")["items"]) == 2, 20, "both nodes are listed")
        with self.assertRaisesRegex(Refused, "only be removed from all nodes"):
            second.call("image.remove", name="web", node="n2")
        removed = second.call("image.remove", name="web")
        self.assertEqual([row["nodeName"] for row in removed["items"]], ["n2", "n3"])
        self.assertRegex("".join(removed["warnings"]), "^n1: it will remove its copy later")
        first.start()
        for node in (first, second, third):
            node.await_empty_store()

    @proves()
    def test_imports_share_their_blobs_and_a_node_copies_each_once(self):
        first = self.add_node(6)
        second = self.add_node(7, first)
        base = tar([Entry("base", b"shared")])
        for name in ("a", "b"):
            first.import_images(from_layers(name, [base, tar([Entry(name)])]))
        for node in (first, second):
            copies = list(node.store.glob(f"content/*/blobs/sha256/{sample_images.sha256(base)}"))
            self.assertEqual([path.stat().st_nlink for path in copies], [2, 2])
        self.assertEqual(len(first.files("layers")), 3)

    @proves()
    def test_an_import_needs_a_second_copy_unless_no_other_node_runs_containers(self):
        first = self.add_node(4)
        second = self.add_node(5, first)
        second.store.write_text("not a directory")
        with self.assertRaisesRegex(Refused, "no other node could store a copy: n5: .*Not a directory"):
            first.import_images(small_image("web"))
        self.assertEqual(first.ready(), {})
        first.await_empty_store()

        second.stop(keep=True)
        second.store.unlink()
        second.start("--containers", "off").await_health()
        await_votes([first, second])
        self.assertRegex(first.import_images(small_image("web"))["warnings"][0], "n5 gets no copy: Containers are off")
        with self.assertRaisesRegex(Refused, "Containers are off"):
            second.pull("web")
        self.assertFalse(second.store.exists())


class ImagesInRuntimes(Case):
    @classmethod
    def setUpClass(cls):
        cls.directory = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.cluster = LocalCluster(1, network="own")
        cls.addClassCleanup(cls.cluster.stop)
        cls.registry = cls.enterClassContext(sample_images.Registry(port=5000))
        cls.cluster.start("--host-ports", "5000")
        # Docker resolves Docker Hub's name before it asks a mirror. Let that fail at once.
        cls.cluster.in_node(1, "sh", "-c", "echo nameserver 127.0.0.1 >/etc/resolv.conf")

    def import_image(self, name, text):
        image = sample_images.image(name, {"/text": text}, {"Cmd": ["cat", "/text"]})
        self.cluster.ctl("image", "import", sample_images.save(self.directory / "image.tar", image), timeout=240)
        return image

    def docker(self, *words, check=True):
        return self.cluster.in_node(1, "docker", *words, check=check).stdout.strip()

    def start_container(self, name, image):
        self.cluster.ctl("container", "run", "--detach", "--name", name, "--network", "none", image, "sleep", "600",
                         timeout=240)

    def rows(self, runtime):
        return {row["name"]: row for row in self.cluster.items("image", "list") if row["runtime"] == runtime}

    @proves("C27", "C96")
    def test_docker_pulls_and_runs_imported_names_without_a_registry(self):
        web = self.import_image("web", "one")
        other = sample_images.image("registry.invalid/shop/other:1", {"/text": "other"}, {"Cmd": ["cat", "/text"]})
        archive = self.directory / "oci.tar"
        archive.write_bytes(sample_images.oci_archive(other))
        self.cluster.ctl("image", "import", str(archive), timeout=240)
        self.assertNotEqual(self.cluster.in_node(1, "pgrep", "-x", "dockerd", check=False).returncode, 0)

        self.assertIn("docker.io/library/web:latest", self.docker("pull", "web"))
        self.assertEqual(self.docker("run", "--rm", "--network=none", "web"), "one")
        self.cluster.in_node(1, "systemctl", "start", "docker.service")
        self.assertEqual(self.docker("inspect", "-f", "{{.Id}}", other.names[0]), other.digest)
        wait_for(lambda: self.rows("docker").get("web:latest", {}).get("imported"), 20, "Docker's row")

        self.assertIn(f"Deleted: {web.digest}", self.docker("rmi", "web"))
        self.assertIn("Downloaded newer image", self.docker("pull", "web"))
        as_nobody = ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"]
        fetch = "import urllib.request; urllib.request.urlopen('http://127.0.0.1:880/v2/library/web/manifests/latest')"
        self.assertIn("403", self.cluster.in_node(1, *as_nobody, "/usr/bin/python3", "-c", fetch, check=False).stderr)

        self.cluster.restart_agent(1)
        wait_for(lambda: "docker" in self.cluster.ctl("image", "list", check=False).stdout, 30, "the restarted agent")
        self.import_image("web", "two")
        self.assertEqual(self.docker("run", "--name=user", "--network=none", "web"), "two")
        self.docker("pull", "web")

        removal = self.cluster.ctl("image", "rm", "web", check=False)
        self.assertRegex(removal.stderr, "the docker image stays: .*container")
        self.assertNotIn("web:latest", self.rows("native"))
        self.docker("rm", "user")
        self.cluster.ctl("image", "rm", other.names[0])
        self.assertEqual(self.docker("images", "-q", other.names[0]), "")
        wait_for(lambda: not self.docker("images", "-q", "web:latest"), 40, "the removal from Docker")

    @proves()
    def test_an_image_stays_while_a_native_container_uses_it(self):
        image = self.import_image("held", "held")
        self.start_container("holder", "held")
        self.assertEqual(self.rows("native")["held:latest"]["containers"], 1)
        removal = self.cluster.ctl("image", "rm", "held", "--json", check=False)
        self.assertRegex("".join(json.loads(removal.stdout)["warnings"]), "stay while a native container uses it")
        self.cluster.restart_agent(1)
        wait_for(lambda: self.cluster.ctl("image", "prune", check=False).returncode == 0, 30, "the restarted agent")
        self.assertEqual(self.rows("native")[image.digest]["containers"], 1)
        self.assertEqual(self.cluster.ctl("container", "exec", "holder", "cat", "/text").stdout, "held")
        [root] = Path(self.cluster.dir).glob(f"node-1/state/images/stacks/{image.digest.split(':')[1]}")
        self.cluster.ctl("container", "rm", "--force", "holder")
        wait_for(lambda: not root.exists(), 30, "the deletion of the image")

    @proves()
    def test_pulled_images_are_removed_per_runtime_unless_they_are_in_use(self):
        image = sample_images.image("pulled", {"/text": "pulled"})
        name = self.registry.push(image)
        self.cluster.in_node(1, "sh", "-c", 'printf "$0" >/etc/containers/registries.conf.d/local.conf',
                             f'[[registry]]\nlocation = "{self.registry.host}"\ninsecure = true\n')
        self.start_container("puller", name)
        self.cluster.ctl("image", "pull", "--runtime", "docker", name, timeout=240)
        self.assertEqual([self.rows(runtime)[name]["digest"] for runtime in ("native", "docker")], [image.digest] * 2)
        self.assertEqual(self.cluster.items("image", "prune"), [])
        refusal = self.cluster.ctl("image", "rm", "--runtime", "native", name, check=False)
        self.assertIn("a native container uses it", refusal.stderr)
        self.cluster.ctl("container", "rm", "--force", "puller")
        self.assertEqual([row["runtime"] for row in self.cluster.items("image", "prune")], ["native"])
        self.assertEqual([row["runtime"] for row in self.cluster.items("image", "rm", name)], ["docker"])
        self.assertEqual(self.docker("images", "-q", name), "")


if __name__ == "__main__":
    main()
