// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QCborArray>
#include <QCborMap>
#include <QDateTime>
#include <optional>
#include <vector>

/// Lists the members of a request or reply. Their names are the field names on the wire. Omitting
/// a member is a compile error.
#define QD_FIELDS(...)                                                                             \
    static constexpr const char *kFieldNames = #__VA_ARGS__;                                       \
    template <class Visit>                                                                         \
    auto visitFields(Visit visit)                                                                  \
    {                                                                                              \
        {                                                                                          \
            [[maybe_unused]] auto &[__VA_ARGS__] = *this;                                          \
        }                                                                                          \
        return visit(__VA_ARGS__);                                                                 \
    }

/// Converts requests and replies to and from CBOR. A missing or null field keeps its default value,
/// an unknown field is ignored, and a field of the wrong type is a code::badInput that names it.
namespace qd::api {

/// An optional value that guards a write. Null means the empty value instead of "absent", so that
/// it cannot turn a conditional write into an unconditional one.
template <class T>
struct Precondition : std::optional<T> {
    using std::optional<T>::optional;
    using std::optional<T>::operator=;
    Precondition(const std::optional<T> &value)
        : std::optional<T>(value)
    {
    }
};

/// An integer that callers tend to compute, such as a duration. A fraction is dropped, not refused.
struct Truncated {
    Truncated(qint64 number = 0)
        : value(number)
    {
    }
    operator qint64() const { return value; }
    qint64 value;
};

/// The shape of a value, for the generated reference and typings.
struct Schema {
    enum class Kind { Bool, Integer, Number, String, Bytes, Time, Enum, StringMap, List, Record };
    Kind kind = Kind::Record;
    QString typeName;             ///< of a record from shared/protocol/model; empty otherwise
    QStringList values;           ///< Enum
    std::vector<Schema> children; ///< List: the element. Record: the fields.
    QString field;                ///< the name under which the parent record holds it
    bool optional = false;
};

/// The operations on one C++ type. `path` names the value in error messages.
struct WireType {
    QCborValue (*encode)(const void *value); ///< undefined: omit the field
    Result<void> (*decode)(void *value, const QCborValue &from, const QString &path);
    Schema (*schema)();
};

template <class T>
struct Wire;

namespace detail {

template <class T>
QCborValue encodeAs(const void *value)
{
    return Wire<T>::encode(*static_cast<const T *>(value));
}

template <class T>
Result<void> decodeAs(void *value, const QCborValue &from, const QString &path)
{
    return Wire<T>::decode(*static_cast<T *>(value), from, path);
}

} // namespace detail

template <class T>
inline constexpr WireType kWireType{&detail::encodeAs<T>, &detail::decodeAs<T>, &Wire<T>::schema};

namespace detail {

struct FieldRef {
    const WireType *type;
    void *value;
};

/// The members of one record. Its functions are out of line, so that each record type adds little
/// code to the sources that use it.
class Fields {
public:
    Fields(const char *names, std::initializer_list<FieldRef> fields);
    ~Fields();
    Q_DISABLE_COPY_MOVE(Fields)

    QCborValue encode() const;
    Result<void> decode(const QCborValue &from, const QString &path) const;
    Schema schema() const;

private:
    QStringList m_names;
    std::vector<FieldRef> m_fields;
};

struct CollectFields {
    const char *names;

    template <class... F>
    Fields operator()(F &...field) const
    {
        return Fields(names, {FieldRef{&kWireType<F>, &field}...});
    }
};

template <class T>
Fields fieldsOf(T &record)
{
    return record.visitFields(CollectFields{T::kFieldNames});
}

/// Fills a list with `size` default elements and returns the first.
using ResetList = void *(*)(void *list, qsizetype size);

QCborValue encodeList(const WireType &element, const void *first, qsizetype size, size_t stride);
Result<void> decodeList(
    const WireType &element, void *list, ResetList reset, size_t stride, const QCborValue &from,
    const QString &path);
Schema listSchema(const WireType &element);

/// Whether `from` leaves an optional value empty. An empty reply does so too.
bool isOmitted(const QCborValue &from, const QString &path);
Schema optionalSchema(const WireType &value);

QCborValue encodeGadget(const QMetaObject &meta, const void *gadget);
Result<void>
decodeGadget(const QMetaObject &meta, void *gadget, const QCborValue &from, const QString &path);
Schema gadgetSchema(const QMetaObject &meta);

template <class T>
struct Scalar {
    static QCborValue encode(const T &value);
    static Result<void> decode(T &value, const QCborValue &from, const QString &path);
    static Schema schema();
};

} // namespace detail

/// The scalar types: bool, int, qint64, Truncated, QString, QByteArray, QDateTime and QMap<QString,
/// QString>.
template <class T>
struct Wire : detail::Scalar<T> {
};

/// A request without fields.
struct NoParameters {
    static constexpr const char *kFieldNames = "";
    template <class Visit>
    auto visitFields(Visit visit)
    {
        return visit();
    }
};

template <class T>
concept Record = requires
{
    T::kFieldNames;
};

template <class T>
concept Gadget = requires
{
    T::staticMetaObject;
};

template <Record T>
struct Wire<T> {
    static QCborValue encode(const T &value)
    {
        return detail::fieldsOf(const_cast<T &>(value)).encode();
    }
    static Result<void> decode(T &value, const QCborValue &from, const QString &path)
    {
        return detail::fieldsOf(value).decode(from, path);
    }
    static Schema schema()
    {
        T defaults;
        return detail::fieldsOf(defaults).schema();
    }
};

template <Gadget T>
struct Wire<T> {
    static QCborValue encode(const T &value)
    {
        return detail::encodeGadget(T::staticMetaObject, &value);
    }
    static Result<void> decode(T &value, const QCborValue &from, const QString &path)
    {
        return detail::decodeGadget(T::staticMetaObject, &value, from, path);
    }
    static Schema schema() { return detail::gadgetSchema(T::staticMetaObject); }
};

template <class T>
struct Wire<QList<T>> {
    static QCborValue encode(const QList<T> &items)
    {
        return detail::encodeList(kWireType<T>, items.constData(), items.size(), sizeof(T));
    }
    static Result<void> decode(QList<T> &items, const QCborValue &from, const QString &path)
    {
        return detail::decodeList(kWireType<T>, &items, &reset, sizeof(T), from, path);
    }
    static Schema schema() { return detail::listSchema(kWireType<T>); }

private:
    static void *reset(void *list, qsizetype size)
    {
        auto &items = *static_cast<QList<T> *>(list);
        items = QList<T>(size);
        return items.data();
    }
};

template <class T>
struct Wire<std::optional<T>> {
    static QCborValue encode(const std::optional<T> &value)
    {
        return value ? Wire<T>::encode(*value) : QCborValue();
    }
    static Result<void> decode(std::optional<T> &value, const QCborValue &from, const QString &path)
    {
        if (detail::isOmitted(from, path))
            return {};
        return Wire<T>::decode(value.emplace(), from, path);
    }
    static Schema schema() { return detail::optionalSchema(kWireType<T>); }
};

template <class T>
struct Wire<Precondition<T>> : Wire<std::optional<T>> {
    static Result<void> decode(Precondition<T> &value, const QCborValue &from, const QString &path)
    {
        return from.isUndefined() ? Result<void>() : Wire<T>::decode(value.emplace(), from, path);
    }
};

template <class T>
QCborMap toMap(const T &value)
{
    return Wire<T>::encode(value).toMap();
}

template <class T>
Result<T> fromCbor(const QCborValue &from)
{
    if constexpr (std::is_void_v<T>) {
        return {};
    } else {
        T value;
        QD_TRY(Wire<T>::decode(value, from, QString()));
        return value;
    }
}

} // namespace qd::api
