// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/cel/budget.h"

#include <QString>
#include <compare>
#include <memory>
#include <optional>
#include <vector>

namespace qd::kube::cel {

__extension__ using Wide = __int128;
inline constexpr qint64 kBillion = 1'000'000'000;

enum class Tag : quint8 {
    Null,
    Bool,
    Int,
    Uint,
    Double,
    String,
    Bytes,
    List,
    Map,
    Timestamp,
    Duration,
    Type,
    Optional,
    Url,
    Ip,
    Cidr,
    Quantity,
    Semver,
    Format,
    Authorizer,
    PathCheck,
    GroupCheck,
    ResourceCheck,
    Decision,
    Error,
    // Only types have these.
    Dyn,
    Object,
    ParameterA,
    ParameterB,
};

/// As in expressions: "int", "google.protobuf.Timestamp".
QString nameOf(Tag tag);
/// As in signatures: "int", "timestamp".
QString shortNameOf(Tag tag);

struct Collection;
struct Value;
using Values = std::vector<Value>;

/// Immutable, and cheap to copy. An error is a value too, because `||` and `&&` can absorb it.
struct Value {
    /// A Boolean, an integer, a double's bits, or billionths of a second or of a quantity.
    Wide number = 0;
    QString text = {}; ///< bytes are kept as Latin-1
    std::shared_ptr<const Collection> collection = {};
    Tag tag = Tag::Null;
    int depth = 0; ///< of nested collections

    bool isError() const { return tag == Tag::Error; }
    bool isTrue() const { return tag == Tag::Bool && number != 0; }
    bool isNumeric() const { return tag >= Tag::Int && tag <= Tag::Double; }
    double toDouble() const;
    /// An optional has none or one.
    const Values &items() const;
    /// An entry of a map; null if there is none.
    const Value *find(const Value &key) const;
};

struct Collection {
    Values items;
    /// Of a map: sorted, one for each item. Of a list of the type "map": the names of its keys.
    Values keys = {};
    bool isUnordered = false; ///< a list of the type "set" or "map"
    bool isObject = false;    ///< expressions escape the names of its fields
};

Value makeBool(bool value);
/// An error if the number is out of the type's range.
Value makeNumber(Tag tag, Wide number);
Value makeInt(Wide number);
Value makeDouble(double number);
Value makeText(Tag tag, QString text);
Value makeString(QString text);
Value makeError(const QString &message);
Value makeCollection(Tag tag, Collection collection);
Value makeList(Values items);
/// An error if a key is repeated, or has a type that keys cannot have.
Value makeMap(Collection entries);
Value makeOptional(const Value *value);
Value noOverload();
Value outOfBudget();

bool areEqual(const Value &a, const Value &b, Budget &budget);
bool containsValue(const Values &items, const Value &value, Budget &budget);
/// Empty if the types have no common order.
std::optional<std::partial_ordering> orderOf(const Value &a, const Value &b);

} // namespace qd::kube::cel
