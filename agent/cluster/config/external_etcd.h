// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/config/config.h"

namespace qd::node {

/// The values of --etcd-endpoints and its related settings, by their names without "etcd-".
using ExternalEtcdOptions = QMap<QString, QString>;

QList<Setting> externalEtcdSettings();

/// `stored`, with the values of `given` in place of its own.
ExternalEtcdOptions overridden(ExternalEtcdOptions stored, const ExternalEtcdOptions &given);

Result<ExternalEtcdOptions> loadExternalEtcd(const QString &path);
/// Writes the file atomically, with mode 0600.
Result<void> saveExternalEtcd(const QString &path, const ExternalEtcdOptions &options);

} // namespace qd::node
