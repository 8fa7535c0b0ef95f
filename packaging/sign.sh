#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
# usage: sign.sh --export FILE | --export-secret-keys [--armor] | GPG_ARGUMENT...
# Runs gpg with the key of the packages and archives.
# QD_SIGNING_KEY holds an exported secret key, or QD_APT_KEY names a key of the caller's keyring. Without either, a key
# is created once and kept.
set -euo pipefail

key=${QD_APT_KEY:-Quarterdeck packages}
if [ -v QD_SIGNING_KEY ]; then # a CI system passes a missing secret as an empty variable
    GNUPGHOME=$(mktemp -d)
    export GNUPGHOME
    trap 'gpgconf --kill gpg-agent; rm -rf "$GNUPGHOME"' EXIT
    printf 'batch\npinentry-mode error\n' >"$GNUPGHOME/gpg.conf"
    if ! printf '%s\n' "$QD_SIGNING_KEY" | gpg --quiet --import ||
        ! key=$(gpg --with-colons --list-secret-keys | awk -F: '$1 == "sec" { print $5; n++ } END { exit n != 1 }'); then
        echo "QD_SIGNING_KEY must hold one secret key, as gpg --export-secret-keys --armor prints it." \
            "No new key is created, because nodes reject a changed key." >&2
        exit 1
    fi
elif [ -z "${QD_APT_KEY:-}" ]; then
    export GNUPGHOME=${XDG_DATA_HOME:-$HOME/.local/share}/quarterdeck/apt-key
    install -d -m 700 "$GNUPGHOME"
    exec 9<"$GNUPGHOME"
    flock 9
    trap 'gpgconf --kill gpg-agent' EXIT
    if ! gpg --batch --list-secret-keys "$key" >/dev/null 2>&1; then
        gpg --batch --quiet --passphrase '' --quick-generate-key "$key" ed25519 sign never 9<&-
        echo "Created the repository's signing key in $GNUPGHOME. Keep it for later versions." >&2
    fi
fi

[ "$1" != --export-secret-keys ] || set -- "$@" "$key" # not the caller's other keys
[ "$1" != --export ] || set -- --output "$2" --export "$key"
gpg --yes --local-user "$key" --digest-algo SHA256 "$@" 9<&-
