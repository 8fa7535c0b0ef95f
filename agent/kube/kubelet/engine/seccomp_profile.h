// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QStringList>
#include <QVersionNumber>

namespace qd::kube::kubelet {

/// What the conditions in a profile refer to.
struct SeccompTarget {
    QString architecture; ///< as QSysInfo names it
    QVersionNumber kernel;
    QStringList capabilities; ///< of the container, such as CAP_SYS_ADMIN
};

/// Turns a seccomp profile of Docker into the filter of an OCI configuration. Both are JSON.
Result<QString> resolveSeccompProfile(const QString &profile, const SeccompTarget &target);

} // namespace qd::kube::kubelet
