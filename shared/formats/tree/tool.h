// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

/// How a client reaches the tools that every node has.
namespace qd::tree {

/// As the program of an exec, it runs the tool in any container.
inline constexpr const char *kToolCommand = "quarterdeck-files";
/// Starts an optional last argument of the tool's "write": the bytes that the agent reserves first.
inline constexpr const char *kRoomOption = "--room=";
/// As the program of an exec, it takes what Kubernetes' request lacks:
/// USER DIRECTORY NAME=VALUE... -- COMMAND...; "-" is the container's user or directory.
inline constexpr const char *kExecCommand = "quarterdeck-exec";
/// An image with nothing but the tool, which the kubelet provides.
inline constexpr const char *kToolImage = "quarterdeck.invalid/files";
/// The program in that image. Its first argument is "files".
inline constexpr const char *kToolPath = "/.quarterdeck";

} // namespace qd::tree
