// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/registry/engine/decision.h"

/// Which admission webhooks a write concerns, and the messages exchanged with them. Pure.
namespace qd::kube::registry {

struct Review {
    Key key;
    QString operation; ///< "CREATE", "UPDATE" or "DELETE"
    WriteOptions options;
    QJsonObject object = {}; ///< empty for a deletion
    QJsonObject previous = {};
    QStringList warnings = {}; ///< from the webhooks
};

struct Webhook {
    QJsonObject json;
    QString version; ///< of the kind, in which it receives objects

    QString name() const { return stringAt(json, "name"); }
};

/// The webhooks of one kind of configuration whose rules match, in the order of their calls.
QList<Webhook> webhooksFor(const State &state, Kind configurations, const Review &review);
/// By the webhook's namespace and object selectors.
bool selectsObject(const State &state, const Webhook &hook, const Review &review);

QJsonObject reviewRequest(const Webhook &hook, const Review &review);
/// The field "response". An error is a failure of the call, to which failurePolicy applies.
Result<QJsonObject> parseReviewResponse(const QByteArray &body, const QString &uid);
/// Adds the warnings and, if `mayMutate`, applies the patch. Fails if the webhook has denied.
Result<void> applyReviewResponse(
    const Webhook &hook, const QJsonObject &response, bool mayMutate, Review &review);

} // namespace qd::kube::registry
