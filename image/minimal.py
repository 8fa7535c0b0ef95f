# SPDX-License-Identifier: GPL-3.0-or-later
"""What the minimal variant leaves out of the base. Both variants are made from the same archive."""
import re
import shutil
import subprocess
from pathlib import Path
from typing import Iterable, Mapping

import base
import icu
from system import Base, write

# Left out with everything that only they depend on.
PACKAGES = {
    "docker.io", "bpftrace",
    # Only the build or a package manager runs these.
    "grub-pc-bin", "grub-efi-amd64-bin", "tiny-initramfs", "busybox-static", "kexec-tools", "dpkg", "perl", "perl-base",
    # Libraries depend on these, for functions that no program here calls.
    "shared-mime-info", "dirmngr", "gpgsm", "gnupg-utils", "gpg-wks-client", "gpg-wks-server",
}
FILES = re.compile("|".join((
    r"usr/lib/cni/(?!(bridge|host-local|loopback|portmap)$).*",
    r"usr/lib/udev/hwdb\.(bin|d/.*)", r"usr/lib/systemd/system/(.*/)?systemd-hwdb-update\.service",
    r"usr/lib/x86_64-linux-gnu/gconv/(?!(UTF-|UNICODE|ISO8859-1\.|gconv-modules)).*",
    r"usr/share/(mime|bash-completion|zsh|fish|vim|zoneinfo/(right|posix))/.*",
    r"etc/systemd/system/.*/docker\.socket")))
# The kernel modules that stay, with those that they depend on.
MODULES = re.compile("|".join((
    r"(arch/x86/(crypto|kernel)|crypto|lib/crypto|block)/.*",
    r"fs/(ext4|xfs|fat|isofs|udf|squashfs|overlayfs|fuse|nfs|autofs|configfs|efivarfs)/.*", r"fs/binfmt_misc\.ko",
    r"fs/nls/nls_(ascii|cp437|iso8859-1|utf8)\.ko",
    r"net/(netfilter|ipv4|ipv6|bridge|8021q|unix|packet|netlink|sunrpc|vmw_vsock)/.*",
    r"net/sched/(sch_(fq|fq_codel|htb|ingress|tbf)|cls_(bpf|u32)|act_mirred)\.ko",
    r"drivers/(virtio|hv|xen|acpi|cpufreq|nvme/host|mmc/core|char/hw_random|input/serio)/.*",
    r"drivers/net/([^/]*|(wireguard|vxlan|bonding|ipvlan|hyperv|vmxnet3)/.*|phy/(realtek|broadcom|marvell)\.ko)",
    r"drivers/net/ethernet/(amazon|google|microsoft|realtek|intel/(e1000e?|igb|igbvf|igc|ixgbe|ixgbevf))/.*",
    r"drivers/.*/(tg3|virtio_\w+|xen-blkfront|loop|zram|dm-mod|dm-crypt|raid1|sd_mod|sr_mod|hv_storvsc|vmw_pvscsi"
    r"|mptspi|mpt3sas|megaraid_sas|smartpqi|ahci|ata_piix|ata_generic|sdhci-(pci|acpi)|[eoux]hci-(pci|hcd)|usb-storage"
    r"|uas|usbhid|hid-generic|hid-hyperv|evdev|softdog|i6300esb|iTCO_wdt|qemu_fw_cfg|coretemp|k10temp)\.ko")))


def _closure(roots: Iterable[str], edges: Mapping[str, list[str]]) -> set[str]:
    found, pending = set(), list(roots)
    while pending:
        name = pending.pop()
        if name not in found and name in edges:
            found.add(name)
            pending += edges[name]
    return found


def omitted_packages(debian: Base) -> set[str]:
    stanzas = debian.read("var/lib/dpkg/status").decode().strip().split("\n\n")
    packages = [dict(re.findall(r"^([\w-]+): (.*)", stanza, re.MULTILINE)) for stanza in stanzas]
    installed = {package["Package"] for package in packages}

    def names(package: dict[str, str], *fields: str) -> list[str]:
        return re.findall(r"(?:^|[,|] )([\w.+-]+)", ", ".join(package.get(field, "") for field in fields))

    edges: dict[str, list[str]] = {}
    for package in packages:
        if package["Package"] not in PACKAGES:
            edges.setdefault(package["Package"], []).extend(names(package, "Pre-Depends", "Depends"))
            for virtual in names(package, "Provides"):
                edges.setdefault(virtual, []).append(package["Package"])
    essential = [package["Package"] for package in packages if package.get("Essential") == "yes"]
    return installed - _closure([*essential, *base.package_names()], edges)


def _omitted_files(debian: Base) -> set[str]:
    packages = omitted_packages(debian)
    omitted = {name for name in debian.members if FILES.fullmatch(name)}
    for name in debian.members:
        listing = re.fullmatch(r"var/lib/dpkg/info/([^:]*)(:\w+)?\.list", name)
        if listing and listing[1] in packages:
            paths = debian.read(name).decode().splitlines()
            omitted |= {re.sub(r"^/(?=s?bin/|lib)", "/usr/", path)[1:] for path in paths}
        elif re.fullmatch(r"usr/lib/modules/[^/]*/modules\.dep", name):
            lines = [re.findall(r"kernel/([^\s:]+)", line) for line in debian.read(name).decode().splitlines()]
            edges = {line[0]: line[1:] for line in lines}
            unused = edges.keys() - _closure(filter(MODULES.fullmatch, edges), edges)
            omitted |= {name.replace("modules.dep", f"kernel/{module}") for module in unused}
    return {name for name in omitted if name in debian.members and not debian.members[name].isdir()}


def _add_module_indexes(debian: Base, omitted: set[str], usr: Path, scratch: Path) -> None:
    """Otherwise udev would log an error for each device whose driver is left out."""
    for name, member in debian.members.items():
        if name.startswith("usr/lib/modules/") and member.isfile() and name not in omitted:
            write(scratch / name.removeprefix("usr/"), debian.read(name))
    [modules] = (scratch / "lib/modules").iterdir()
    subprocess.run(["depmod", "--basedir", scratch, modules.name], check=True)
    shutil.copytree(modules, usr / "lib/modules" / modules.name, ignore=shutil.ignore_patterns("kernel"))


def reduce(debian: Base, usr: Path, scratch: Path) -> set[str]:
    """Adds the variant's own files to `usr`, and returns the members of the base to leave out."""
    omitted = _omitted_files(debian)
    _add_module_indexes(debian, omitted, usr, scratch / "modules")
    icu.add_reduced_data(debian, usr, scratch / "icu")
    # For huge pages, the kernel would keep over 100 MiB of a 1 GiB node from programs.
    parameters = usr / "boot/parameters"
    parameters.write_text(parameters.read_text().strip() + " transparent_hugepage=never\n")
    return omitted
