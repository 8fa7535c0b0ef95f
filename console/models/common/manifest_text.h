// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/line_diff.h"
#include "shared/formats/kube/json.h"

/// Manifests as the YAML editor shows them. Pure.
namespace qd::models {

/// Without the status and the metadata that the server maintains.
QJsonObject editablePart(QJsonObject object);
/// Applies to `live` the changes that lead from `base` to `edited`. A changed list replaces the
/// live one.
QJsonObject mergeEdits(const QJsonObject &base, const QJsonObject &edited, QJsonObject live);
/// Of the editable parts; an empty object does not exist. A Secret's values are masked.
QList<DiffLine> diffObjects(const QJsonObject &before, const QJsonObject &after);
/// The line, from 1, of a field such as "spec.containers[1].image" in one document, or of its
/// closest ancestor. 0 if there is none.
int lineOfField(const QString &yaml, const QString &field);
/// CodeEditor's marks for a syntax error, or for the server's refusal of `object`, which is one of
/// the objects in `text`.
QVariantList errorMarks(const Error &error, const QString &text, const QJsonObject &object);

} // namespace qd::models
