// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/registry/engine/decision.h"

/// Which admission webhooks a write concerns, and the messages exchanged with them. Pure.
namespace qd::kube::registry {

struct Review {
    Key key;
    QString operation; ///< "CREATE", "UPDATE", "DELETE" or "CONNECT"
    WriteOptions options;
    QJsonObject object = {}; ///< empty for a deletion
    QJsonObject previous = {};
    QStringList warnings = {}; ///< from the webhooks and policies
    /// Set if `object` is not of the key's kind, but describes an action such as "exec".
    QString subresource = {};
};

struct Webhook {
    QJsonObject json;
    QString version; ///< of the kind, in which it receives objects

    QString name() const { return stringAt(json, "name"); }
};

/// Matches a review, which must outlive it, against the rules of webhooks and policies.
class RuleMatcher {
public:
    RuleMatcher(const State &state, const Review &review);
    /// The version of the kind that one of the owner's `rules` matches, by its matchPolicy.
    std::optional<QString> match(const QJsonObject &owner, const char *rules) const;

private:
    const Review &m_review;
    QStringList m_versions;
};

/// The webhooks of one kind of configuration whose rules match, in the order of their calls.
QList<Webhook> webhooksFor(const State &state, Kind configurations, const Review &review);
/// By the owner's namespace and object selectors.
bool selectsObject(const State &state, const QJsonObject &owner, const Review &review);

QJsonObject reviewRequest(const Webhook &hook, const Review &review);
/// The field "response". An error is a failure of the call, to which failurePolicy applies.
Result<QJsonObject> parseReviewResponse(const QByteArray &body, const QString &uid);
/// Adds the warnings and, if `mayMutate`, applies the patch. Fails if the webhook has denied.
Result<void> applyReviewResponse(
    const Webhook &hook, const QJsonObject &response, bool mayMutate, Review &review);

} // namespace qd::kube::registry
