#!/bin/sh
# SPDX-License-Identifier: GPL-3.0-or-later
# Turns subnet.env into options for dockerd, with the command line of flannel's script of this name.
# Like the agent, it gives Docker the lower half of the subnet; the upper half is the native runtime's.
set -eu

usage() {
    cat >&2 <<TEXT
usage: $0 [-f FILE] [-d FILE] [-i] [-c] [-k NAME] [-m]
  -f FILE  read this file (default: /run/flannel/subnet.env)
  -d FILE  write this file (default: /run/docker_opts.env)
  -i       write one DOCKER_OPT_* variable for each option
  -c       write all options in one variable (default: both -i and -c)
  -k NAME  the name of that variable (default: DOCKER_OPTS)
  -m       omit --ip-masq
TEXT
    exit 1
}

input=/run/flannel/subnet.env output=/run/docker_opts.env name=DOCKER_OPTS
individual=false combined=false masquerade=true
while getopts f:d:ick:m option; do
    case $option in
    f) input=$OPTARG ;;
    d) output=$OPTARG ;;
    i) individual=true ;;
    c) combined=true ;;
    k) name=$OPTARG ;;
    m) masquerade=false ;;
    *) usage ;;
    esac
done
[ "$OPTIND" -gt $# ] || usage
$individual || $combined || individual=true combined=true

value() { sed -n "s|^$1=\($2\)\$|\1|p" "$input" | tail -n 1; }
subnet=$(value FLANNEL_SUBNET '[0-9.]*/[1-9][0-9]\{0,1\}')
mtu=$(value FLANNEL_MTU '[0-9]*')
if [ -z "$subnet" ] || [ -z "$mtu" ]; then
    echo "$0: $input has no valid FLANNEL_SUBNET and FLANNEL_MTU; is flanneld.service active?" >&2
    exit 1
fi
length=${subnet#*/}
[ "$length" -gt 29 ] || length=$((length + 1))
bip="--bip=${subnet%/*}/$length"
ipmasq=--ip-masq=true
[ "$(value FLANNEL_IPMASQ true)" != true ] || ipmasq=--ip-masq=false
$masquerade || ipmasq=

{
    if $individual; then
        echo "DOCKER_OPT_BIP=\"$bip\""
        [ -z "$ipmasq" ] || echo "DOCKER_OPT_IPMASQ=\"$ipmasq\""
        echo "DOCKER_OPT_MTU=\"--mtu=$mtu\""
    fi
    ! $combined || echo "$name=\" $bip${ipmasq:+ $ipmasq} --mtu=$mtu\""
} >"$output"
