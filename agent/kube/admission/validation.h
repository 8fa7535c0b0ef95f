// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/kube/status.h"

/// Decides whether an object may be stored. Pure.
namespace qd::kube::admission {

struct Findings {
    QList<FieldError> errors;
    QStringList warnings;
    /// Violations of rules that an earlier release did not check, so stored objects may have them.
    /// They refuse only a write by a client, and only if the previous version of the object was
    /// free of the same violation.
    QList<FieldError> strictErrors;
};

/// `object` has its defaults. `previous` is empty for a new object.
Findings validate(Kind kind, const QJsonObject &object, const QJsonObject &previous);

/// Only the metadata, for a write to the status.
Findings validateMetadata(Kind kind, const QJsonObject &object);

} // namespace qd::kube::admission
