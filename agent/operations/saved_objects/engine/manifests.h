// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/object.h"

#include <vector>

/// Turns saved Kubernetes objects, from the trash or a backup, into manifests. Pure.
namespace qd::saved_objects {

using Objects = std::vector<kube::ObjectPtr>;

/// Has the UID of the saved object, so that a repeated restore recognizes its own work.
inline const QString kOriginAnnotation = QStringLiteral("restore.quarterdeck/origin");

/// The order of creation. Pods start only after their policies, Secrets and claims exist. Served
/// objects may need one of those pods as their webhook.
enum class Phase { Scope, Accounts, Storage, Configuration, Workloads, Served, Admission };
Phase phaseOf(kube::Kind kind);

/// False for what a controller creates again, and for finished work, which must not run twice.
bool isRestorable(const kube::Object &object);
/// Whether it is a Secret that holds a revision of an application or of a Helm release.
bool isRevision(const kube::Object &object);
/// "NAMESPACE/NAME" of the application or Helm release that it is marked with; otherwise empty.
QString applicationOf(const kube::Object &object);
/// "Deployment/web"
QString describe(const kube::Key &key);

/// Without its identity, status and owners. A claim keeps spec.volumeName. `ns` is the namespace to
/// move it to; empty: its own.
QJsonObject manifestOf(const kube::Object &saved, const QString &ns);
/// A Service that gets a new cluster IP, and unless `keepsPorts`, new node ports.
QJsonObject withoutAllocations(QJsonObject service, bool keepsPorts);

} // namespace qd::saved_objects
