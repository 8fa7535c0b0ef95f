// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/server/engine/records.h"

#include "shared/base/json_text.h"
#include "shared/base/nesting_limits.h"

#include <QJsonDocument>
#include <QJsonObject>

namespace qd::update::server {

const ReleaseRecord *
findRelease(const Catalog &catalog, const QString &board, const QString &version)
{
    for (const ReleaseRecord &release : catalog.releases) {
        if (release.board == board && release.version == version)
            return &release;
    }
    return nullptr;
}

bool isInUse(const Catalog &catalog)
{
    const auto follows = [](const ChannelRecord &channel) { return channel.upstream.has_value(); };
    return !catalog.releases.isEmpty() || std::ranges::any_of(catalog.channels, follows);
}

QString extraFileName(const QString &board)
{
    const QString name = board.section(kExtraFileSeparator, 1);
    return name.endsWith(u".gz") && name != u"update.gz" ? name : QString();
}

QByteArray encodeFields(QCborMap fields)
{
    fields.insert(QStringLiteral("formatVersion"), kRecordFormat);
    return compactJson(fields.toJsonObject());
}

Result<QCborMap> decodeFields(const QByteArray &json)
{
    if (json.size() > kMaxRecordBytes)
        return fail(code::limit, "the record is larger than 1 MiB");
    QD_TRY(checkJsonNesting(json));
    const QJsonObject object = QJsonDocument::fromJson(json).object();
    const int format = object.value("formatVersion").toInt();
    if (format > kRecordFormat)
        return fail(code::unsupported, "a newer agent wrote the record; update this node");
    if (format != kRecordFormat)
        return fail(code::corrupt, "the record is damaged");
    return QCborMap::fromJsonObject(object);
}

} // namespace qd::update::server
