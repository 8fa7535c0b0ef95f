# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=bash
# Opening \\HOST\SHARE signs the user in to that host, and a script has no permission for it. Imports, source maps and
# tsconfig.json can all name one, so esbuild gets only drives and the share that the script is on.
cat >internal/fs/local.go <<'GO'
package fs

import ("os"; "path/filepath"; "strings")

func local(path string) string {
	own, _ := os.Getwd()
	if entry := os.Args[len(os.Args)-1]; filepath.IsAbs(entry) {
		own = entry
	}
	if volume := filepath.VolumeName(path); len(volume) > 2 && !strings.EqualFold(volume, filepath.VolumeName(own)) {
		return ""
	}
	return path
}
GO
sed -Ei 's/(os\.(Open|Stat|Lstat|ReadFile)|ioutil\.ReadFile|zip\.OpenReader)\((\w+)\)/\1(local(\3))/' internal/fs/*.go
mkdir -p ../go/src/github.com/evanw
ln -sfn "$PWD" ../go/src/github.com/evanw/esbuild
GOOS=windows GOARCH=amd64 GO111MODULE=off GOPATH="${PWD%/*}/go:/usr/share/gocode" GOCACHE="${PWD%/*}/build" \
    go build -p "$JOBS" -trimpath -ldflags "-s -w" -o "$PREFIX/bin/esbuild.exe" github.com/evanw/esbuild/cmd/esbuild
