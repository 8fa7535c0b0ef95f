# SPDX-License-Identifier: GPL-3.0-or-later
"""image.import on one node: the archive formats, malformed archives and layers, and a full disk."""
import gzip
import json
import os
import random
import stat
import subprocess
import tarfile
import tempfile
from pathlib import Path

from image_nodes import ImageNode, Refused, small_image
from local_cluster import put
from qdtest import FULL, Case, main, proves, wait_for
from sample_images import Entry, Image, descriptor, docker_archive, from_layers, oci_archive, oci_files, sha256, tar
from small_disk import SmallDisk, own_mounts

MIB = 1 << 20


def link(name, target, kind=tarfile.SYMTYPE):
    return Entry(name, mode=0o777, kind=kind, target=target)


def header(name, size=0, **fields):
    info = tarfile.TarInfo(name)
    info.size = size
    for field, value in fields.items():
        setattr(info, field, value)
    return info.tobuf(tarfile.GNU_FORMAT)


def gzip_of_zeros(prefix, mebibytes):
    """Concatenated gzip members, about 1:1000."""
    return gzip.compress(prefix) + gzip.compress(bytes(MIB)) * mebibytes + gzip.compress(bytes(1024))


def edited_oci_archive(image, edit):
    """`edit(manifest, files)` changes the manifest; all other digests stay consistent with it."""
    files = oci_files(image)
    index = json.loads(files["index.json"])
    manifest = json.loads(files[blob_path(index["manifests"][0])])
    edit(manifest, files)
    raw = json.dumps(manifest).encode()
    index["manifests"][0].update(descriptor(manifest["mediaType"], raw))
    return pack({**files, f"blobs/sha256/{sha256(raw)}": raw, "index.json": json.dumps(index).encode()})


def with_layer_blob(image, blob):
    def edit(manifest, files):
        manifest["layers"][0].update(digest=f"sha256:{sha256(blob)}", size=len(blob))
        files[blob_path(manifest["layers"][0])] = blob
    return edited_oci_archive(image, edit)


def blob_path(described):
    return "blobs/" + described["digest"].replace(":", "/")


def pack(files):
    return tar(Entry(path, data) for path, data in files.items())


class ImageImport(Case):
    @classmethod
    def setUpClass(cls):
        own_mounts()
        cls.node = ImageNode("one", "127.0.0.31")
        cls.addClassCleanup(cls.node.stop)
        cls.disk = SmallDisk(f"{cls.node.dir}/state", 700)
        cls.addClassCleanup(cls.disk.unmount)
        cls.node.found()
        cls.store_existed = cls.node.store.exists()

    def setUp(self):
        super().setUp()
        self.outside = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.outside / "file").write_text("untouched")

    def tearDown(self):
        self.disk.empty()
        self.node.remove_all()
        self.assertEqual([(path.name, path.read_text(), path.stat().st_nlink) for path in self.outside.iterdir()],
                         [("file", "untouched", 1)])

    def refuses(self, archive, cause, name=""):
        with self.assertRaisesRegex(Refused, cause) as caught:
            self.node.upload(archive, name)
        self.assertEqual(self.node.ready(), {})
        self.node.await_empty_store()
        return caught.exception.code

    def refuses_layer(self, layer, cause):
        return self.refuses(docker_archive([from_layers("bad", [layer])]), cause)

    def unpacked(self, *layers):
        image = from_layers("odd", [tar(entries) for entries in layers])
        self.node.import_images(image)
        return self.node.root(image) if len(layers) == 1 else self.enterContext(self.node.mounted(image))

    @proves("C102")
    def test_every_format_keeps_the_names_and_the_image_id(self):
        self.assertFalse(self.store_existed)
        first, second = small_image("first"), small_image("quay.io/a/second:2", "other")
        first = Image(["first", "docker.io/library/alias:1"], first.config, first.layers)
        expected = {"first:latest": first.digest, "alias:1": first.digest, "quay.io/a/second:2": second.digest}
        for archive in (docker_archive([first, second]), gzip.compress(docker_archive([first, second])),
                        gzip.compress(oci_archive(first, second))):
            last = self.node.upload(archive)
            self.assertEqual((sorted(last["names"]), last["warnings"]), (sorted(expected), []))
            self.assertEqual(self.node.ready(), expected)
            self.assertTrue(all(self.node.rows()[name]["imported"] for name in expected))
            self.assertEqual((self.node.root(second) / "etc/text").read_text(), "other")
            self.node.remove_all()
        self.assertEqual(self.node.upload(oci_archive(small_image(None)), "given")["names"], ["given:latest"])

    @proves()
    def test_a_multi_platform_archive_must_have_the_platform_of_the_node(self):
        image = small_image(None)
        files = oci_files(image)
        index = json.loads(files["index.json"])

        def archive(architecture):
            entry = {**index["manifests"][0], "platform": {"os": "linux", "architecture": architecture}}
            raw = json.dumps({**index, "manifests": [entry]}).encode()
            top = {**index, "manifests": [descriptor("application/vnd.oci.image.index.v1+json", raw)]}
            return pack({**files, f"blobs/sha256/{sha256(raw)}": raw, "index.json": json.dumps(top).encode()})
        self.refuses(archive("s390x"), "there is no image for linux/", "multi")
        self.node.upload(archive(json.loads(image.config)["architecture"]), "multi")
        self.assertEqual(self.node.ready(), {"multi:latest": image.digest})

    @proves()
    def test_a_bad_request_or_archive_is_refused_with_its_cause(self):
        good = docker_archive([small_image("good")])
        for size, cause in ((0, "empty"), (17 << 30, "larger than 16.0 GiB"), (400 * MIB, "not enough disk space")):
            with self.node.stream("image.import", sizeBytes=size) as stream, self.assertRaisesRegex(Refused, cause):
                stream.finish()
        with self.node.stream("image.import", sizeBytes=10) as stream, self.assertRaisesRegex(Refused, "more data"):
            stream.write(good)
            stream.finish()
        self.refuses(good, "Invalid image name", name="--Bad")
        self.refuses(b"some text\n" * 100, "not a valid tar archive")
        self.refuses(good[:2000], "not a valid tar archive")
        self.refuses(gzip.compress(good)[:-40], "not a valid tar archive")
        self.refuses(pack({"etc/passwd": b""}), "expected the output of docker save")
        self.refuses(pack({"manifest.json": b"[" * 1000}), "too complex")
        self.refuses(docker_archive([small_image(None)]), "has no name")
        self.refuses(docker_archive([small_image("a"), small_image("b", "b")]), "one name cannot apply", name="c")
        self.refuses(tar([link("blobs", str(self.outside)), Entry("blobs/file"), Entry("index.json")]), "links")
        self.refuses(tar([Entry(f"../..{self.outside}/file")]), r'contains "\.\."')

    @proves()
    def test_one_bad_image_fails_the_whole_archive(self):
        self.refuses(docker_archive([small_image("good"), from_layers("bad", [b"no tar" * 200])]), "layer 1")
        self.assertEqual(self.node.rows()["bad:latest"]["state"].lower(), "failed")

    @proves()
    def test_an_abandoned_upload_leaves_nothing(self):
        with self.node.stream("image.import", name="half", sizeBytes=2 * MIB) as stream:
            stream.write(bytes(MIB))
            self.assertEqual(self.node.rows()["half:latest"]["totalBytes"], 2 * MIB)
        self.node.await_empty_store()
        self.assertNotIn("half:latest", self.node.rows())

    @proves()
    def test_paths_that_leave_the_root_are_refused_or_contained(self):
        outside = str(self.outside)
        self.refuses_layer(tar([Entry(f"../../../../../../../..{outside}/file", b"x")]), r'contains "\.\."')
        self.refuses_layer(tar([link("a", f"../../../../../../../..{outside}/file", tarfile.LNKTYPE)]), "contains")
        self.refuses_layer(tar([link("a", f"{outside}/file", tarfile.LNKTYPE)]), "umoci")
        self.refuses_layer(tar([link("s", outside), link("a", "s/file", tarfile.LNKTYPE)]), "umoci")
        self.refuses_layer(tar([Entry("d/" * 32768 + "x")]), "longer than 4,095 bytes")
        root = self.unpacked(
            [Entry(f"{outside}/absolute", b"1"), link("s", outside), Entry("s/file", b"2"),
             link("t", f"{outside}/file"), link("u", "../" * 12 + outside),
             Entry("t", b"3"), Entry("twice", b"first"), Entry("twice", b"second")],
            [Entry("u/relative", b"4")])
        inside = root / outside.lstrip("/")
        self.assertEqual([path.read_text() for path in (inside / "absolute", inside / "file", root / "t",
                                                        inside / "relative", root / "twice")],
                         ["1", "2", "3", "4", "second"])

    @proves()
    def test_whiteouts_remove_only_inside_the_root(self):
        base = [Entry("d/old"), Entry("gone/x"), Entry("keep"), link("s", str(self.outside))]
        root = self.unpacked(base, [Entry(".wh.gone"), Entry("d/.wh..wh..opq"), Entry("d/new"), Entry("s/.wh.file")])
        self.assertEqual((sorted(os.listdir(root)), os.listdir(root / "d")), (["d", "keep", "s"], ["new"]))
        self.node.remove_all()
        for name in (".wh...", ".wh..", ".wh.", "d/.wh..."):
            self.refuses(docker_archive([from_layers("bad", [tar(base), tar([Entry(name)])])]), "whiteout")

    @proves()
    def test_other_users_cannot_reach_setuid_files_and_devices(self):
        root = self.unpacked([Entry("su", b"x", 0o4755), Entry("zero", mode=0o666, kind=tarfile.CHRTYPE)])
        self.assertEqual(stat.S_IMODE((root / "su").stat().st_mode), 0o4755)
        self.assertEqual(stat.S_IMODE(root.stat().st_mode), 0o755)
        for directory in (self.node.dir, self.node.store.parent):
            self.addCleanup(os.chmod, directory, os.stat(directory).st_mode)
            os.chmod(directory, 0o755)
        reachable = [subprocess.run(["test", "-e", path], user=65534, group=65534, extra_groups=[]).returncode == 0
                     for path in (self.node.store, root / "su", root / "zero")]
        self.assertEqual(reachable, [True, False, False])

    @proves()
    def test_bombs_are_refused_before_they_are_unpacked(self):
        bomb = gzip_of_zeros(header("zeros", 1024 * MIB), 1024)
        self.assertEqual(self.refuses(with_layer_blob(small_image("bomb"), bomb), "more than 100 times"), "limit")
        self.refuses(bomb, "more than 100 times")
        with open(self.outside / "sparse", "wb") as file:
            file.truncate(10 << 30)
        for form in ("gnu", "posix"):
            layer = subprocess.check_output(["tar", "-C", self.outside, "-cSf", "-", f"--format={form}", "sparse"])
            self.refuses_layer(layer, "more than 100 times")
        (self.outside / "sparse").unlink()
        if FULL:
            self.refuses(with_layer_blob(small_image("padding"), gzip_of_zeros(header("a"), 1024)), "100 times")
            self.refuses(docker_archive([from_layers("nested", [bomb])]), "more than 100 times")
            names = b"".join(header(f"f{number}") for number in range(1000))
            self.refuses(with_layer_blob(small_image("many"), gzip.compress(names, 1) * 1000), "500,000 entries")

    @proves()
    def test_every_digest_and_size_is_checked(self):
        image, other = small_image("image"), small_image("other", "evil!")
        files = oci_files(image)
        index = json.loads(files["index.json"])
        for path in (path for path in files if path.startswith("blobs/")):
            self.assertEqual(self.refuses(pack({**files, path: files[path] + b" "}), "does not match"), "corrupt")
        index["manifests"][0]["size"] += 1
        self.refuses(pack({**files, "index.json": json.dumps(index).encode()}), "declared size")
        self.refuses(edited_oci_archive(image, lambda manifest, _: manifest["config"].update(size=7)), "(?i)size")
        self.refuses(edited_oci_archive(image, lambda manifest, _: manifest["layers"][0].update(size=7)), "(?i)size")
        self.refuses(edited_oci_archive(image, lambda manifest, _: manifest.update(layers=[])), "different layers")
        self.refuses(docker_archive([Image(["image"], image.config, other.layers)]), "(?i)digest did not match")
        self.node.import_images(image)  # a known image ID does not vouch for other layers
        with self.assertRaisesRegex(Refused, "layer 1 .*does not match"):
            self.node.upload(with_layer_blob(image, gzip.compress(other.layers[0])), "forged")

    @proves()
    def test_a_full_disk_fails_the_import_and_spares_the_cluster_store(self):
        noise = random.Random(1).randbytes(MIB)
        image = from_layers("large", [tar([Entry("noise", noise), Entry("zeros", bytes(20 * MIB))])])
        reserve = 105 * MIB
        self.disk.fill(leave=reserve + 10 * MIB)
        self.assertEqual(self.refuses(oci_archive(image), "not enough disk space"), "no_space")
        self.assertEqual(self.refuses(gzip.compress(docker_archive([image]), 1), "not enough disk space"), "no_space")
        self.assertTrue(wait_for(lambda: put(self.node.endpoint(), "/still", "writable"), 20, "a write"))
        with self.node.stream("image.import", sizeBytes=2 * MIB) as stream, self.assertRaises(Refused) as caught:
            self.disk.fill()
            stream.write(bytes(2 * MIB))
            stream.finish()
        self.assertEqual(caught.exception.code, "no_space")
        self.disk.empty()
        wait_for(lambda: put(self.node.endpoint(), "/again", "writable"), 30, "the store accepts writes")
        self.assertEqual(self.node.upload(oci_archive(image))["names"], ["large:latest"])


if __name__ == "__main__":
    main()
