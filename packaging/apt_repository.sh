#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
# Makes a directory of packages a signed, flat apt repository. Its public key is quarterdeck.gpg.
# QD_APT_KEY names a key of the caller's keyring. Without it, a key is created once and kept.
set -euo pipefail
[ $# -eq 1 ] || { echo "usage: packaging/apt_repository.sh DIR" >&2; exit 2; }
cd "$1"

key=${QD_APT_KEY:-Quarterdeck packages}
if [ -z "${QD_APT_KEY:-}" ]; then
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

dpkg-scanpackages --multiversion . 2>/dev/null >Packages
cat >Release <<RELEASE
Origin: Quarterdeck
Label: Quarterdeck
Date: $(date --utc --rfc-email)
SHA256:
 $(sha256sum <Packages | cut -d' ' -f1) $(stat --format=%s Packages) Packages
RELEASE
gpg --yes --local-user "$key" --digest-algo SHA256 --clearsign --output InRelease Release
gpg --yes --output quarterdeck.gpg --export "$key"
