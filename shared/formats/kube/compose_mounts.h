// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/string_utils.h"

/// What the Compose converter and the kubelet agree on about mounts.
namespace qd::kube::composepod {

/// On a Secret: a JSON object with [MODE, USER, GROUP] by the paths of a volume's items. A path
/// that ends with a slash is a directory. It is not on the pod, so a change replaces none.
inline constexpr const char *kFileAccess = "quarterdeck/file-access";
/// On a headless Service: a JSON object with the directories that are mounted from outside the
/// project's claim, relative to the project. True stands for in place, and false for a Secret.
inline constexpr const char *kUnshared = "quarterdeck/unshared-directories";
/// On the project's claim: the node from whose disk the project's directories are mounted.
inline constexpr const char *kInPlace = "quarterdeck/in-place";
/// "true" on a claim whose data was written under whole host names, and on the workloads, from
/// which the claims for images' volumes inherit it.
inline constexpr const char *kFullHostnames = "quarterdeck/full-hostnames";

/// Whether any author of a pod may set this option. Others could choose the node's credentials.
inline bool isPlainNfsOption(const QString &option)
{
    return matchesWhole(
        option, "r[ow]|hard|soft|softerr|a?sync|tcp|udp|[bf]g|defaults|_netdev|nofail|sec=sys|"
                "no(suid|dev|exec|resvport)|(no)?(lock|ac|acl|cto|intr|fsc|(dir|rel)?atime)|"
                "((nfs)?vers|minorversion|[rw]size|timeo|retrans|(mount)?(port|proto)|nconnect|"
                R"(actimeo|ac(reg|dir)(min|max)|local_lock|lookupcache)=[\w.]{1,16})");
}

} // namespace qd::kube::composepod
