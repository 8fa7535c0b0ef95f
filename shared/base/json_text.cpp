// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/json_text.h"

namespace qd {

QByteArray compactJson(const QJsonValue &value)
{
    if (value.isObject())
        return QJsonDocument(value.toObject()).toJson(QJsonDocument::Compact);
    if (value.isArray())
        return QJsonDocument(value.toArray()).toJson(QJsonDocument::Compact);
    // QJsonDocument cannot hold a scalar.
    return compactJson(QJsonArray{value}).sliced(1).chopped(1);
}

Result<QJsonDocument> parseJsonDocument(const QByteArray &text, QString message)
{
    QJsonParseError error{};
    QJsonDocument document = QJsonDocument::fromJson(text, &error);
    if (error.error == QJsonParseError::NoError)
        return document;
    message.replace("{offset}", QString::number(error.offset));
    return fail(code::badInput, message.replace("{reason}", error.errorString()));
}

} // namespace qd
