// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/overlay/engine/json_object.h"

#include "shared/base/json_text.h"
#include "shared/base/nesting_limits.h"
#include "shared/base/visible.h"
#include "shared/os/text_file.h"

namespace qd::network {

Result<QJsonObject> parseJsonObject(const QByteArray &text)
{
    if (text.size() > kMaxValueBytes)
        return fail(sizeLimitError(kMaxValueBytes));
    QD_TRY(checkJsonNesting(text));
    QD_TRY_ASSIGN(document, parseJsonDocument(text, "invalid JSON at byte {offset}: {reason}"));
    if (!document->isObject())
        return fail(code::badInput, QStringLiteral("expected a JSON object"));
    return document->object();
}

QJsonValue takeMember(QJsonObject &object, const char *name)
{
    for (const QString &key : object.keys()) {
        if (key.compare(QLatin1String(name), Qt::CaseInsensitive) != 0)
            continue;
        if (QJsonValue value = object.take(key); !value.isNull())
            return value;
    }
    return QJsonValue::Undefined;
}

QString quoted(const QString &text)
{
    constexpr qsizetype maxLength = 60;
    return u'"' + visible(text.left(maxLength)) + (text.size() > maxLength ? "...\"" : "\"");
}

} // namespace qd::network
