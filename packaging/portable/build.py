#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes the portable archives, replacing earlier versions in OUT_DIR. See README.md."""
import argparse
import fcntl
import hashlib
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.append(str(HERE.parents[1] / "image"))
import bundle  # noqa: E402
from base import BuildError  # type: ignore[import]  # noqa: E402
from unpack import FIELDS, needed, output  # type: ignore[import]  # noqa: E402

IS_FAST = bool(os.environ.get("QD_ARCHIVE_FAST"))
CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "quarterdeck/portable"
COMPONENTS = {"node": ("agent", "cli"), "console": ("console", "cli")}
COMPILED_IN = ("libboost-dev", "libexpected-dev", "libprotozero-dev", "libtomlplusplus-dev")
RECIPE = ("bundle.py", "../../image/runtime.py", "/etc/debian_version")
SIGN = HERE.parent / "sign.sh"
TRIAL_NOTICE = """This archive is for trials. Its programs are a debug build, which is slower and less hardened, and its
bundled programs may lack Debian's latest security updates. For production, upgrade to the archives of ./qd package.
"""


def add_third_party(root: Path, kind: str, architecture: str, programs: list[Path]) -> None:
    libraries = sorted({name for file in programs for name in needed(file) if not name.startswith("ld-")})
    recipe = " ".join([*libraries, *(Path(HERE, name).read_text() for name in RECIPE)])
    cached = CACHE / f"{kind}-{architecture}-{hashlib.sha256(recipe.encode()).hexdigest()[:16]}"
    CACHE.mkdir(parents=True, exist_ok=True)
    with open(CACHE / f"{kind}-{architecture}.lock", "w") as lock, tempfile.TemporaryDirectory(dir=CACHE) as scratch:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (IS_FAST and cached.exists()):  # a release gets today's security updates
            assembled = bundle.assemble(kind, architecture, libraries, Path(scratch))
            for outdated in CACHE.glob(f"{kind}-{architecture}-*"):
                shutil.rmtree(outdated)
            assembled.rename(cached)
        shutil.copytree(cached, root, symlinks=True, dirs_exist_ok=True)
    # Qt opens libssl.so and others without a version. It would find a second copy on a host with development packages.
    for library in sorted((root / bundle.LIBRARIES).glob("*.so.*")):
        library.with_name(library.name.partition(".so.")[0] + ".so").symlink_to(library.name)
    licenses = root / "share/quarterdeck/licenses"
    shutil.copytree("/usr/share/common-licenses", licenses / "common-licenses")
    for name in COMPILED_IN:
        shutil.copy(f"/usr/share/doc/{name}/copyright", licenses / name)
    with open(licenses.parent / "components.tsv", "a") as components:
        print(output("dpkg-query", "--show", f"--showformat={FIELDS}\n", *COMPILED_IN), file=components)


def finish_node(root: Path) -> None:
    (root / "tools").mkdir()
    for tool in (root / "libexec").iterdir():
        (root / "tools" / tool.name).symlink_to("../lib/quarterdeck/run-tool")
    shutil.copy(HERE / "run-tool", root / "lib/quarterdeck")
    (root / "share/quarterdeck/drbd.conf").write_text('global { usage-count no; }\ninclude "/etc/drbd.d/*.res";\n')
    shutil.copy(HERE / "install", root)


def finish_console(root: Path, programs: list[Path], out: Path, version: str) -> None:
    glibc = output("getconf", "GNU_LIBC_VERSION").split(".")[1]
    for program in (*programs, root / "tools/esbuild"):
        program.rename(f"{program}.bin")
        program.write_text((HERE / "launcher").read_text().replace("@GLIBC_MINOR@", glibc))
        program.chmod(0o755)
    shutil.copy(HERE / "fonts.conf", root / "share/fonts")
    # Qt would warn at each start that its OpenGL plug-in is missing.
    (root / "lib/qt6/qtlogging.ini").write_text("[Rules]\nqt.qpa.wayland.warning=false\n")
    nodes = root / "share/quarterdeck/nodes"
    nodes.mkdir()
    for file in (out / "quarterdeck.gpg", *out.glob(f"quarterdeck-node_{version}_*")):
        shutil.copy(file, nodes)
    # A trial has only the archive of this machine.
    for architecture in () if os.environ.get("QD_TRIAL") else ("amd64", "arm64"):
        if not any(nodes.glob(f"*_{architecture}.tar.gz")):
            print(f"The console's archive cannot install {architecture} nodes: {out} has no such archive of version "
                  f"{version}. Run ./qd package --arch {architecture} first.", file=sys.stderr)


def write_checksums(directory: Path, pattern: str) -> None:
    files = sorted(file.relative_to(directory) for file in directory.glob(pattern)
                   if file.is_file() and not file.is_symlink())
    with open(directory / "SHA256SUMS", "w") as sums:
        for file in files:
            print(f"{hashlib.sha256((directory / file).read_bytes()).hexdigest()}  {file}", file=sums)
    output(SIGN, "--detach-sign", directory / "SHA256SUMS")


def write_archive(kind: str, build: Path, out: Path, architecture: str, version: str, scratch: Path) -> Path:
    prefix = bundle.INSTALLED / "current"
    for component in COMPONENTS[kind]:
        output("env", f"DESTDIR={scratch}", "cmake", "--install", build, "--prefix", prefix, "--component", component,
               "--strip")
    root = Path(f"{scratch}{prefix}").rename(scratch / f"quarterdeck-{kind}")
    programs = [file for file in (root / "bin").iterdir() if not file.is_symlink()]
    add_third_party(root, kind, architecture, programs)
    for program in programs:
        bundle.link_to_bundle(program, root)
    (root / "lib/quarterdeck").mkdir(exist_ok=True)
    (root / "lib/quarterdeck/version").write_text(version + "\n")
    (root / "lib/quarterdeck/architecture").write_text(architecture + "\n")
    (root / "bin/qt.conf").write_text("[Paths]\nPrefix=../lib/qt6\nPlugins=plugins\nQmlImports=qml\n")
    shutil.copy(HERE.parents[1] / "LICENSE", root)
    shutil.copy(out / "quarterdeck.gpg", root / "share/quarterdeck")
    if os.environ.get("QD_TRIAL"):
        (root / "TRIAL.txt").write_text(TRIAL_NOTICE)
    if kind == "node":
        finish_node(root)
    else:
        finish_console(root, programs, out, version)
    write_checksums(root, "**/*")

    name = f"{root.name}_{version}_{architecture}.tar.gz"
    output("tar", "--create", "--file", scratch / name, "--sort=name", "--owner=0", "--group=0", "--mode=go=rX",
           f"--use-compress-program=pigz -n -{1 if IS_FAST else 9}", "--directory", scratch, root.name)
    for earlier in out.glob(f"{root.name}_*_{architecture}.tar.gz*"):
        earlier.unlink()
    output(SIGN, "--detach-sign", (scratch / name).rename(out / name))
    write_checksums(out, "quarterdeck-*.tar.gz")
    return out / name


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", metavar="BUILD_DIR", type=Path)
    parser.add_argument("out", metavar="OUT_DIR", type=lambda name: Path(name).resolve())
    parser.add_argument("kinds", nargs="*", metavar="node|console", help="default: both, or a cross build's node")
    options = parser.parse_args()
    if set(options.kinds) - set(COMPONENTS):
        parser.error("the archives are node and console")
    is_cross = re.search("^QD_ARM64_SYSROOT:", (options.build / "CMakeCache.txt").read_text(), re.MULTILINE)
    architecture = "arm64" if is_cross else output("dpkg", "--print-architecture")
    version = output(HERE.parent / "version.sh", options.build)  # once, because a commit changes it
    os.umask(0o022)
    options.out.mkdir(parents=True, exist_ok=True)
    output(SIGN, "--export", options.out / "quarterdeck.gpg")
    for kind in options.kinds or (["node"] if is_cross else COMPONENTS):
        with tempfile.TemporaryDirectory(dir=options.out) as scratch:
            print(write_archive(kind, options.build, options.out, architecture, version, Path(scratch)))


if __name__ == "__main__":
    try:
        main()
    except (BuildError, OSError, subprocess.CalledProcessError) as error:
        sys.exit(f"Cannot build the archives: {error}")
