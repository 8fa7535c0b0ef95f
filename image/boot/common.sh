# SPDX-License-Identifier: GPL-3.0-or-later
# The start of both initrds. Any failure ends process 1, so the kernel panics and reboots.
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

# Loads drivers until the disk appears: each one can reveal further devices.
find_disk() {
    for _ in $(seq 300); do
        cat /sys/bus/*/devices/*/modalias 2>/dev/null | sort -u | xargs modprobe -qa 2>/dev/null || true
        if found=$(/blkid --list-one --output device --match-token "PARTUUID=$(parameter disk)"); then
            basename "$(dirname "$(readlink -f "/sys/class/block/${found#/dev/}")")"
            return
        fi
        sleep 0.2
    done
    return 1
}

# The kernel reboots after this time unless systemd has taken over the watchdog.
modprobe softdog soft_margin=300
echo >/dev/watchdog
modprobe squashfs
disk=$(find_disk) || fail "cannot find the boot disk"
