# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds the installer: an ISO that boots by BIOS or UEFI, from a CD or a USB stick."""
import shutil
import subprocess
from pathlib import Path
from typing import Optional

from base import HERE
from system import Base, make_initrd, write

LABEL = "QUARTERDECK_INSTALL"  # boot/installer finds the medium by it


def make_iso(base: Base, disk: Path, cloud_config: Optional[Path], scratch: Path) -> Path:
    """Returns a file in `scratch`. `disk` is from disk.make_disk()."""
    tree = scratch / "iso"
    files = tree / "quarterdeck"
    write(files / "vmlinuz", base.read("usr/boot/vmlinuz"))
    write(files / "initrd.img", make_initrd(base, "installer", [], scratch / "installer"))
    write(files / "eltorito.img", base.read("usr/boot/grub/eltorito.img"))
    shutil.copy(HERE / "boot/iso-grub.cfg", files / "grub.cfg")
    if cloud_config:
        shutil.copy(cloud_config, files / "user_data")
    # A squashfs keeps the disk image sparse.
    subprocess.run(["mksquashfs", disk, files / "disk.squashfs", "-quiet", "-no-progress", "-no-xattrs", "-all-root",
                    "-comp", "zstd", "-Xcompression-level", "1"], check=True)
    write(scratch / "iso-efi/EFI/BOOT/BOOTX64.EFI", base.read("usr/boot/grub/iso.efi"))
    write(scratch / "mbr.img", base.read("usr/boot/grub/boot_hybrid.img"))
    for command in (["mformat", "-i", "efi.img", "-C", "-f", "2880", "::"],
                    ["mcopy", "-i", "efi.img", "-s", "iso-efi/EFI", "::"],
                    ["xorriso", "-report_about", "WARNING", "-as", "mkisofs", "-r", "-V", LABEL, "-o", "installer.iso",
                     "--grub2-mbr", "mbr.img", "-partition_offset", "16", "-append_partition", "2", "0xef", "efi.img",
                     "-b", "quarterdeck/eltorito.img", "-no-emul-boot", "-boot-load-size", "4", "-boot-info-table",
                     "--grub2-boot-info", "-eltorito-alt-boot", "-e", "--interval:appended_partition_2:all::",
                     "-no-emul-boot", "iso"]):
        subprocess.run(command, cwd=scratch, check=True)
    return scratch / "installer.iso"
