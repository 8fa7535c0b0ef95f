#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
# Writes the manual pages and shell completions that QDCTL generates into SHARE_DIR.
set -euo pipefail

[ $# -eq 2 ] || { echo "usage: packaging/cli_support_files.sh QDCTL SHARE_DIR" >&2; exit 2; }
qdctl=(${QD_EMULATOR:-} "$1") share=$2

mkdir -p "$share"/{man/man1,bash-completion/completions,zsh/vendor-completions,fish/vendor_completions.d}
"${qdctl[@]}" __man "$share/man/man1"
gzip -9nf "$share"/man/man1/qdctl*.1
"${qdctl[@]}" completion bash >"$share/bash-completion/completions/qdctl"
"${qdctl[@]}" completion zsh >"$share/zsh/vendor-completions/_qdctl"
"${qdctl[@]}" completion fish >"$share/fish/vendor_completions.d/qdctl.fish"
