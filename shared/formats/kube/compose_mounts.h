// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/string_utils.h"

/// What the Compose converter and the kubelet agree on about mounts.
namespace qd::kube::composepod {

/// On a Secret: a JSON object with [MODE, USER, GROUP] by the paths of a volume's items. A path
/// that ends with a slash is a directory. It is not on the pod, so a change replaces none.
inline constexpr const char *kFileAccess = "quarterdeck/file-access";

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
