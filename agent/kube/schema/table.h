// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/schema/schema.h"

#include <QHash>
#include <QJsonObject>
#include <QMap>
#include <vector>

/// The parsed field table. Internal to this module.
namespace qd::kube::schema {

extern const char *const kFieldTable;
/// kFieldTable and the text of addMessages().
QByteArray fieldTableText();
const DefaultRules &addedDefaultRules();

inline constexpr qsizetype kMaxStrategicMergeValues = 300'000;
/// Entries of managedFields that a client may write. A longer list is ignored, as an invalid one
/// is.
inline constexpr qsizetype kMaxSentManagers = 256;

enum class Type {
    Bool,
    Int32,
    Int64,
    String,
    Bytes,
    Time,
    MicroTime,
    Quantity,
    IntOrString,
    Raw,
    Message,
};
enum class Shape { Single, List, Map };

struct Message;

/// field_table.cpp explains the flags.
struct Field {
    QString name; ///< empty for an inlined message
    int number = 0;
    Type type = Type::String; ///< of a list or map: the type of its elements
    Shape shape = Shape::Single;
    const Message *message = nullptr;
    bool optional = false;
    bool keep = false;
    bool required = false;
    bool atomic = false;
    bool set = false;
    bool merge = false;
    bool retainKeys = false;
    QStringList keys;
    QString mergeKey;
    QJsonValue defaultValue = QJsonValue::Undefined;
    /// What the API prints if the field is not set; undefined if it prints nothing.
    QJsonValue unsetValue = QJsonValue::Undefined;

    /// Whether the API leaves this value out, as it does for most zeros and empty collections.
    bool omits(const QJsonValue &value) const;
};

struct Message {
    QString name;
    QString group; ///< "core", "apps", "meta", ...
    bool isKind = false;
    bool atomic = false;
    std::vector<Field> wireFields;
    /// The fields in JSON: those of inlined messages take the place of the message.
    /// Not a QHash, which allocates 48 entries at a time.
    QMap<QString, const Field *> fields;
    /// The fields that have, or can contain, a default or an unset value.
    std::vector<const Field *> defaulted;

    const Field *find(const QString &field) const { return fields.value(field); }
};

/// Null if there is none. The first call parses the table; the messages form no cycle.
const Message *findMessage(const QString &name);
/// Of a custom kind: only apiVersion, kind and metadata.
const Message &messageOf(Kind kind);

QString nameOf(Type type);
/// Undefined for the times, whose zero is null.
QJsonValue zeroOf(Type type);

/// As conform(), but keeps the empty values, because an applied zero claims its field.
Result<QJsonObject> conformConfiguration(const TypeInfo &type, const QJsonObject &object);

} // namespace qd::kube::schema
