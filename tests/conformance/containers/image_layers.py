# SPDX-License-Identifier: GPL-3.0-or-later
"""What a pull costs: shared layers, the number of requests, retries, and the layer formats of real registries."""
import base64
import gzip
import http.client
import json
import random
import subprocess
import tarfile
from pathlib import Path

from image_nodes import ImageNode, Refused
from qdtest import SOURCE, Case, main, proves, wait_for
from registry_proxy import RegistryProxy
from sample_images import MANIFEST_TYPE, Entry, Image, Registry, descriptor, from_layers, oci_blobs, sha256, tar

LAYER_TYPE = "application/vnd.oci.image.layer.v1.tar"
INDEX_TYPE = "application/vnd.oci.image.index.v1+json"
FIXTURE = Path(SOURCE, "tests/compatibility/images-3c7ed355.tar.xz")


def noise(name: str) -> bytes:
    return tar([Entry(name, random.Random(name).randbytes(50_000))])


def digest_of(layer: bytes) -> str:
    return sha256(gzip.compress(layer, 1, mtime=0))


BASE, OTHER = noise("base"), noise("other")


class ImageLayers(Case):
    @classmethod
    def setUpClass(cls) -> None:
        cls.node = ImageNode("one", "127.0.0.31")
        cls.addClassCleanup(cls.node.stop)
        cls.node.found()
        cls.registry = cls.enterClassContext(Registry())

    def setUp(self) -> None:
        super().setUp()
        self.proxy = RegistryProxy(self.registry.host)
        self.addCleanup(self.proxy.close)
        self.node.configure(insecure=[self.proxy.host])

    def tearDown(self) -> None:
        self.node.remove_all()

    def upload(self, method: str, path: str, body: bytes = b"", media_type: str = "application/octet-stream") -> str:
        connection = http.client.HTTPConnection(self.registry.host, timeout=60)
        self.addCleanup(connection.close)
        connection.request(method, path, body, {"Content-Type": media_type})
        response = connection.getresponse()
        self.assertIn(response.status, (201, 202), response.read())
        return response.getheader("Location", "")

    def push(self, tag: str, image: Image, blobs: list[bytes] | None = None, suffix: str = "+gzip") -> str:
        """Stores exactly these blobs, behind a manifest list. Returns the name at the proxy."""
        manifest, [config, *layers] = oci_blobs(image)
        manifest["layers"] = [descriptor(LAYER_TYPE + suffix, blob) for blob in blobs or layers]
        for blob in [config, *(blobs or layers)]:
            self.upload("PUT", f"{self.upload('POST', '/v2/web/blobs/uploads/')}&digest=sha256:{sha256(blob)}", blob)
        raw = json.dumps(manifest).encode()
        self.upload("PUT", f"/v2/web/manifests/sha256:{sha256(raw)}", raw, MANIFEST_TYPE)
        platform = {"os": "linux", "architecture": json.loads(config)["architecture"]}
        index = {"schemaVersion": 2, "mediaType": INDEX_TYPE,
                 "manifests": [{**descriptor(MANIFEST_TYPE, raw), "platform": platform}]}
        self.upload("PUT", f"/v2/web/manifests/{tag}", json.dumps(index).encode(), INDEX_TYPE)
        return f"{self.proxy.host}/web:{tag}"

    def names_in(self, image: Image) -> list[str]:
        with self.node.mounted(image) as root:
            return sorted(path.name for path in root.iterdir())

    @proves("APP18")
    def test_a_shared_layer_is_fetched_and_stored_once_and_goes_with_its_last_image(self) -> None:
        first, second = (from_layers(None, [BASE, tar([Entry(name)])]) for name in ("a", "b"))
        self.node.pull(self.push("a", first))
        self.node.stop(keep=True)
        self.node.start().await_health()
        self.node.pull(self.push("b", second))
        self.assertEqual(self.proxy.count("GET", digest_of(BASE)), 1)
        self.assertEqual([row["sizeBytes"] for row in self.node.rows().values()], [50_000, 50_000])
        self.node.import_images(from_layers("imported", [BASE, OTHER]))
        self.assertEqual(len(list(self.node.store.glob("layers/*/fs/base"))), 1)
        self.node.call("image.remove", name="imported")
        self.node.call("image.remove", name=f"{self.proxy.host}/web:a")
        wait_for(lambda: len(self.node.files()) == 3, 20, "only one image and its two layers")
        self.assertEqual(self.names_in(second), ["b", "base"])

    @proves()
    def test_a_layer_on_top_of_other_layers_is_unpacked_again(self) -> None:
        self.node.pull(self.push("a", from_layers(None, [BASE, OTHER])))
        swapped = from_layers(None, [OTHER, BASE, tar([Entry(".wh.other")]), BASE])
        self.node.pull(self.push("b", swapped))
        self.assertEqual(self.names_in(swapped), ["base"])

    @proves()
    def test_a_later_layer_does_not_change_the_files_of_a_shared_one(self) -> None:
        base = tar([Entry("usr/lib/a", b"old"), Entry("lib", kind=tarfile.SYMTYPE, target="usr/lib"), Entry("b")])
        plain = from_layers(None, [base])
        changed = from_layers(None, [base, tar([Entry("lib/a", b"new"), Entry("c", kind=tarfile.LNKTYPE, target="b")])])
        self.node.pull(self.push("plain", plain))
        self.node.pull(self.push("changed", changed))
        with self.node.mounted(changed) as root:
            self.assertEqual(((root / "usr/lib/a").read_text(), (root / "c").stat().st_nlink), ("new", 2))
        root = self.node.root(plain)
        self.assertEqual(((root / "usr/lib/a").read_text(), (root / "b").stat().st_nlink), ("old", 1))

    @proves()
    def test_each_manifest_is_read_once_and_an_unchanged_name_needs_only_a_head_request(self) -> None:
        self.proxy.login = "deploy:secret"
        name = self.push("moving", from_layers(None, [BASE]))
        settings = Path(self.node.environment["HOME"], ".docker/config.json")
        settings.parent.mkdir()
        login = {"auth": base64.b64encode(self.proxy.login.encode()).decode()}
        settings.write_text(json.dumps({"auths": {self.proxy.host: login}}))
        self.node.pull(name)
        self.assertEqual(self.proxy.count("GET", "/manifests/"), 2)  # the list, and this machine's manifest
        self.proxy.requests.clear()
        self.node.pull(name)
        self.assertEqual(self.proxy.requests, [("HEAD", "/v2/web/manifests/moving")])
        newer = from_layers(None, [BASE, OTHER])
        self.node.pull(self.push("moving", newer))
        self.assertEqual((self.node.ready(), self.proxy.count("GET", "/manifests/")), ({name: newer.digest}, 2))
        settings.unlink()
        with self.assertRaisesRegex(Refused, "invalid username/password"):
            self.node.pull(name)

    @proves()
    def test_the_head_request_goes_to_the_mirror(self) -> None:
        self.push("a", from_layers(None, [BASE]))
        self.node.configure(more=f'[[registry]]\nlocation = "127.0.0.1:1"\n'
                                 f'mirror = [{{location = "{self.proxy.host}", insecure = true}}]\n')
        self.node.pull("127.0.0.1:1/web:a")
        self.proxy.requests.clear()
        self.node.pull("127.0.0.1:1/web:a")
        self.assertEqual(self.proxy.requests, [("HEAD", "/v2/web/manifests/a")])

    @proves()
    def test_a_refusal_is_denied_in_the_wording_of_every_skopeo(self) -> None:
        name = self.push("private", from_layers(None, [BASE]))
        self.proxy.faults = {"private": [403] * 4}
        self.addCleanup(setattr, self.proxy, "fault_body", b"")
        self.proxy.fault_body = b'{"errors": [{"code": "DENIED"}, {"code": "UNAUTHORIZED"}]}'
        with self.assertRaises(Refused) as caught:
            self.node.pull(name)
        self.assertEqual(caught.exception.code, "denied", caught.exception)

    @proves()
    def test_faults_are_retried_and_finished_layers_are_kept(self) -> None:
        image = from_layers(None, [BASE, OTHER])
        name = self.push("flaky", image)
        self.proxy.faults = {"flaky": [429, 503], f"sha256:{digest_of(OTHER)}": ["cut", 502, 400]}
        with self.assertRaisesRegex(Refused, "400"):
            self.node.pull(name)
        self.node.pull(name)
        self.assertEqual([self.proxy.count("GET", digest_of(layer)) for layer in (BASE, OTHER)], [1, 4])
        self.assertEqual(self.names_in(image), ["base", "other"])

    @proves("APP18")
    def test_a_rate_limit_is_reported_and_obeyed(self) -> None:
        self.proxy.fault_body = b'{"errors": [{"code": "TOOMANYREQUESTS", "message": "Log in for more pulls"}]}'
        for tag, delay, until in (("now", "0", ""), ("seconds", "3600", " until .*Z"),
                                  ("date", "Fri, 01 Jan 2100 00:00:00 GMT", " until .*Z")):
            name = self.push(tag, from_layers(None, [BASE]))
            self.proxy.faults, self.proxy.retry_after = {tag: [429] * 50}, delay
            for _ in range(2):
                self.proxy.requests.clear()
                with self.assertRaisesRegex(Refused, rf"\(HTTP 429\){until}: Log in for more pulls"):
                    self.node.pull(name)
            self.assertEqual(bool(self.proxy.requests), not until)

    @proves()
    def test_pax_global_headers_are_ignored(self) -> None:
        header = tarfile.TarInfo.create_pax_global_header({"comment": "as from git archive"})
        long_name = "n" * 200
        image = from_layers(None, [header + BASE, tar([Entry("a", b"1")])[:1024] + header + tar([
            Entry("link", kind=tarfile.SYMTYPE, target=long_name), Entry(long_name, header), Entry(".wh.base")])])
        self.node.pull(self.push("pax", image))
        self.assertEqual(self.names_in(image), ["a", "link", long_name])
        with self.node.mounted(image) as root:
            self.assertEqual((root / "link").read_bytes(), header)

    @proves()
    def test_zstd_layers_and_layers_without_final_padding_are_accepted(self) -> None:
        image = from_layers(None, [BASE, OTHER[:512 + 50_000]])
        blobs = [subprocess.check_output(["zstd", "--quiet"], input=layer) for layer in image.layers]
        for name in (self.push("zstd", image, blobs, "+zstd"), self.push("gzip", image)):
            self.node.pull(name)
            with self.node.mounted(image) as root:
                self.assertEqual([(root / each).stat().st_size for each in ("base", "other")], [50_000] * 2)
            self.node.remove_all()
        with self.assertRaisesRegex(Refused, "layer 1 .*not a valid tar archive"):
            self.node.pull(self.push("short", from_layers(None, [OTHER[:512 + 49_999]])))

    @proves()
    def test_an_image_store_of_3c7ed355_opens_and_is_not_downloaded_again(self) -> None:
        """That agent wrote the fixture when it pulled the image below as 127.0.0.1:5000/web:old."""
        old = from_layers(None, [tar([Entry("a", b"1"), Entry("b")]), tar([Entry("a", b"2"), Entry(".wh.b")])])
        name = "127.0.0.1:5000/web:old"
        self.node.stop(keep=True)
        with tarfile.open(FIXTURE) as fixture:
            fixture.extractall(self.node.store.parent)
        record = self.node.store / "node.json"
        [pulled] = json.loads(record.read_text())["pulled"]
        record.write_text(record.read_text().replace(str(pulled["usedSeconds"]), str(1 << 40)))  # never collected
        self.node.start().await_health()
        self.assertEqual(self.node.ready(), {name: pulled["digest"]})
        root = self.node.store / "roots" / pulled["digest"].removeprefix("sha256:")
        self.push("old", Image([], (root / "config.json").read_bytes(), old.layers))
        self.node.configure(more=f'[[registry]]\nprefix = "127.0.0.1:5000"\nlocation = "{self.proxy.host}"\n'
                                 'insecure = true\n')
        self.node.pull(name)
        self.assertEqual(self.proxy.count("GET", "/blobs/"), 0)
        self.assertEqual([(path.name, path.read_text()) for path in (root / "rootfs").iterdir()], [("a", "2")])


if __name__ == "__main__":
    main()
