# SPDX-License-Identifier: GPL-3.0-or-later
# The start of every initrd. Any failure ends process 1, so the kernel panics and reboots.
set -eu
/busybox mkdir -p /bin /dev /proc /sys /run /tmp /mnt
/busybox --install -s /bin
export PATH=/bin LANG=C.UTF-8
mount -t devtmpfs devtmpfs /dev
mount -t proc proc /proc
mount -t sysfs sysfs /sys

fail() { echo "quarterdeck: $*"; exit 1; }

# The value of quarterdeck.NAME on the kernel command line.
parameter() { tr ' ' '\n' </proc/cmdline | sed -n "s/^quarterdeck\\.$1=//p" | tail -n 1; }

# The kernel's name of a partition of the boot disk, such as vda3.
partition() { basename "$(dirname "$(grep -lx "$1" /sys/class/block/"$disk"/*/partition)")"; }

load_drivers() { cat /sys/bus/*/devices/*/modalias 2>/dev/null | sort -u | xargs modprobe -qa 2>/dev/null || true; }

# usage: find_device NAME=VALUE. Loads drivers until the device appears: each one can reveal further devices.
find_device() {
    for _ in $(seq 300); do
        load_drivers
        ! /blkid --list-one --output device --match-token "$1" || return 0
        sleep 0.2
    done
    return 1
}

# Sets $disk to the kernel's name of the boot disk.
start_boot() {
    # The kernel reboots after this time unless systemd has taken over the watchdog.
    modprobe softdog soft_margin=300
    echo >/dev/watchdog
    modprobe squashfs
    found=$(find_device "PARTUUID=$(parameter disk)") || fail "cannot find the boot disk"
    disk=$(basename "$(dirname "$(readlink -f "/sys/class/block/${found#/dev/}")")")
}
