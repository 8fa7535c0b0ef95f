// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/object.h"

/// How API objects are kept in the store. Pure.
namespace qd::kube::storage {

inline const QString kRoot = QStringLiteral("/registry");
inline constexpr int kVersion = 1;

/// The paths are those of Kubernetes 1.0, such as /registry/minions/NAME.
QString pathOf(const Key &key);
/// Only for the built-in kinds.
std::optional<Key> keyAt(const QString &path);
/// Also for /registry/custom/PLURAL.GROUP/KIND/[NAMESPACE/]NAME. It registers that kind, so pass
/// only a path that is in the store.
std::optional<Key> storedKeyAt(const QString &path);

/// The object's JSON without its resourceVersion, and with the field "storageVersion".
QByteArray encode(QJsonObject json);
/// Null unless encode() produced the value for this key. So the keys of another Kubernetes that
/// uses the store as its etcd are neither served nor changed.
ObjectPtr decode(const Key &key, const QByteArray &value, quint64 index);

} // namespace qd::kube::storage
