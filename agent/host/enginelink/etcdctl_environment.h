// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QString>
#include <QStringList>

namespace qd::enginelink {

/// The variables that make `etcdctl` in a unit use the v2 API of this node's store, which listens
/// on `address`.
QStringList etcdctlEnvironment(const QString &address, quint16 port, bool usesTls);

} // namespace qd::enginelink
