// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/kinds/rbac.h"
#include "shared/net/rpc/methods.h"

/// For the methods that the API server offers to users who are confined to namespaces.
namespace qd::operations {

inline bool isConfined(const rpc::Caller &caller)
{
    return caller.origin.startsWith(kube::rbac::kAccountPrefix);
}

/// On a namespace that has come back from the trash: "NAME CREATED DELETED" for each of its earlier
/// lives, in milliseconds since 1970 and separated by commas.
inline constexpr const char *kEarlierLivesAnnotation = "restore.quarterdeck/earlier-lives";

/// What is older than a namespace belongs to an earlier one, which may have had other users, unless
/// the namespace is that one restored.
inline bool predatesNamespace(const kube::State &state, const QString &ns, qint64 timeMs)
{
    const kube::ObjectPtr found = state.find({kube::Kind::Namespace, {}, ns});
    if (!found)
        return true;
    const auto includesTime = [&](const QString &life) {
        const QStringList words = life.split(u' ');
        return words.first() == ns && timeMs >= words.value(1).toLongLong() &&
               timeMs <= words.value(2).toLongLong();
    };
    return timeMs < kube::parseTime(kube::stringAt(found->json, "metadata.creationTimestamp")) &&
           std::ranges::none_of(
               kube::annotationOf(found->json, kEarlierLivesAnnotation).split(u','), includesTime);
}

} // namespace qd::operations
