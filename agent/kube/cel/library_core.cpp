// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/cel/library.h"

#include <QLocale>
#include <QStringDecoder>
#include <cmath>

// Operators, conversions and optionals.
namespace qd::kube::cel {
namespace {

template <bool IfLess, bool IfEqual, bool IfGreater>
Value relation(const Call &c)
{
    const auto order = *orderOf(c[0], c[1]);
    if (order == std::partial_ordering::unordered)
        return makeError("NaN values cannot be ordered");
    return makeBool(std::is_lt(order) ? IfLess : std::is_eq(order) ? IfEqual : IfGreater);
}

Value multiply(const Call &c)
{
    // The product of two uints may not fit into Wide.
    const bool isHuge = std::abs(c[0].toDouble() * c[1].toDouble()) > 0x1p100;
    return makeNumber(c[0].tag, isHuge ? Wide(1) << 100 : c[0].number * c[1].number);
}

Value divide(const Call &c)
{
    return c[1].number == 0 ? makeError("division by zero")
                            : makeNumber(c[0].tag, c[0].number / c[1].number);
}

Value modulo(const Call &c)
{
    if (c[1].number == 0)
        return makeError("modulus by zero");
    const Value quotient = divide(c);
    return quotient.isError() ? quotient : makeNumber(c[0].tag, c[0].number % c[1].number);
}

Value convertedFromString(const QString &text, const Value &value, bool isValid)
{
    if (isValid && text.trimmed().size() == text.size())
        return value;
    return makeError("type conversion error from 'string' to '" + nameOf(value.tag) + u'\'');
}

template <Tag Target>
Value toInteger(const Call &c)
{
    if (c[0].tag == Tag::String) {
        bool isValid = false;
        const Wide number = Target == Tag::Int ? Wide(c[0].text.toLongLong(&isValid))
                                               : Wide(c[0].text.toULongLong(&isValid));
        return convertedFromString(c[0].text, makeNumber(Target, number), isValid);
    }
    if (c[0].tag != Tag::Double)
        return makeNumber(Target, c[0].number);
    const double number = c[0].toDouble();
    const bool fits = number < 0x1p64 && (Target == Tag::Int ? number > -0x1p63 : number >= 0);
    return makeNumber(Target, fits ? Wide(number) : Wide(1) << 64);
}

Value doubleOfString(const Call &c)
{
    bool isValid = false;
    const double number = c[0].text.toLower().replace("infinity", "inf").toDouble(&isValid);
    return convertedFromString(c[0].text, makeDouble(number), isValid);
}

Value boolOfString(const Call &c)
{
    static const QStringList words =
        QString("0 f F false False FALSE 1 t T true True TRUE").split(u' ');
    const qsizetype index = words.indexOf(c[0].text);
    return convertedFromString(c[0].text, makeBool(index >= words.size() / 2), index >= 0);
}

Value stringOfBytes(const Call &c)
{
    QStringDecoder decoder(QStringDecoder::Utf8, QStringDecoder::Flag::Stateless);
    const QString text = decoder(c[0].text.toLatin1());
    return decoder.hasError() ? makeError("invalid UTF-8 in bytes, cannot convert to string")
                              : makeString(text);
}

Value optionalOfNonZero(const Call &c)
{
    const bool isZero = c[0].tag <= Tag::Duration && c[0].toDouble() == 0 && c[0].text.isEmpty() &&
                        c[0].items().empty();
    return makeOptional(isZero ? nullptr : &c[0]);
}

#define QD_CEL_RELATION(name)                                                                      \
    name " int $ bool | int uint double;" name " uint $ bool | int uint double;" name              \
         " double $ bool | int uint double;" name                                                  \
         " $ $ bool | string bytes bool timestamp duration"

constexpr Function kCoreFunctions[] = {
    {"_==_ a a bool",
     [](const Call &c) { return makeBool(areEqual(c[0], c[1], c.session.budget)); }, kPaysItself},
    {"_!=_ a a bool",
     [](const Call &c) { return makeBool(!areEqual(c[0], c[1], c.session.budget)); }, kPaysItself},
    {QD_CEL_RELATION("_<_"), relation<true, false, false>},
    {QD_CEL_RELATION("_<=_"), relation<true, true, false>},
    {QD_CEL_RELATION("_>_"), relation<false, false, true>},
    {QD_CEL_RELATION("_>=_"), relation<false, true, true>},
    {"!_ bool bool", [](const Call &c) { return makeBool(!c[0].isTrue()); }},
    {"-_ int int", [](const Call &c) { return makeInt(-c[0].number); }},
    {"-_ double double", [](const Call &c) { return makeDouble(-c[0].toDouble()); }},
    {"_+_ $ $ $ | int uint duration; .add quantity quantity quantity",
     [](const Call &c) { return makeNumber(c[0].tag, c[0].number + c[1].number); }},
    {"_-_ $ $ $ | int uint duration; _-_ timestamp duration timestamp; .sub quantity quantity "
     "quantity",
     [](const Call &c) { return makeNumber(c[0].tag, c[0].number - c[1].number); }},
    {"_*_ $ $ $ | int uint", multiply},
    {"_/_ $ $ $ | int uint", divide},
    {"_%_ $ $ $ | int uint", modulo},
    {"_+_ $ $ $ | string bytes",
     [](const Call &c) { return makeText(c[0].tag, c[0].text + c[1].text); }},
    {"_+_ $ $ $ | double",
     [](const Call &c) { return makeDouble(c[0].toDouble() + c[1].toDouble()); }},
    {"_-_ $ $ $ | double",
     [](const Call &c) { return makeDouble(c[0].toDouble() - c[1].toDouble()); }},
    {"_*_ $ $ $ | double",
     [](const Call &c) { return makeDouble(c[0].toDouble() * c[1].toDouble()); }},
    {"_/_ $ $ $ | double",
     [](const Call &c) { return makeDouble(c[0].toDouble() / c[1].toDouble()); }},

    {"dyn a dyn; $ $ $ | bool bytes timestamp duration", [](const Call &c) { return c[0]; }},
    {"type a type", [](const Call &c) { return makeText(Tag::Type, nameOf(c[0].tag)); }},
    {"int $ int | int uint double string duration", toInteger<Tag::Int>},
    {"uint $ uint | int uint double string", toInteger<Tag::Uint>},
    {"double $ double | int uint double",
     [](const Call &c) { return makeDouble(c[0].toDouble()); }},
    {"double string double", doubleOfString, 8},
    {"bool string bool", boolOfString},
    {"string $ string | string int uint double bool",
     [](const Call &c) { return makeString(scalarText(c[0])); }, 4},
    {"string bytes string", stringOfBytes},
    {"bytes string bytes",
     [](const Call &c) { return makeText(Tag::Bytes, QString::fromLatin1(c[0].text.toUtf8())); }},

    {"optional.of a optional:a", [](const Call &c) { return makeOptional(&c[0]); }},
    {"optional.ofNonZeroValue a optional:a", optionalOfNonZero},
    {"optional.none optional:a", [](const Call &) { return makeOptional(nullptr); }},
    {".hasValue optional:a bool", [](const Call &c) { return makeBool(!c[0].items().empty()); }},
    {".value optional:a a",
     [](const Call &c) {
         return c[0].items().empty() ? makeError("optional.none() dereference") : c[0].items()[0];
     }},
    // The evaluator calls these only for an empty optional.
    {".or optional:a optional:a optional:a; .orValue optional:a a a",
     [](const Call &c) { return c[1]; }},
};

#undef QD_CEL_RELATION

} // namespace

Functions coreFunctions()
{
    return kCoreFunctions;
}

QString scalarText(const Value &value)
{
    switch (value.tag) {
    case Tag::Null:
        return QStringLiteral("null");
    case Tag::Bool:
        return value.isTrue() ? "true" : "false";
    case Tag::Int:
        return QString::number(qint64(value.number));
    case Tag::Uint:
        return QString::number(quint64(value.number));
    case Tag::Double: {
        const double number = value.toDouble();
        if (!std::isfinite(number))
            return std::isnan(number) ? "NaN" : number > 0 ? "+Inf" : "-Inf";
        const bool isPlain = number == 0 || (std::abs(number) >= 1e-4 && std::abs(number) < 1e6);
        return QString::number(number, isPlain ? 'f' : 'e', QLocale::FloatingPointShortest);
    }
    case Tag::Bytes:
        return QString::fromUtf8(value.text.toLatin1());
    case Tag::Timestamp:
    case Tag::Duration:
        return timeText(value);
    default:
        return value.text;
    }
}

} // namespace qd::kube::cel
