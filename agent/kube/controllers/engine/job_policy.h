// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/controllers/engine/index_set.h"
#include "agent/kube/core/object.h"

/// A Job's podFailurePolicy, successPolicy and backoffLimitPerIndex.
namespace qd::kube::controllers {

struct FailureVerdict {
    enum class Action { Count, Ignore, FailIndex, FailJob };
    Action action = Action::Count;
    QString message = {};
};

/// By the first rule that matches a failed pod.
FailureVerdict judgeFailure(const QJsonObject &job, const Object &pod);
/// The position of the first rule of the successPolicy that is met.
std::optional<qsizetype> metSuccessRule(const QJsonObject &job, const IndexSet &completed);

/// How often an index had failed before a pod was created. The pod's annotations are the only
/// record.
struct IndexFailures {
    qint64 counted = 0;
    qint64 ignored = 0;

    static IndexFailures of(const QJsonObject &pod);
    void writeTo(QJsonObject &pod) const;
    qint64 total() const { return counted + ignored; }
};

} // namespace qd::kube::controllers
