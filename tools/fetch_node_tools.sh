#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
# Unpacks the Debian packages that the nodes of a local cluster use into DIR, without installing them.
# Installing them would start system-wide daemons, or displace a Docker that the user already has.
set -euo pipefail
[ $# = 1 ] || { echo "usage: $0 DIR" >&2; exit 2; }
target=$(realpath -m "$1")
packages=(docker.io containerd runc tini docker-registry busybox-static kubernetes-client nginx)
programs=(bin/busybox usr/bin/{containerd,docker,docker-init,docker-registry,kubectl} usr/sbin/{dockerd,nginx,runc})
# Debian 13 has moved both clients to packages of their own.
grep -qs '^VERSION_CODENAME=bookworm$' /etc/os-release || packages+=(docker-cli kubectl)

[ "$(cat "$target/packages" 2>/dev/null)" != "${packages[*]}" ] || exit 0
mkdir -p "$(dirname "$target")"
scratch=$(mktemp -d "$target.XXXXXX")
trap 'rm -rf "$scratch"' EXIT
(cd "$scratch" && apt-get -q -o APT::Sandbox::User="$(id -un)" download "${packages[@]}" >&2)
for package in "$scratch"/*.deb; do dpkg-deb --extract "$package" "$scratch/root"; done
# Debian 13's packages have only /usr.
for directory in bin lib; do
    [ -e "$scratch/root/$directory" ] || ln -s "usr/$directory" "$scratch/root/$directory"
done
for program in "${programs[@]}"; do
    [ -x "$scratch/root/$program" ] || { echo "$0: the packages ${packages[*]} do not contain /$program" >&2; exit 1; }
done
echo "${packages[*]}" >"$scratch/root/packages"
rm -rf "$target"
mv "$scratch/root" "$target"
