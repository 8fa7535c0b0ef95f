// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/upgrade/history.h"

/// What the migration does to one object. Pure.
///
/// Where a rule of this release would open or change something that exists, the old choice goes
/// into the object's own setting. Only labels and annotations change, so no pod restarts, and a
/// setting that the object has already is kept.
namespace qd::upgrade {

/// Idempotent. It leaves an object alone that was created after the migration, so it also serves
/// for whatever a restore or the trash brings back.
QJsonObject migrated(const History &history, QJsonObject object);

/// A Service or Ingress as the nodes serve it. Until the migration, that is with the settings that
/// it will get, and without what still waits for a decision.
QJsonObject untilMigration(const History &history, QJsonObject object);

/// The annotations of ingress-nginx that a cluster without Rule::NginxAnnotations ignored.
QStringList nginxLimitsOf(const QJsonObject &ingress);

/// Whether this Node is a voter's, and the migration will give it the control-plane label.
bool lacksControlPlaneLabel(const QJsonObject &node);

} // namespace qd::upgrade
