#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
# usage: version.sh BUILD_DIR. Prints the version of its packages and archives.
set -euo pipefail
version=$(sed -n 's/^CMAKE_PROJECT_VERSION:[A-Z]*=//p' "$1/CMakeCache.txt")
# The commit time makes apt treat a later build of the same release as an upgrade.
time=""
if committed=$(git -C "$(dirname "$0")" log -1 --format=%ct 2>/dev/null); then
    time=$(date --utc --date="@$committed" +%Y%m%d.%H%M%S)
fi
if [ -n "${QD_TRIAL:-}" ]; then
    version+="+debug.trial$time" # sorts before "+git", so that every optimized build of the release is an upgrade
else
    version+=${time:++git$time}
fi
# A revision does the same for a rebuild of one commit, whose bundled programs may be newer.
if [[ ! ${QD_REVISION:-1} =~ ^[1-9][0-9]{0,8}$ ]]; then
    echo "Invalid QD_REVISION \"$QD_REVISION\"; expected a number from 1 to 999999999" >&2
    exit 1
fi
echo "$version${QD_REVISION:+.$QD_REVISION}"
