#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
# Unpacks Debian's packages of another architecture, with their dependencies, into DIR. Nothing is installed or run.
# DIR/DEBIAN holds the libraries' symbols and shlibs files, where dpkg-shlibdeps finds them.
set -euo pipefail
[ $# -ge 3 ] || { echo "usage: packaging/sysroot.sh DIR ARCHITECTURE PACKAGE..." >&2; exit 2; }
target=$(realpath -m "$1") architecture=$2
shift 2
# Qt's generators run on this machine, and must be of the same version as its headers.
recipe="$architecture $* $(dpkg-query -W -f='${Version}' qt6-base-dev-tools)"
[ "$(cat "$target/DEBIAN/recipe" 2>/dev/null)" != "$recipe" ] || exit 0

# shellcheck disable=SC2016
mapfile -t sources < <(apt-get indextargets --format 'deb $(REPO_URI) $(RELEASE) main' 'Origin: Debian' \
    'Component: main' 'Created-By: Packages' | grep -v backports | sort -u)
[ ${#sources[@]} -gt 0 ] || { echo "$0: apt has no package lists for Debian. Run apt-get update." >&2; exit 1; }
mapfile -t proxies < <(apt-config dump | sed -n 's/^Acquire::http.*::Proxy/--aptopt=&/p')

mkdir -p "$(dirname "$target")"
scratch=$(mktemp -d "$target.XXXXXX")
trap 'rm -rf "$scratch"' EXIT
# shellcheck disable=SC2016
mmdebstrap --mode=chrootless --variant=extract --architectures="$architecture" --include="$*" "${proxies[@]}" \
    --extract-hook='cp -l "$1"/var/cache/apt/archives/*.deb "$1"/..' \
    "$(. /etc/os-release && echo "$VERSION_CODENAME")" "$scratch/all" "${sources[@]}" </dev/null >&2

# Only headers and libraries are kept, because qemu-user prefers any file in DIR to this machine's.
root=$scratch/root
mkdir -p "$root"/{DEBIAN,usr/lib,usr/share}
ln -s usr/lib "$root/lib"
# Clang reports the C++ headers as lib/gcc/.../../include. Ninja shortens that as text, and would always rebuild.
ln -s usr/include "$root/include"
[ ! -d "$scratch/all/lib" ] || [ -L "$scratch/all/lib" ] || cp -al "$scratch/all/lib/." "$root/usr/lib"
cp -al "$scratch"/all/usr/{include,lib} "$root/usr"
cp -al "$scratch"/all/usr/share/{cmake,pkgconfig} "$root/usr/share"
find "$root" -type l -lname '/*' -printf '%p\0%l\0' | while read -rd '' link && read -rd '' destination; do
    ln -sfnr "$root$destination" "$link"
done
for package in "$scratch"/*.deb; do
    rm -rf "$scratch/control"
    dpkg-deb --control "$package" "$scratch/control"
    for file in symbols shlibs; do
        [ ! -f "$scratch/control/$file" ] || cat "$scratch/control/$file" >>"$root/DEBIAN/$file"
    done
done
echo "$recipe" >"$root/DEBIAN/recipe"
rm -rf "$target"
mv "$root" "$target"
