// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/cel/session.h"
#include "agent/kube/registry/engine/admission_review.h"

namespace qd::kube::registry {

/// What the expressions of policies and webhooks see of one request, in one version of its kind.
/// The state and the session must outlive it.
class ReviewScope {
public:
    /// The review's objects have that version.
    ReviewScope(
        const State &state, cel::Session &session, const Review &review, const QString &version);

    /// Sets `params` and `variables` for the following expressions.
    void enterPolicy(const QJsonValue &params, const QList<QJsonObject> &variables);

    Result<cel::Value> evaluate(const QString &expression);
    QString evaluateMessage(const QString &expression);
    /// A false condition overrides the errors of the others.
    Result<bool> matches(const QList<QJsonObject> &conditions);
    void spend(qint64 steps) { m_session.budget.spend(steps); }
    bool isExhausted() const { return m_session.budget.isExhausted(); }

private:
    std::optional<cel::Value> lookUp(const QString &name);

    cel::Session &m_session;
    QHash<QString, QJsonValue> m_inputs;
    QHash<QString, cel::Value> m_values;    ///< of the inputs that have been used
    QHash<QString, QString> m_expressions;  ///< of the policy's variables
    QHash<QString, cel::Value> m_variables; ///< of those that have been used
};

} // namespace qd::kube::registry
