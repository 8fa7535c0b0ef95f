// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/http/page.h"

#include <QList>
#include <QUrlQuery>
#include <QtEndian>
#include <array>

namespace qd::fleet::v1 {

namespace {

const QString kToken = QStringLiteral("nextPageToken");

} // namespace

QByteArray pageToken(int page)
{
    std::array<char, 4> bytes{};
    qToLittleEndian(quint16(kPageRows), bytes.data());
    qToLittleEndian(quint16(page), bytes.data() + 2);
    return QByteArray(bytes.data(), bytes.size()).toBase64(QByteArray::Base64UrlEncoding);
}

Result<int> pageIn(QByteArrayView query)
{
    const QStringList tokens =
        QUrlQuery(QString::fromUtf8(query)).allQueryItemValues(kToken, QUrl::FullyDecoded);
    if (tokens.isEmpty())
        return 1;
    if (tokens.size() > 1)
        return fail(code::badInput, QStringLiteral("too many values for nextPageToken"));
    const auto bytes = QByteArray::fromBase64Encoding(
        tokens.first().toLatin1(),
        QByteArray::Base64UrlEncoding | QByteArray::AbortOnBase64DecodingErrors);
    if (!bytes || (*bytes).size() != 4)
        return fail(code::badInput, QStringLiteral("invalid nextPageToken"));
    if (qFromLittleEndian<quint16>((*bytes).constData()) != kPageRows)
        return fail(code::badInput, QStringLiteral("token limit must be %1").arg(kPageRows));
    const int page = qFromLittleEndian<quint16>((*bytes).constData() + 2);
    if (page == 0)
        return fail(code::badInput, QStringLiteral("token page must be greater than zero"));
    return page;
}

Range rowsOf(int page, qsizetype total)
{
    const qsizetype first = qsizetype(page - 1) * kPageRows;
    if (first >= total)
        return {};
    const qsizetype end = first + kPageRows;
    if (end > total)
        return {first, total, std::nullopt};
    return {first, end, page + 1};
}

} // namespace qd::fleet::v1
