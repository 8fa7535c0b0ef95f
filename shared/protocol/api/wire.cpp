// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/api/wire.h"

#include "shared/formats/codec/codec.h"
#include "shared/formats/codec/layout.h"

#include <cmath>
#include <utility>

namespace qd::api::detail {
namespace {

using StringMap = QMap<QString, QString>;

bool isAbsent(const QCborValue &value)
{
    return value.isNull() || value.isUndefined();
}

QString childPath(const QString &path, const QString &field)
{
    return path.isEmpty() ? field : path + u'.' + field;
}

const char *describe(const QCborValue &value)
{
    if (value.isBool())
        return "a boolean";
    if (value.isInteger())
        return "an integer";
    if (value.isDouble())
        return "a fractional number";
    if (value.isString())
        return "a string";
    if (value.isByteArray())
        return "bytes";
    if (value.isArray())
        return "a list";
    if (value.isMap())
        return "an object";
    return isAbsent(value) ? "null" : "an unsupported type";
}

std::optional<qint64> truncated(const QCborValue &from)
{
    const bool fits = from.isInteger() || (from.isDouble() && std::abs(from.toDouble()) < 0x1p63);
    return fits ? std::optional(from.toInteger()) : std::nullopt;
}

/// For each scalar type: its description, its schema kind, and its conversions.
template <class T>
struct ScalarTraits;

template <>
struct ScalarTraits<bool> {
    static constexpr const char *kExpected = "a boolean";
    static constexpr Schema::Kind kKind = Schema::Kind::Bool;
    static QCborValue write(bool value) { return value; }
    static std::optional<bool> read(const QCborValue &from)
    {
        return from.isBool() ? std::optional(from.toBool()) : std::nullopt;
    }
};

template <>
struct ScalarTraits<qint64> {
    static constexpr const char *kExpected = "an integer";
    static constexpr Schema::Kind kKind = Schema::Kind::Integer;
    static QCborValue write(qint64 value) { return value; }
    static std::optional<qint64> read(const QCborValue &from)
    {
        const bool isWhole = from.isInteger() || std::trunc(from.toDouble()) == from.toDouble();
        return isWhole ? truncated(from) : std::nullopt;
    }
};

template <>
struct ScalarTraits<Truncated> : ScalarTraits<qint64> {
    static constexpr const char *kExpected = "a number";
    static std::optional<qint64> read(const QCborValue &from) { return truncated(from); }
};

template <>
struct ScalarTraits<int> : ScalarTraits<qint64> {
    static constexpr const char *kExpected = "a 32-bit integer";
    static std::optional<int> read(const QCborValue &from)
    {
        const auto wide = ScalarTraits<qint64>::read(from);
        return wide && std::in_range<int>(*wide) ? std::optional(int(*wide)) : std::nullopt;
    }
};

template <>
struct ScalarTraits<QString> {
    static constexpr const char *kExpected = "a string";
    static constexpr Schema::Kind kKind = Schema::Kind::String;
    static QCborValue write(const QString &value) { return value; }
    static std::optional<QString> read(const QCborValue &from)
    {
        return from.isString() ? std::optional(from.toString()) : std::nullopt;
    }
};

/// Scripts have only strings, so a string stands for its UTF-8 bytes.
template <>
struct ScalarTraits<QByteArray> {
    static constexpr const char *kExpected = "a string or bytes";
    static constexpr Schema::Kind kKind = Schema::Kind::Bytes;
    static QCborValue write(const QByteArray &value) { return value; }
    static std::optional<QByteArray> read(const QCborValue &from)
    {
        if (from.isString())
            return from.toString().toUtf8();
        return from.isByteArray() ? std::optional(from.toByteArray()) : std::nullopt;
    }
};

template <>
struct ScalarTraits<QDateTime> {
    static constexpr const char *kExpected = "a time in milliseconds since 1970";
    static constexpr Schema::Kind kKind = Schema::Kind::Time;
    static QCborValue write(const QDateTime &value)
    {
        return value.isValid() ? QCborValue(value.toMSecsSinceEpoch()) : QCborValue(nullptr);
    }
    static std::optional<QDateTime> read(const QCborValue &from)
    {
        if (!from.isInteger())
            return std::nullopt;
        return QDateTime::fromMSecsSinceEpoch(from.toInteger());
    }
};

template <>
struct ScalarTraits<StringMap> {
    static constexpr const char *kExpected = "an object of strings";
    static constexpr Schema::Kind kKind = Schema::Kind::StringMap;
    static QCborValue write(const StringMap &value)
    {
        QCborMap map;
        for (auto it = value.begin(); it != value.end(); ++it)
            map.insert(it.key(), it.value());
        return map;
    }
    static std::optional<StringMap> read(const QCborValue &from)
    {
        if (!from.isMap())
            return std::nullopt;
        StringMap value;
        const QCborMap map = from.toMap();
        for (const auto &pair : map) {
            if (!pair.first.isString() || !pair.second.isString())
                return std::nullopt;
            value.insert(pair.first.toString(), pair.second.toString());
        }
        return value;
    }
};

Schema schemaOf(const codec::Type &type)
{
    using Kind = Schema::Kind;
    switch (type.kind) {
    case codec::Kind::Bool:
        return {Kind::Bool};
    case codec::Kind::Int32:
    case codec::Kind::Int64:
        return {Kind::Integer};
    case codec::Kind::Double:
        return {Kind::Number};
    case codec::Kind::Text:
        return {Kind::String};
    case codec::Kind::Bytes:
        return {Kind::Bytes};
    case codec::Kind::Date:
        return {Kind::Time};
    case codec::Kind::TextMap:
        return {Kind::StringMap};
    case codec::Kind::Gadget:
        return gadgetSchema(*type.gadget->meta);
    case codec::Kind::List:
        return {.kind = Kind::List, .children = {schemaOf(*type.element)}};
    case codec::Kind::Enum:
        break;
    }
    Schema schema{.kind = Kind::Enum, .values = type.values.keys()};
    schema.values.sort();
    return schema;
}

Result<void> wrongType(const QString &path, const char *expected, const QCborValue &found)
{
    const QString message = QStringLiteral("Field \"%1\" must be %2, not %3.")
                                .arg(path, QLatin1String(expected), QLatin1String(describe(found)));
    return fail(Error{code::badInput, message, {{QStringLiteral("field"), path}}, nullptr});
}

} // namespace

template <class T>
QCborValue Scalar<T>::encode(const T &value)
{
    return ScalarTraits<T>::write(value);
}

template <class T>
Result<void> Scalar<T>::decode(T &value, const QCborValue &from, const QString &path)
{
    if (isAbsent(from))
        return {};
    auto read = ScalarTraits<T>::read(from);
    if (!read)
        return wrongType(path, ScalarTraits<T>::kExpected, from);
    value = std::move(*read);
    return {};
}

template <class T>
Schema Scalar<T>::schema()
{
    return {ScalarTraits<T>::kKind};
}

template struct Scalar<bool>;
template struct Scalar<int>;
template struct Scalar<qint64>;
template struct Scalar<Truncated>;
template struct Scalar<QString>;
template struct Scalar<QByteArray>;
template struct Scalar<QDateTime>;
template struct Scalar<StringMap>;

Fields::Fields(const char *names, std::initializer_list<FieldRef> fields)
    : m_names(QString::fromLatin1(names).remove(u' ').split(u',', Qt::SkipEmptyParts))
    , m_fields(fields)
{
}

Fields::~Fields() = default;

QCborValue Fields::encode() const
{
    QCborMap map;
    for (qsizetype i = 0; i < m_names.size(); ++i) {
        const QCborValue value = m_fields[i].type->encode(m_fields[i].value);
        if (!value.isUndefined())
            map.insert(m_names[i], value);
    }
    return map;
}

Result<void> Fields::decode(const QCborValue &from, const QString &path) const
{
    if (isAbsent(from))
        return {};
    if (!from.isMap())
        return wrongType(path, "an object", from);
    const QCborMap map = from.toMap();
    for (qsizetype i = 0; i < m_names.size(); ++i) {
        auto decoded = m_fields[i].type->decode(
            m_fields[i].value, map.value(m_names[i]), childPath(path, m_names[i]));
        QD_TRY(decoded);
    }
    return {};
}

Schema Fields::schema() const
{
    Schema record;
    for (qsizetype i = 0; i < m_names.size(); ++i) {
        record.children.push_back(m_fields[i].type->schema());
        record.children.back().field = m_names[i];
    }
    return record;
}

QCborValue encodeList(const WireType &element, const void *first, qsizetype size, size_t stride)
{
    QCborArray array;
    for (qsizetype i = 0; i < size; ++i)
        array.append(element.encode(static_cast<const char *>(first) + i * stride));
    return array;
}

Result<void> decodeList(
    const WireType &element, void *list, ResetList reset, size_t stride, const QCborValue &from,
    const QString &path)
{
    if (isAbsent(from))
        return {};
    if (!from.isArray())
        return wrongType(path, "a list", from);
    const QCborArray array = from.toArray();
    char *const first = static_cast<char *>(reset(list, array.size()));
    for (qsizetype i = 0; i < array.size(); ++i) {
        const QString itemPath = QStringLiteral("%1[%2]").arg(path).arg(i);
        if (isAbsent(array.at(i)))
            return wrongType(itemPath, "a value", array.at(i));
        QD_TRY(element.decode(first + i * stride, array.at(i), itemPath));
    }
    return {};
}

Schema listSchema(const WireType &element)
{
    return {.kind = Schema::Kind::List, .children = {element.schema()}};
}

bool isOmitted(const QCborValue &from, const QString &path)
{
    return isAbsent(from) || (path.isEmpty() && from.isMap() && from.toMap().isEmpty());
}

Schema optionalSchema(const WireType &value)
{
    Schema schema = value.schema();
    schema.optional = true;
    return schema;
}

QCborValue encodeGadget(const QMetaObject &meta, const void *gadget)
{
    return codec::encodeCbor(meta, gadget);
}

Result<void>
decodeGadget(const QMetaObject &meta, void *gadget, const QCborValue &from, const QString &path)
{
    if (isAbsent(from))
        return {};
    if (!from.isMap())
        return wrongType(path, "an object", from);
    return codec::decodeCbor(meta, gadget, from.toMap());
}

Schema gadgetSchema(const QMetaObject &meta)
{
    const codec::Layout &layout = codec::Layout::of(meta);
    Schema record{.typeName = layout.name.section(QStringLiteral("::"), -1)};
    for (const codec::Field &field : layout.fields) {
        record.children.push_back(schemaOf(field.type));
        record.children.back().field = field.name;
    }
    return record;
}

} // namespace qd::api::detail
