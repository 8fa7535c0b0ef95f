// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/state.h"
#include "shared/protocol/application/revisions.h"

/// An application's stored revisions, as the agent's cache has them.
namespace qd::kube {

inline bool isApplicationRevision(const Object &object)
{
    return object.key.kind == Kind::Secret && object.labels.value("owner") == u"quarterdeck" &&
           stringAt(object.json, "type") == u"quarterdeck/revision";
}

/// 0 for null.
inline int revisionNumberOf(const ObjectPtr &secret)
{
    return secret ? secret->labels.value("version").toInt() : 0;
}

/// Their Secrets, newest first. Empty if the application is not deployed.
inline QList<ObjectPtr>
revisionSecretsOf(const State &state, const QString &ns, const QString &name)
{
    QList<ObjectPtr> found;
    for (const ObjectPtr &secret : state.inNamespace(Kind::Secret, ns)) {
        if (secret->labels.value("name") == name && isApplicationRevision(*secret))
            found += secret;
    }
    std::ranges::sort(found, std::greater(), revisionNumberOf);
    return found;
}

} // namespace qd::kube
