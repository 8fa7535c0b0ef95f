// SPDX-License-Identifier: GPL-3.0-or-later

// Stands in for helm.exe, of which Debian has no package. It reads the kubeconfig and runs its credential plug-in with
// Go's library, as helm does. desktop.py then runs the command with Linux's helm.
package main

import (
	"encoding/json"
	"io"
	"net"
	"os"
	"os/exec"
	"regexp"
	"strings"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func main() {
	request := map[string]any{"arguments": os.Args[1:], "input": string(must(io.ReadAll(os.Stdin)))}
	for _, argument := range os.Args {
		if path, found := strings.CutPrefix(argument, "--kubeconfig="); found {
			config := must(os.ReadFile(path))
			var plugin struct {
				Command string
				Args    []string
			}
			must(0, json.Unmarshal(regexp.MustCompile(`"exec":(.*?})`).FindSubmatch(config)[1], &plugin))
			request["config"] = string(config)
			request["credential"] = string(must(exec.Command(plugin.Command, plugin.Args...).Output()))
		}
	}
	server := must(net.Dial("tcp", os.Getenv("QD_HELM_SERVER")))
	must(0, json.NewEncoder(server).Encode(request))
	var result struct {
		Output, Errors string
		Status         int
	}
	must(0, json.NewDecoder(server).Decode(&result))
	os.Stdout.WriteString(result.Output)
	os.Stderr.WriteString(result.Errors)
	os.Exit(result.Status)
}
