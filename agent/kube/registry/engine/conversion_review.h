// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/kinds/custom_resources.h"

/// The messages exchanged with a conversion webhook. Pure.
namespace qd::kube::registry {

QJsonObject conversionRequest(const kinds::CustomVersion &target, const QJsonArray &objects);
/// Checks the webhook's response to `objects`. It may change only labels and annotations of the
/// metadata.
Result<QList<QJsonObject>> convertedObjects(
    const kinds::CustomVersion &target, const QJsonArray &objects, const QJsonObject &response);
/// `converted` with the metadata of `original`, apart from labels and annotations.
QJsonObject withMetadataOf(const QJsonObject &original, QJsonObject converted);

} // namespace qd::kube::registry
