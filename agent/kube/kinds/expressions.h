// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/admission/field.h"
#include "agent/kube/cel/session.h"

/// Validation of the CEL expressions in definitions, policies and webhooks. A fault that the
/// `previous` object already had causes only a warning, so that the object can be updated.
namespace qd::kube::kinds {

/// What every expression of a policy or a webhook can use.
cel::Declarations requestDeclarations();

/// `wanted` may be Dyn. Empty if the expression is invalid.
std::optional<cel::Checked> checkExpression(
    cel::Session &session, const admission::Field &expression,
    const cel::Declarations &declarations, cel::Tag wanted);
void checkRuleMessage(const admission::Field &message);
void checkMatchConditions(
    cel::Session &session, const admission::Field &conditions,
    const cel::Declarations &declarations);
void checkWebhookConditions(const admission::Field &configuration, const QJsonObject &previous);
void checkDefinitionRules(const admission::Field &definition, const QJsonObject &previous);

} // namespace qd::kube::kinds
