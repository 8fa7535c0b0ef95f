// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/kube/client.h"
#include "shared/formats/kube/json.h"
#include "shared/formats/kube/status.h"

namespace qd::project {

/// On the record of an adoption that has stopped the original, and has neither ended nor been
/// undone.
inline constexpr const char *kUnfinishedAdoption = "quarterdeck/unfinished";
/// In that record: the workloads that were pulled for since, separated by spaces.
inline constexpr const char *kPulledPath = "data.pulled";

inline QString adoptionRecordName(const QString &application)
{
    return "quarterdeck." + application + ".adoption";
}

/// Before a first deployment, which would start on partial copies and without Docker's settings.
inline Task<> refuseUnfinishedAdoption(kubeclient::Client client, QString ns, QString application)
{
    const QString name = adoptionRecordName(application);
    const auto record = co_await client.get(kube::resourceOf(kube::Kind::ConfigMap), ns, name);
    if (!record && !kube::hasReason(record.error(), "NotFound") &&
        !kube::hasReason(record.error(), "Forbidden"))
        co_return fail(record.error());
    if (!record || kube::annotationOf(*record, kUnfinishedAdoption).isEmpty())
        co_return {};
    co_return fail(
        code::conflict, "The adoption of " + application +
                            " is unfinished; run qdctl compose adopt again. To abandon it, delete "
                            "its claims and the ConfigMap " +
                            name);
}

} // namespace qd::project
