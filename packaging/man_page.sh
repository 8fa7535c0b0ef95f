#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
# Writes the --help of PROGRAM as a manual page into SHARE_DIR. Internal programs get none.
set -euo pipefail

[ $# -eq 2 ] || { echo "usage: packaging/man_page.sh PROGRAM SHARE_DIR" >&2; exit 2; }
name=${1##*/}
case $name in
quarterdeck) summary="graphical console for a Quarterdeck cluster" ;;
quarterdeckd) summary="Quarterdeck node agent" ;;
quarterdeck-unitd) summary="start, supervise and stop the units of a node" ;;
quarterdeck-cloudinit) summary="apply a cloud-config document" ;;
quarterdeck-update) summary="update and administer a node" ;;
quarterdeck-balancer) summary="configure load balancers from the store" ;;
quarterdeck-toolbox) summary="run debugging tools in a container" ;;
*) exit 0 ;;
esac
[ "$(head -c 2 "$1")" != '#!' ] || QD_EMULATOR=""
help=$(${QD_EMULATOR:-} "$1" --help)
mkdir -p "$2/man/man1"
{
    printf '.TH %s 1 "" Quarterdeck\n.SH NAME\n%s \\- %s\n.SH DESCRIPTION\n.nf\n' "${name^^}" "$name" "$summary"
    sed 's/\\/\\e/g; s/-/\\-/g; s/^/\\\&/' <<<"${help//"$1"/$name}"
    printf '.fi\n.SH SEE ALSO\n.BR qdctl (1)\n'
} | gzip -9n >"$2/man/man1/$name.1.gz"
