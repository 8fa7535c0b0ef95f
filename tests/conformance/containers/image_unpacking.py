# SPDX-License-Identifier: GPL-3.0-or-later
"""A pull extracts its layers in parallel. Its files must equal those of an import, which uses only umoci."""
import gzip
import io
import os
import random
import stat
import struct
import subprocess
import tarfile
import tempfile
from pathlib import Path
from typing import Any

from image_nodes import ImageNode, MockRegistry, Refused
from qdtest import Case, main, proves, wait_for
from sample_images import Image, descriptor, from_layers, sha256
from small_disk import SmallDisk, own_mounts

MIB = 1 << 20
IMAGES = int(os.environ.get("QD_TEST_IMAGES", "30"))
LAST_TIME = 1_000_000_000  # of any entry
NAMES = ("a", "b", "c", "e\u0301", "\udcff" + "n" * 110)  # decomposed; long, and not UTF-8
CAPABILITY = {"security.capability": struct.pack("<5I", 0x2000001, 1 << 10, 0, 0, 0).decode()}
DEFAULT_ACL = {"system.posix_acl_default": struct.pack("<I" + "HHI" * 3, 2, 1, 7, 0, 4, 5, 0, 32, 0, 0).decode()}
Files = dict[str, dict[str, Any]]


def entry(name: str, kind: bytes = tarfile.REGTYPE, attributes: dict[str, str] | None = None,
          **fields: Any) -> tarfile.TarInfo:
    info = tarfile.TarInfo(name)
    info.type = kind
    info.pax_headers = {f"SCHILY.xattr.{key}": value for key, value in (attributes or {}).items()}
    for field, value in fields.items():
        setattr(info, field, value)
    return info


def directory(name: str, **fields: Any) -> tarfile.TarInfo:
    return entry(name, tarfile.DIRTYPE, **fields)


def symlink(name: str, target: str) -> tarfile.TarInfo:
    return entry(name, tarfile.SYMTYPE, linkname=target)


def hard_link(name: str, target: str) -> tarfile.TarInfo:
    return entry(name, tarfile.LNKTYPE, linkname=target)


def layer(*entries: tarfile.TarInfo, form: int = tarfile.PAX_FORMAT) -> bytes:
    output = io.BytesIO()
    with tarfile.open(fileobj=output, mode="w", format=form) as archive:
        for each in entries:
            archive.addfile(each, io.BytesIO(random.Random(each.mtime).randbytes(each.size)))
    return output.getvalue()


def zeros(mebibytes: int) -> bytes:
    return entry("zeros", size=mebibytes * MIB).tobuf() + bytes(mebibytes * MIB + 1024)


def compressed(rng: random.Random, plain: bytes) -> bytes:
    form, cut = rng.choice(("gzip", "members", "zstd", "plain")), rng.randrange(len(plain))
    if form == "zstd":
        return subprocess.check_output(["zstd", "--quiet"], input=plain)
    parts = [plain[:cut], plain[cut:]] if form == "members" else [plain]
    return plain if form == "plain" else b"".join(gzip.compress(part, 1, mtime=0) for part in parts)


def random_entry(rng: random.Random, name: str, kind: bytes) -> tarfile.TarInfo:
    attributes = rng.choice([{}] * 6 + [{"user.a": str(rng.random())}, CAPABILITY])
    return entry(name, kind, attributes if kind in (tarfile.REGTYPE, tarfile.DIRTYPE) else {},
                 mode=rng.choice((0o644, 0o755, rng.randrange(0o10000))), uid=rng.choice((0, 33, 3_000_000)),
                 gid=rng.choice((0, 50)), uname="daemon", mtime=rng.randrange(LAST_TIME) + rng.choice((0, 0.25)),
                 size=rng.choice((0, 1, 512, 700, 700, 270_000)) if kind == tarfile.REGTYPE else 0,
                 linkname=rng.choice(NAMES) if kind == tarfile.SYMTYPE else "", devmajor=1, devminor=3)


def random_layer(rng: random.Random) -> bytes:
    """A tree as image builders write it. Some layers then omit, repeat or move entries."""
    entries: list[tarfile.TarInfo] = []

    def fill(prefix: str, depth: int) -> None:
        for name in rng.sample(NAMES, rng.randint(2, 4)):
            files = [each.name for each in entries if not each.isdir() and ".wh." not in each.name]
            if rng.random() < 0.15:
                entries.append(entry(f"{prefix}.wh.{name}"))
            elif depth < 3 and rng.random() < (0.9 if name in NAMES[:2] else 0.1):
                entries.append(random_entry(rng, prefix + name, tarfile.DIRTYPE))
                if rng.random() < 0.15:
                    entries.append(entry(f"{prefix}{name}/.wh..wh..opq"))
                fill(f"{prefix}{name}/", depth + 1)
            elif files and rng.random() < 0.1:
                entries.append(hard_link(prefix + name, rng.choice(files)))
            else:
                kinds = (tarfile.REGTYPE, tarfile.SYMTYPE, tarfile.CHRTYPE, tarfile.BLKTYPE, tarfile.FIFOTYPE)
                entries.append(random_entry(rng, prefix + name, rng.choices(kinds, (8, 4, 1, 1, 1))[0]))

    if rng.random() < 0.3:
        entries.append(random_entry(rng, ".", tarfile.DIRTYPE))
    fill(rng.choice(("", "./", "/")), 0)
    if rng.random() < 0.4:
        entries = [each for each in entries if not each.isdir() or rng.random() < 0.6]
    if rng.random() < 0.3:
        chosen = rng.choice(entries)
        if rng.random() < 0.5:
            entries.remove(chosen)
        entries.insert(rng.randint(0, len(entries)), chosen)
    if rng.random() < 0.15:
        fill("", 2)
    return layer(*entries, form=rng.choice((tarfile.PAX_FORMAT, tarfile.PAX_FORMAT, tarfile.GNU_FORMAT)))


def files_in(root: Path) -> Files:
    found: Files = {}
    first_names: dict[tuple[int, int], str] = {}

    def visit(name: str) -> None:
        path = f"{root}/{name}"
        status = os.lstat(path)
        found[name] = {"mode": oct(status.st_mode), "owner": (status.st_uid, status.st_gid), "time": status.st_mtime,
                       "attributes": {key: os.getxattr(path, key, follow_symlinks=False)
                                      for key in os.listxattr(path, follow_symlinks=False)}}
        if stat.S_ISDIR(status.st_mode):
            for child in sorted(os.listdir(path)):
                visit(f"{name}/{child}")
            return
        found[name].update(device=status.st_rdev, links=status.st_nlink,
                           inode=first_names.setdefault((status.st_dev, status.st_ino), name),
                           target=stat.S_ISLNK(status.st_mode) and os.readlink(path),
                           data=stat.S_ISREG(status.st_mode) and sha256(Path(path).read_bytes()))
    visit(".")
    return found


BASE = layer(directory("d", mode=0o2750, uid=7, gid=8), entry("d/old"), directory("d/sub", uid=9), entry("d/sub/old"),
             directory("x", attributes={"user.a": "1"}), symlink("s", "d"), entry("f", size=5))
ORDINARY = {
    "empty": [],
    "implied directories": [entry("d/sub/new"), entry("n/n/new")],
    "whiteouts": [entry(".wh.d"), entry(".wh.absent"), entry("f"), entry(".wh.f"), directory("n"), entry("n/.wh.a")],
    "opaque": [directory("d"), directory("d/sub"), entry("d/sub/.wh.old"), entry("d/.wh..wh..opq")],
    "changed types": [entry("d"), directory("s"), entry("s/sub/new"), entry("s/.wh.old"), directory("x")],
    "names": [entry(name, attributes=CAPABILITY, uid=5, mode=0o6755, size=9) for name in NAMES]}
UNUSUAL = {
    "hard link to a lower file": [hard_link("g", "f")],
    "path through a lower link": [entry("s/new")],
    "inherited group": [entry("d/n/new")],
    "inherited attributes": [entry("x/new")],
    "opaque root": [entry("new"), entry(".wh..wh..opq")],
    "implied below opaque": [directory("d"), entry("d/sub/new"), entry("d/.wh..wh..opq")],
    "deleted and created": [entry(".wh.d"), directory("d")],
    "replaced twice": [entry("d"), directory("d")],
    "ACL": [directory("n", attributes=DEFAULT_ACL), entry("n/n/new")],
    "overlay attribute": [directory("d", attributes={"trusted.overlay.opaque": "y"})],
    "overlay whiteout": [entry("f", tarfile.CHRTYPE)],
    "unknown type": [entry("f", b"Z")]}


class ImageUnpacking(Case):
    @classmethod
    def setUpClass(cls) -> None:
        own_mounts()
        cls.node = ImageNode("one", "127.0.0.31")
        cls.addClassCleanup(cls.node.stop)
        cls.node.found()

    def setUp(self) -> None:
        super().setUp()
        self.mock = MockRegistry()
        self.addCleanup(self.mock.close)
        self.node.configure(insecure=[self.mock.host])

    def tearDown(self) -> None:
        self.node.remove_all()

    def push(self, image: Image, blobs: list[bytes] | None = None, tag: str = "1") -> str:
        manifest = self.mock.put(tag, image)
        for position, blob in enumerate(blobs or []):
            suffix = {b"\x1f\x8b": "+gzip", b"\x28\xb5": "+zstd"}.get(blob[:2], "")
            manifest["layers"][position] = descriptor("application/vnd.oci.image.layer.v1.tar" + suffix, blob)
            self.mock.objects[f"sha256:{sha256(blob)}"] = blob
        self.mock.put_manifest(tag, manifest)
        return f"{self.mock.host}/web:{tag}"

    def left_to_umoci(self) -> int:
        return int(self.node.log().count(" to umoci: "))

    def take_files(self, image: Image) -> Files:
        with self.node.mounted(image) as root:
            files = files_in(root)
        self.node.remove_all()
        return files

    def refuses(self, name: str, cause: str) -> None:
        with self.assertRaisesRegex(Refused, cause):
            self.node.pull(name)
        self.node.await_empty_store()

    def compare(self, layers: list[bytes], blobs: list[bytes] | None = None) -> int:
        """Returns the number of layers that the pull has stored without umoci."""
        image, before = from_layers("web", layers), self.left_to_umoci()
        name = self.push(image, blobs)
        try:
            self.node.import_images(image)
        except Refused:
            self.refuses(name, "umoci")
            return 0
        expected = self.take_files(image)
        self.node.pull(name)
        actual = self.take_files(image)
        self.assertEqual(list(actual), list(expected))
        for path, file in expected.items():
            if file["time"] > LAST_TIME:  # umoci leaves the current time on an implied directory and its parent
                file["time"] = actual[path]["time"]
            self.assertEqual(actual[path], file, ascii(path))
        return len(layers) - (self.left_to_umoci() - before)

    def await_loose(self, name: str) -> None:
        wait_for(lambda: list(self.node.store.glob(f"staging/*/*/fs/{name}")), 20, "a layer during the download")

    @proves()
    def test_random_layers_give_the_files_that_umoci_gives(self) -> None:
        first, fitted = int(os.environ.get("QD_TEST_SEED", "1")), 0
        for seed in range(first, first + IMAGES):
            with self.subTest(seed=seed):
                rng = random.Random(seed)
                layers = [random_layer(rng) for _ in range(4)]
                fitted += self.compare(layers, [compressed(rng, each) for each in layers])
        print(f"{fitted} of {4 * IMAGES} layers were stored without umoci")
        self.assertGreater(fitted, IMAGES)

    @proves()
    def test_only_unusual_layers_need_umoci(self) -> None:
        for name, entries in {**ORDINARY, **UNUSUAL}.items():
            with self.subTest(name):
                self.assertEqual(self.compare([BASE, layer(*entries)]) == 2, name in ORDINARY)
        self.compare([BASE, layer(entry(".wh.d")), BASE])
        self.assertEqual(self.compare([layer(entry(str(number))) for number in range(15)]), 15)

    @proves()
    def test_paths_stay_in_the_root(self) -> None:
        outside = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (outside / "file").write_text("untouched")
        before, link = files_in(outside), symlink("s", str(outside))
        for entries in ([entry("s/file")], [entry("s/n/new")], [hard_link("a", "s/file")], [entry("s/.wh.file")],
                        [directory("s", uid=5), entry("s/.wh.file")], [entry(f"{outside}/file")],
                        [hard_link("a", f"{outside}/file")], [entry("a"), symlink("t", f"{outside}/file"), entry("t")]):
            self.compare([layer(link), layer(*entries)])
            self.compare([BASE, layer(link, *entries)])
        self.refuses(self.push(from_layers(None, [layer(entry("../" * 12 + f"{outside}/file"))])), r'contains "\.\."')
        self.assertEqual(files_in(outside), before)

    @proves()
    def test_damaged_forged_and_oversized_layers_are_refused(self) -> None:
        image = from_layers(None, [BASE])
        for blob, cause in ((gzip.compress(BASE)[:-40], "not a valid tar archive"),
                            (gzip.compress(layer(entry("other"))), "does not match its digest"),
                            (gzip.compress(entry("large", size=300 * MIB).tobuf()), "more than 100 times")):
            self.refuses(self.push(image, [blob]), cause)
        declared, served = (gzip.compress(BASE, mtime=time) for time in (1, 2))  # the same size and content
        name = self.push(image, [declared])
        self.mock.objects[f"sha256:{sha256(declared)}"] = served
        self.refuses(name, "(?i)digest did not match")
        self.refuses(self.push(from_layers(None, [layer(entry("a")) + bytes(10 * MIB)] * 30)), "more than 100 times")

    @proves()
    def test_an_interrupted_pull_leaves_no_extracted_layer(self) -> None:
        name = self.push(from_layers(None, [layer(entry("stalls", size=MIB)), BASE]))
        self.mock.gate.clear()
        for kill in (False, True):
            with self.node.stream("image.pull", name=name):
                self.await_loose("f")
                self.assertEqual(self.node.files("layers"), [])
                if kill:
                    self.node.kill()
            if kill:
                self.node.start().await_health()
            self.node.await_empty_store()
        self.mock.gate.set()
        self.node.pull(name)

    @proves()
    def test_extraction_spares_the_reserve_and_yields_its_space_to_the_download(self) -> None:
        disk, reserve = SmallDisk(self.node.store, 700), 105 * MIB
        self.addCleanup(disk.unmount)
        image = from_layers(None, [zeros(20), layer(entry("stalls", size=MIB))])
        name = self.push(image, [gzip.compress(image.layers[0])])
        disk.fill(leave=reserve + 10 * MIB)
        self.refuses(name, "not enough disk space")
        disk.empty()
        disk.fill(leave=reserve + 45 * MIB)  # so near to the reserve, layers are measured first
        before = self.left_to_umoci()
        self.node.pull(name)
        self.assertEqual(self.left_to_umoci() - before, 2)
        self.node.remove_all()
        disk.empty()
        self.mock.gate.clear()
        with self.node.stream("image.pull", name=name) as stream:
            wait_for(lambda: [path.stat().st_mtime for path in self.node.store.glob("staging/*/*/fs/zeros")] == [0],
                     20, "the complete file")
            disk.fill(leave=reserve - 2 * MIB)
            wait_for(lambda: not list(self.node.store.glob("staging/*/*/fs")), 20, "the deletion of the layer")
            disk.empty()
            self.mock.gate.set()
            stream.finish()
        self.assertEqual(list(self.take_files(image)), [".", "./stalls", "./zeros"])


if __name__ == "__main__":
    main()
