#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
# Unpacks the Debian packages that the nodes of a local cluster use into DIR, without installing them.
# Installing them would start system-wide daemons, or displace a Docker that the user already has.
set -euo pipefail
[ $# = 1 ] || { echo "usage: $0 DIR" >&2; exit 2; }
target=$(realpath -m "$1")
packages=(docker.io containerd runc tini docker-registry busybox-static kubernetes-client nginx)

[ "$(cat "$target/packages" 2>/dev/null)" != "${packages[*]}" ] || exit 0
mkdir -p "$(dirname "$target")"
scratch=$(mktemp -d "$target.XXXXXX")
trap 'rm -rf "$scratch"' EXIT
(cd "$scratch" && apt-get -q -o APT::Sandbox::User="$(id -un)" download "${packages[@]}" >&2)
for package in "$scratch"/*.deb; do dpkg-deb --extract "$package" "$scratch/root"; done
echo "${packages[*]}" >"$scratch/root/packages"
rm -rf "$target"
mv "$scratch/root" "$target"
