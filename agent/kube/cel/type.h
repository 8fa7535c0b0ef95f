// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/cel/value.h"

#include <QJsonObject>

/// Types, and how JSON and its structural schemas appear in expressions.
namespace qd::kube::cel {

struct Type {
    Tag tag = Tag::Dyn;
    std::vector<Type> parameters = {}; ///< one for a list or an optional, two for a map
    QJsonObject schema = {};           ///< if the type comes from one

    /// Dyn if there is no such parameter.
    Type parameter(size_t index) const;
    /// "list(string)"
    QString toString() const;
};

/// A type with more parts than this is treated as dyn.
inline constexpr int kMaxTypeSize = 12;

Type typeOfSchema(const QJsonObject &schema);
/// The type of an object's field, by its unescaped name.
std::optional<Type> fieldTypeOf(const Type &object, const QString &name);
/// How many values of this schema fit into a request, by Kubernetes' estimate.
qint64 maxOccurrences(const QJsonObject &schema, Budget &budget);

/// Without a schema, objects become maps and whole numbers become integers.
Value fromJson(const QJsonValue &json, const QJsonObject &schema, Budget &budget);
/// "a__dash__b" names the field "a-b", and "__if__" the field "if".
QString unescapeField(const QString &name);
bool isReservedWord(QStringView word);

} // namespace qd::kube::cel
