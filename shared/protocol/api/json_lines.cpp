// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/api/json_lines.h"

#include "shared/base/json_text.h"
#include "shared/base/nesting_limits.h"

namespace qd::api {
namespace {

constexpr QLatin1String kBase64Field("base64");

QJsonValue jsonOfBytes(const QByteArray &bytes)
{
    // An escaped NUL takes six bytes, and archives are full of them.
    if (const QString text = QString::fromUtf8(bytes);
        !bytes.contains('\0') && text.toUtf8() == bytes)
        return text;
    return QJsonObject{{kBase64Field, QString::fromLatin1(bytes.toBase64())}};
}

Result<QCborMap> parseJsonLine(const QByteArray &line)
{
    QD_TRY(checkJsonNesting(line));
    const QJsonDocument document = QJsonDocument::fromJson(line);
    if (!document.isObject())
        return fail(code::badInput, QStringLiteral("A line of the stream is not a JSON object."));
    const QJsonObject object = document.object();
    QCborMap fields = QCborMap::fromJsonObject(object);
    for (auto field = object.begin(); field != object.end(); ++field) {
        const QJsonValue base64 = field.value().toObject().value(kBase64Field);
        if (!base64.isString())
            continue;
        const auto bytes = QByteArray::fromBase64Encoding(
            base64.toString().toLatin1(), QByteArray::AbortOnBase64DecodingErrors);
        if (!bytes)
            return fail(code::badInput, QStringLiteral("A line of the stream has invalid base64."));
        fields.insert(field.key(), *bytes);
    }
    return fields;
}

} // namespace

QJsonObject jsonOf(const QCborMap &fields)
{
    QJsonObject object;
    for (const auto &field : fields) {
        const QCborValue value = field.second;
        object.insert(
            field.first.toString(),
            value.isByteArray() ? jsonOfBytes(value.toByteArray()) : value.toJsonValue());
    }
    return object;
}

QByteArray jsonLineOf(const QCborMap &fields)
{
    return compactJson(jsonOf(fields)) + '\n';
}

Result<QList<QCborMap>> JsonLineReader::feed(const QByteArray &bytes)
{
    QList<QCborMap> lines;
    for (qsizetype start = 0; start < bytes.size();) {
        const qsizetype newline = bytes.indexOf('\n', start);
        const qsizetype end = newline < 0 ? bytes.size() : newline;
        if (m_partial.size() + end - start > kMaxJsonLineBytes)
            return fail(code::limit, QStringLiteral("A line of the stream is longer than 1 MiB."));
        m_partial.append(bytes.sliced(start, end - start));
        if (newline < 0)
            break;
        QD_TRY_ASSIGN(line, parseJsonLine(std::exchange(m_partial, {})));
        lines.append(*line);
        start = end + 1;
    }
    return lines;
}

} // namespace qd::api
