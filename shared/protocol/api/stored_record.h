// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/json_text.h"
#include "shared/protocol/api/wire.h"

namespace qd::api {

/// Stores a record as a JSON object with its fields and "version".
struct RecordFormat {
    const char *owner; ///< for errors, such as "a backup"
    int version;
    qsizetype maxBytes;

    template <class Record>
    QByteArray encode(const Record &record) const
    {
        QJsonObject json = toMap(record).toJsonObject();
        json.insert(u"version", version);
        return compactJson(json);
    }

    template <class Record>
    Result<Record> decode(const QByteArray &json) const
    {
        const QString subject = QStringLiteral("A record of %1 ").arg(owner);
        if (json.size() > maxBytes)
            return fail(code::limit, subject + "is too large");
        QD_TRY_ASSIGN(document, parseJsonDocument(json, subject + "is invalid JSON: {reason}"));
        const QJsonObject object = document->object();
        if (object.value(u"version").toInt() != version)
            return fail(code::unsupported, subject + "has a newer format; upgrade this node");
        return fromCbor<Record>(QCborMap::fromJsonObject(object));
    }
};

} // namespace qd::api
