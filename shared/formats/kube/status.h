// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"
#include "shared/formats/kube/resources.h"

#include <QJsonObject>

/// The API's Status responses as errors. The error's code is "kube." and the reason.
namespace qd::kube {

/// One cause of a 422.
struct FieldError {
    QString reason;  ///< "FieldValueInvalid", "FieldValueRequired", ...
    QString field;   ///< "spec.containers[0].image"
    QString message; ///< "Required value"
};

Error statusError(
    int httpCode, const QString &reason, const QString &message, const QJsonObject &details = {});
Error badRequestError(const QString &message);
Error notFoundError(const Key &key);
Error alreadyExistsError(const Key &key);
Error conflictError(const Key &key, const QString &why);
Error forbiddenError(const Key &key, const QString &why);
Error invalidError(const Key &key, const QList<FieldError> &causes);

bool hasReason(const Error &error, const char *reason);
/// Errors with the general codes of result.h map to the closest status.
int httpCodeOf(const Error &error);
QJsonObject toStatus(const Error &error);
Error fromStatus(const QJsonObject &status);

} // namespace qd::kube
