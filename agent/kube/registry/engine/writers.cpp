// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/registry/engine/writers.h"

#include "agent/kube/core/application_records.h"
#include "agent/kube/kinds/storage.h"
#include "shared/formats/kube/status.h"
#include "shared/protocol/application/point.h"
#include "shared/protocol/application/workloads.h"

namespace qd::kube::registry {
namespace {

/// An automatic rollback applies its objects before it records them, so the last two count.
qint64 allowedReplicasOf(const State &state, const Key &key, const QJsonObject &workload)
{
    const QString application = deploy::ownerOf(workload).section(u'/', 1);
    qint64 replicas = 0;
    for (const ObjectPtr &secret : revisionSecretsOf(state, key.ns, application).mid(0, 2)) {
        const auto revision = deploy::decodeRevision(secret->json).value_or(deploy::Revision());
        const auto version = definition::versionIn(QList<deploy::Revision>(1, revision));
        if (version)
            replicas = std::max(replicas, definition::definedReplicasOf(*version, workload));
    }
    return replicas;
}

} // namespace

Result<void> checkWriters(
    const State &state, const Key &key, const QJsonObject &object, const QJsonObject &previous,
    const WriteOptions &options)
{
    const qint64 replicas = integerAt(object, "spec.replicas");
    // The Deployment's controller is the only one that may scale a ReplicaSet up.
    const bool isSet = key.kind == Kind::ReplicaSet && !options.user.name.isEmpty();
    if ((key.kind != Kind::Deployment && !isSet) ||
        replicas <= integerAt(previous, "spec.replicas") ||
        !matchesWhole(annotationOf(previous, deploy::kSourceAnnotation), "compose|form"))
        return {};
    // A plan is tried before its revision is recorded.
    const bool isPlan = options.dryRun && !options.scale && options.manager == u"quarterdeck";
    if (!isSet && (isPlan || replicas <= 1))
        return {};

    QList<QJsonObject> claims;
    for (const ObjectPtr &claim : state.inNamespace(kinds::kClaim, key.ns))
        claims += claim->json;
    const QString limit = applications::singleWriterOf(object, claims);
    if (limit.isEmpty() || (!isSet && replicas <= allowedReplicasOf(state, key, previous)))
        return {};
    return fail(
        forbiddenError(key, limit + "; if that is intended, set the replicas in its source"));
}

} // namespace qd::kube::registry
