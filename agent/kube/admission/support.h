// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QJsonArray>
#include <QString>
#include <vector>

namespace qd::kube::admission {

/// A field that the API accepts but that no component obeys. The rule applies when the field is
/// present with a value that is not empty and not in `obeyed`.
struct UnsupportedField {
    enum class Verdict { Warn, Refuse };

    /// Field names joined by dots; "[]" after a name visits each element. A leading "container."
    /// stands for each regular, init and ephemeral container.
    const char *path;
    Verdict verdict; ///< Refuse if ignoring the field would weaken isolation
    const char *reason;
    QJsonArray obeyed = {};
};
using UnsupportedFields = std::vector<UnsupportedField>;

/// Paths relative to a pod's spec.
UnsupportedFields unsupportedByKubelet();
/// Paths relative to the spec of a Service and of a Node.
UnsupportedFields unsupportedInServices();
UnsupportedFields unsupportedInNodes();

} // namespace qd::kube::admission
