// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/schema/table.h"

/// Sets of field paths, and the operations of server-side apply on objects. Internal.
namespace qd::kube::schema {

/// A trie in the FieldsV1 format. A step is "f:NAME" (a field or map key), "k:{KEYS}" (a list item)
/// or "v:VALUE" (an item of a set). A node other than the root is a member if it is empty or has
/// the key ".".
using FieldSet = QJsonObject;

FieldSet unite(const FieldSet &a, const FieldSet &b);
FieldSet intersect(const FieldSet &a, const FieldSet &b);
FieldSet subtract(const FieldSet &a, const FieldSet &b);
/// Whether each node is an object and each step has one of the forms above.
bool isWellFormed(const FieldSet &set);
/// The members, as in `.spec.containers[name="web"].image`.
QStringList pathsOf(const FieldSet &set);

struct Difference {
    FieldSet changed; ///< added or modified
    FieldSet removed;
};
Difference compare(const TypeInfo &type, const QJsonObject &before, const QJsonObject &after);

/// The fields that a configuration claims. Fails if list items have missing or equal keys.
Result<FieldSet> claimedBy(const TypeInfo &type, const QJsonObject &configuration);
QJsonObject
mergeConfiguration(const TypeInfo &type, const QJsonObject &live, const QJsonObject &configuration);
/// Removes the fields in `previous` that are not in `owned`.
QJsonObject prune(
    const TypeInfo &type, const QJsonObject &object, const FieldSet &previous,
    const FieldSet &owned);

} // namespace qd::kube::schema
