// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/cel/library.h"

namespace qd::kube::cel {
namespace {

constexpr int kMaxPrecision = 100;

/// Appends a value as the item of a list or a map. False if it has no text.
bool appendLiteral(QString &out, const Value &value, Budget &budget)
{
    if (value.tag > Tag::Type || !budget.spend(kParsingSteps + value.text.size()))
        return false;
    if (value.collection) {
        const bool isMap = value.tag == Tag::Map;
        out += isMap ? "{" : "[";
        for (size_t i = 0; i < value.items().size(); ++i) {
            out += i == 0 ? "" : ", ";
            if (isMap && appendLiteral(out, value.collection->keys[i], budget))
                out += u':';
            if (!appendLiteral(out, value.items()[i], budget))
                return false;
        }
        out += isMap ? "}" : "]";
    } else if (value.tag == Tag::String || value.tag == Tag::Bytes) {
        out += (value.tag == Tag::Bytes ? "b" : "") + quotedString(scalarText(value));
    } else if (value.tag == Tag::Timestamp || value.tag == Tag::Duration) {
        out += shortNameOf(value.tag) + u'(' + quotedString(scalarText(value)) + u')';
    } else {
        out +=
            value.tag == Tag::Double ? QString::number(value.toDouble(), 'f') : scalarText(value);
    }
    return true;
}

std::optional<QString> formatClause(char verb, int precision, const Value &value, Budget &budget)
{
    if (value.tag > Tag::Type || !budget.spend(kParsingSteps + precision + value.text.size()))
        return std::nullopt;
    if (verb == 's' && value.collection) {
        QString text;
        return appendLiteral(text, value, budget) ? std::optional(text) : std::nullopt;
    }
    if (verb == 's')
        return scalarText(value);
    if ((verb == 'f' || verb == 'e') && value.tag == Tag::Double)
        return QString::number(value.toDouble(), verb, precision);
    const int base = verb == 'd'                  ? 10
                     : verb == 'b'                ? 2
                     : verb == 'o'                ? 8
                     : verb == 'x' || verb == 'X' ? 16
                                                  : 0;
    QString digits;
    if (base == 16 && (value.tag == Tag::String || value.tag == Tag::Bytes))
        digits = QString::fromLatin1(
            (value.tag == Tag::Bytes ? value.text.toLatin1() : value.text.toUtf8()).toHex());
    else if ((base != 0 && value.tag == Tag::Int) || (base == 2 && value.tag == Tag::Bool))
        digits = QString::number(qint64(value.number), base);
    else if (base != 0 && value.tag == Tag::Uint)
        digits = QString::number(quint64(value.number), base);
    else
        return std::nullopt;
    return verb == 'X' ? digits.toUpper() : digits;
}

} // namespace

QString quotedString(const QString &text)
{
    QString result(u'"');
    for (const QChar c : text) {
        const qsizetype escape = QStringView(u"\a\b\f\n\r\t\v\\\"").indexOf(c);
        if (escape >= 0)
            result += u'\\';
        result += escape < 0 ? c : QChar(u"abfnrtv\\\""[escape]);
    }
    return result + u'"';
}

Value formatString(const Call &call)
{
    const QString &format = call[0].text;
    const auto letterAt = [&](qsizetype at) {
        return at < format.size() ? format[at].toLatin1() : '\0';
    };
    QString result;
    size_t used = 0;
    for (qsizetype at = 0; at < format.size(); ++at) {
        if (format[at] != u'%' || letterAt(++at) == '%') {
            result += format[at];
            continue;
        }
        int precision = 6;
        if (letterAt(at) == '.') {
            for (precision = 0, ++at; letterAt(at) >= '0' && letterAt(at) <= '9'; ++at)
                precision = std::min(kMaxPrecision, precision * 10 + letterAt(at) - '0');
        }
        if (used == call[1].items().size())
            return makeError(QStringLiteral("index %1 out of range").arg(used));
        const Value &value = call[1].items()[used++];
        const auto text = formatClause(letterAt(at), precision, value, call.session.budget);
        if (!text)
            return makeError(
                "error during formatting: the clause %" + format.mid(at, 1) +
                " cannot be used on " + nameOf(value.tag));
        result += *text;
    }
    return makeString(result);
}

} // namespace qd::kube::cel
