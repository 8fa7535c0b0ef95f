// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/state.h"
#include "agent/operations/ingress/engine/table.h"

#include <QSslCertificate>

namespace qd::ingress {

/// What a backend's certificate is verified against. With neither member, it is not verified.
struct Trust {
    QList<QSslCertificate> pinned; ///< empty: the node's own CAs
    QString name;                  ///< empty: any

    bool verifies() const { return !pinned.isEmpty() || !name.isEmpty(); }
};

/// From the values of kube::kBackendCaAnnotation and kube::kBackendNameAnnotation.
Result<Trust> parseTrust(const QString &ca, const QString &name);
/// Fails for a machine outside the cluster that uses TLS and cannot be verified.
Result<Trust> trustOf(const Backend &backend, const kube::State &state);

} // namespace qd::ingress
