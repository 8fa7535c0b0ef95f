# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds the bootable disk image in a file, without loop devices or mounts."""
import re
import shutil
import struct
import subprocess
from pathlib import Path
from typing import NamedTuple

from base import HERE
from system import Base, make_initrd, write

SECTOR_BYTES = 512
USR_TYPE = "5DFBF5F4-2848-4BAC-AA5E-0D9A20B745A6"
# Where GRUB's boot.img stores the first sector of core.img, and where that sector stores the next one.
BOOT_POINTER_OFFSET = 0x5C
CORE_POINTER_OFFSET = 0x1F4
MBR_CODE_BYTES = 440
# Those that boot/grub.cfg loads.
GRUB_MODULES = ("probe", "ext2", "regexp", "test", "configfile")


class Partition(NamedTuple):
    number: int
    start: int
    sectors: int
    fields: str  # for sfdisk


# CoreOS's layout. boot/init depends on the numbers of OEM and ROOT.
LAYOUT = {
    "EFI-SYSTEM": Partition(1, 4096, 262144, "type=uefi, attrs=LegacyBIOSBootable"),
    "BIOS-BOOT": Partition(2, 266240, 4096, "type=21686148-6449-6E6F-744E-656564454649"),
    "USR-A": Partition(3, 270336, 2097152, f"type={USR_TYPE}, uuid=7130C94A-213A-4E5A-8E26-6CCE9662F132"),
    "USR-B": Partition(4, 2367488, 2097152, f"type={USR_TYPE}, uuid=E03DD35C-7C2D-4A47-B3FE-27F15780A57C"),
    "OEM": Partition(6, 4464640, 262144, "type=linux"),
    "OEM-CONFIG": Partition(7, 4726784, 131072, "type=C95DC21A-DF0E-4340-8D7B-26CBFA9A03E0"),
    "ROOT": Partition(9, 4857856, 4194304, "type=3884DD41-8582-4404-B9A8-E9B84F2DF50E"),
}
DISK_SECTORS = LAYOUT["ROOT"].start + LAYOUT["ROOT"].sectors + 2048


def _install_grub_for_bios(base: Base, disk: Path) -> None:
    start = LAYOUT["BIOS-BOOT"].start
    boot, core = (bytearray(base.read(f"usr/boot/grub/{name}.img")) for name in ("boot", "core"))
    struct.pack_into("<Q", boot, BOOT_POINTER_OFFSET, start)
    struct.pack_into("<Q", core, CORE_POINTER_OFFSET, start + 1)
    with disk.open("r+b") as file:
        file.write(boot[:MBR_CODE_BYTES])
        file.seek(start * SECTOR_BYTES)
        file.write(core)


def _fill_efi_partition(base: Base, disk: Path, tool: Path, scratch: Path) -> None:
    files = scratch / "efi"
    write(files / "vmlinuz", base.read("usr/boot/vmlinuz"))
    write(files / "loader.img", make_initrd(base, "loader", [tool], scratch / "loader"))
    write(files / "EFI/BOOT/BOOTX64.EFI", base.read("usr/boot/grub/bootx64.efi"))
    for name in base.members:
        if re.fullmatch(rf"usr/lib/grub/[^/]+/({'|'.join(GRUB_MODULES)})\.mod", name):
            write(files / name.removeprefix("usr/lib/"), base.read(name))
    shutil.copy(HERE / "boot/grub.cfg", files / "grub")
    partition = LAYOUT["EFI-SYSTEM"]
    target = ["-i", f"{disk.name}@@{partition.start * SECTOR_BYTES}"]
    subprocess.run(["mformat", *target, "-T", str(partition.sectors), "-h", "64", "-s", "32", "-v", "EFI-SYSTEM", "::"],
                   cwd=disk.parent, check=True)
    subprocess.run(["mcopy", *target, "-s", *files.iterdir(), "::"], cwd=disk.parent, check=True)


def make_disk(base: Base, release: Path, tool: Path, scratch: Path) -> Path:
    """Returns a sparse file in `scratch` with `release` in USR-A. `tool` is quarterdeck-update."""
    disk = scratch / "disk.img"
    with disk.open("wb") as file:
        file.truncate(DISK_SECTORS * SECTOR_BYTES)
    table = "".join(f"{part.number}: start={part.start}, size={part.sectors}, name={label}, {part.fields}\n"
                    for label, part in LAYOUT.items())
    subprocess.run(["sfdisk", "--quiet", "--no-reread", "--no-tell-kernel", disk], input="label: gpt\n" + table,
                   text=True, check=True)
    for label in ("OEM", "ROOT"):
        part = LAYOUT[label]
        extended = f"offset={part.start * SECTOR_BYTES},root_owner=0:0"
        subprocess.run(["mke2fs", "-q", "-F", "-t", "ext4", "-L", label, "-E", extended, disk, f"{part.sectors // 2}k"],
                       check=True)
    _install_grub_for_bios(base, disk)
    _fill_efi_partition(base, disk, tool, scratch)
    subprocess.run([tool, "release", "install", "--disk", disk, "--partition", str(LAYOUT["USR-A"].number), release],
                   stdout=subprocess.DEVNULL, check=True)
    return disk
