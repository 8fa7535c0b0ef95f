// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/admission/field.h"

namespace qd::kube::kinds {

extern const Kind kMutatingWebhooks;
extern const Kind kValidatingWebhooks;

void checkWebhookRule(const admission::Field &rule);
void checkWebhookClient(const admission::Field &client);
void checkReviewVersions(const admission::Field &list);

} // namespace qd::kube::kinds
