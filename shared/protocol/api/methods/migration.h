// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/method.h"

namespace qd::api {

struct MigrationRequest {
    /// The agent's --etcd-* settings, named without that prefix: endpoints, prefix, cafile, ...
    QMap<QString, QString> etcd;
    QD_FIELDS(etcd)
};

struct MigrationReport {
    qint64 keys = 0; ///< including directories and hidden keys
    qint64 bytes = 0;
    qint64 index = 0; ///< of the last write to the embedded store
    QString prefix;
    QString settingsFile; ///< in each voter's state directory
    QD_FIELDS(keys, bytes, index, prefix, settingsFile)
};

struct MigrationPlan {
    QString id;
    QMap<QString, QString> etcd;
    QD_FIELDS(id, etcd)
};

inline constexpr Method<MigrationRequest, MigrationReport> kStoreMigrate{
    "store.migrate", Access::Admin, "Move the cluster's data to an external etcd."};
inline constexpr Method<MigrationPlan, void> kStorePrepareMigration{
    "store.prepareMigration", Access::Node, "Check that this voter can use an external etcd."};

} // namespace qd::api
