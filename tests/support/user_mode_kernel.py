# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds User-Mode Linux from Debian's source, once. Debian's own build lacks IPv4 nftables and WireGuard."""
import hashlib
import os
import shutil
import subprocess
import tempfile
from pathlib import Path

import debian_root

SOURCE_PACKAGE = "linux-source-6.1"
ENABLED = """
AUTOFS_FS BLK_CGROUP BLK_DEV_DM BLK_DEV_DRBD BLK_DEV_LOOP BPF_SYSCALL BRIDGE BRIDGE_NETFILTER
CC_OPTIMIZE_FOR_PERFORMANCE CFS_BANDWIDTH CGROUPS CGROUP_BPF CGROUP_FREEZER CGROUP_PIDS CGROUP_SCHED CRYPTO_HMAC
CRYPTO_SHA256 DEBUG_INFO_NONE DEVTMPFS DEVTMPFS_MOUNT DM_FLAKEY DUMMY EXT4_FS EXT4_FS_POSIX_ACL EXT4_FS_SECURITY
FAIR_GROUP_SCHED FHANDLE HOSTFS INET_DIAG IPC_NS IPV6 IP_ADVANCED_ROUTER IP_MULTIPLE_TABLES KEYS MAGIC_SYSRQ MD MEMCG
NAMESPACES NETFILTER NETFILTER_ADVANCED NETFILTER_XTABLES NETFILTER_XT_MARK NETFILTER_XT_MATCH_ADDRTYPE
NETFILTER_XT_MATCH_COMMENT NETFILTER_XT_MATCH_CONNTRACK NETFILTER_XT_MATCH_MULTIPORT NETFILTER_XT_NAT
NETFILTER_XT_TARGET_MASQUERADE NET_NS NFT_COMPAT NFT_CT NFT_FIB_INET NFT_FIB_IPV4 NFT_FIB_IPV6 NFT_HASH NFT_LIMIT
NFT_LOG NFT_MASQ NFT_NAT NFT_NUMGEN NFT_REDIR NFT_REJECT NF_CONNTRACK NF_CONNTRACK_BRIDGE NF_CONNTRACK_MARK
NF_CT_NETLINK NF_NAT NF_TABLES NF_TABLES_BRIDGE NF_TABLES_INET NF_TABLES_IPV4 NF_TABLES_IPV6 OVERLAY_FS PID_NS
POSIX_MQUEUE PSI SECCOMP SECCOMP_FILTER TMPFS TMPFS_POSIX_ACL TMPFS_XATTR TUN UML_NET_TUNTAP UML_RANDOM UNIX_DIAG
USER_NS UTS_NS VETH VXLAN WIREGUARD
""".split()
# With VMAP_STACK, a TLB flush can unmap the running stack, which hangs the kernel.
DISABLED = """
BLK_DEV_UBD_SYNC CC_OPTIMIZE_FOR_SIZE DEBUG_INFO_DWARF_TOOLCHAIN_DEFAULT REISERFS_FS SYSFS_DEPRECATED VMAP_STACK
""".split()
# This kernel saves 2,696 bytes of a process's extended registers, but the host restores only its whole XSAVE area,
# which is larger on a CPU with AMX. The rest is unused, and the host ignores any excess.
PAD_REGISTERS = """
#include <elf.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>
#include <linux/ptrace.h>
long ptrace(int request, int pid, long address, struct iovec *data)
{
    static char area[32768];
    struct iovec padded = {area, sizeof area};
    long word;
    if (request >= PTRACE_PEEKTEXT && request <= PTRACE_PEEKUSR)
        return syscall(SYS_ptrace, request, pid, address, &word) < 0 ? -1 : word;
    if (request == PTRACE_SETREGSET && (int)address == NT_X86_XSTATE) {
        memcpy(area, data->iov_base, data->iov_len);
        data = &padded;
    }
    return syscall(SYS_ptrace, request, pid, address, data);
}
"""


def build_preload(library: Path) -> Path:
    """For the kernel's LD_PRELOAD."""
    subprocess.run(["gcc", "-O2", "-shared", "-fPIC", "-Wl,-z,now", "-o", library, "-xc", "-"], input=PAD_REGISTERS,
                   text=True, check=True)
    return library


def kernel() -> Path:
    """The program. The first call needs the network, flex, bison and bc."""
    options = [*(f"--enable {name}" for name in ENABLED), *(f"--disable {name}" for name in DISABLED)]
    digest = hashlib.sha256(" ".join([SOURCE_PACKAGE, *options]).encode()).hexdigest()[:12]
    path = debian_root.CACHE.parent / f"linux-um-{digest}"
    if not path.exists():
        package, = debian_root.download([SOURCE_PACKAGE], "bookworm")
        jobs = os.environ.get("QD_JOBS") or len(os.sched_getaffinity(0))
        script = f"""dpkg-deb --fsys-tarfile "$0" | tar -xO ./usr/src/{SOURCE_PACKAGE}.tar.xz | tar -xJ --strip=1
            make -s ARCH=um defconfig
            scripts/config {" ".join(options)}
            make -s ARCH=um olddefconfig
            make -s ARCH=um -j{jobs} linux"""
        with tempfile.TemporaryDirectory(dir=path.parent) as scratch:
            subprocess.run(["sh", "-ec", script, package], cwd=scratch, check=True)
            shutil.move(f"{scratch}/vmlinux", path)
    return path


if __name__ == "__main__":
    print(kernel())
