// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/formats/kube/quantity.h"

#include <QRegularExpression>
#include <limits>

namespace qd::kube {
namespace {

__extension__ using Nanos = __int128;

constexpr Nanos kNanosPerUnit = 1'000'000'000;
constexpr Nanos kMaxNanos = std::numeric_limits<qint64>::max() * kNanosPerUnit;
/// The suffix at index i stands for 10^(3i - 9), and for 1024^(i + 1).
constexpr QStringView kDecimalSuffixes = u"num kMGTPE";
constexpr QStringView kBinaryPrefixes = u"KMGTPE";

struct Quantity {
    enum class Format { Decimal, Binary, Exponent };
    Nanos magnitude = 0;
    bool isNegative = false;
    Format format = Format::Decimal;
};

/// value * 10^exponent, rounded up and saturated.
Nanos scaled(Nanos value, qint64 exponent)
{
    for (; exponent > 0 && value > 0 && value < kMaxNanos; --exponent)
        value *= 10;
    for (; exponent < 0 && value > 1; ++exponent)
        value = (value + 9) / 10;
    return std::min(value, kMaxNanos);
}

Result<Quantity> parseQuantity(const QString &text)
{
    static const QRegularExpression syntax(
        QStringLiteral(R"(\A([+-]?)(?=\.?[0-9])([0-9]*)(?:\.([0-9]*))?)"
                       R"((?:([KMGTPE])i|[eE]([+-]?[0-9]{1,4})|([numkMGTPE]?))\z)"));
    const auto match = syntax.match(text.size() <= kMaxQuantityLength ? text : QString());
    if (!match.hasMatch())
        return fail(
            code::badInput, QStringLiteral("quantities must match the regular expression "
                                           "'^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'"));
    Quantity quantity{0, match.capturedView(1) == u"-"};
    qint64 exponent = 9 - match.capturedLength(3);
    bool isInexact = false;
    // 19 digits times 2^60 still fit; further digits only round up.
    const QString digits = match.captured(2) + match.captured(3);
    for (const QChar digit : digits) {
        if (quantity.magnitude < kNanosPerUnit * kNanosPerUnit) {
            quantity.magnitude = quantity.magnitude * 10 + digit.digitValue();
        } else {
            ++exponent;
            isInexact |= digit != u'0';
        }
    }
    quantity.magnitude += isInexact ? 1 : 0;
    if (match.capturedLength(4) > 0) {
        quantity.format = Quantity::Format::Binary;
        quantity.magnitude <<= 10 * (kBinaryPrefixes.indexOf(match.capturedView(4)) + 1);
    } else if (match.capturedLength(5) > 0) {
        quantity.format = Quantity::Format::Exponent;
        exponent += match.capturedView(5).toInt();
    } else if (match.capturedLength(6) > 0) {
        exponent += 3 * kDecimalSuffixes.indexOf(match.capturedView(6)) - 9;
    }
    quantity.magnitude = scaled(quantity.magnitude, exponent);
    return quantity;
}

QString digitsOf(Nanos value)
{
    const QChar last(char16_t(u'0' + value % 10));
    return value < 10 ? QString(last) : digitsOf(value / 10) + last;
}

QString quantityText(const Quantity &quantity)
{
    Nanos value = quantity.magnitude;
    if (value == 0)
        return QStringLiteral("0");
    const QString sign = quantity.isNegative ? "-" : "";
    qsizetype steps = 0;
    if (quantity.format == Quantity::Format::Binary && value % kNanosPerUnit == 0 &&
        value >= 1024 * kNanosPerUnit) {
        for (value /= kNanosPerUnit; value % 1024 == 0; value /= 1024)
            ++steps;
        return sign + digitsOf(value) +
               (steps > 0 ? QString(kBinaryPrefixes[steps - 1]) + 'i' : "");
    }
    for (; value % 1000 == 0 && steps < kDecimalSuffixes.size() - 1; value /= 1000)
        ++steps;
    const qint64 exponent = 3 * steps - 9;
    if (exponent == 0)
        return sign + digitsOf(value);
    if (quantity.format == Quantity::Format::Exponent)
        return sign + digitsOf(value) + 'e' + QString::number(exponent);
    return sign + digitsOf(value) + kDecimalSuffixes[steps];
}

qint64 integerOf(const Quantity &quantity, qint64 exponent)
{
    const auto value = qint64(
        std::min<Nanos>(scaled(quantity.magnitude, exponent), std::numeric_limits<qint64>::max()));
    return quantity.isNegative ? -value : value;
}

qint64 integerOf(const QJsonValue &value, qint64 exponent)
{
    if (!value.isString() && !value.isDouble())
        return 0;
    const auto quantity = parseQuantity(
        value.isString() ? value.toString() : QString::number(value.toDouble(), 'f', 9));
    return quantity ? integerOf(*quantity, exponent) : 0;
}

} // namespace

Result<qint64> parseMilli(const QString &quantity)
{
    return parseQuantity(quantity).map(
        [](const Quantity &parsed) { return integerOf(parsed, -6); });
}

Result<QString> canonicalQuantity(const QString &quantity)
{
    return parseQuantity(quantity).map(quantityText);
}

qint64 milliOf(const QJsonValue &quantity)
{
    return integerOf(quantity, -6);
}

qint64 unitsOf(const QJsonValue &quantity)
{
    return integerOf(quantity, -9);
}

QString formatMilli(qint64 milli)
{
    return quantityText({Nanos(milli) * (milli < 0 ? -1'000'000 : 1'000'000), milli < 0});
}

QString formatBytes(qint64 bytes)
{
    return quantityText(
        {bytes * (bytes < 0 ? -kNanosPerUnit : kNanosPerUnit), bytes < 0,
         Quantity::Format::Binary});
}

} // namespace qd::kube
