// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/backup/engine/records.h"

#include "shared/base/string_utils.h"
#include "shared/formats/kube/labels.h"

namespace qd::backup {
namespace {

bool isSnapshotId(const QString &text)
{
    return matchesWhole(text, "[0-9a-f]{8,64}");
}

/// restic splits a tag at its commas.
template <class Record>
QString encodeTag(const char *name, const Record &record)
{
    return QString::fromLatin1(name + encode(record).toBase64());
}

template <class Record>
Result<Record> decodeTag(const QString &tag)
{
    return decode<Record>(QByteArray::fromBase64(tag.section(u':', 1).toLatin1()));
}

Result<Manifest> manifestFrom(const QString &head, const QStringList &tags)
{
    auto manifest = decodeTag<Manifest>(head);
    QD_TRY(manifest);
    if (!matchesWhole(manifest->id, R"(\d{8}-\d{6})") || !isSnapshotId(manifest->files) ||
        !manifest->volumes.isEmpty() || manifest->createdMs <= 0 ||
        manifest->createdMs > qint64(1) << 47 || manifest->sequence > qint64(1) << 48)
        return fail(code::corrupt, "invalid manifest");
    for (const QString &tag : tags) {
        if (!tag.startsWith(u"volume:"))
            continue;
        QD_TRY_ASSIGN(volume, decodeTag<SavedVolume>(tag));
        if (!kube::isDnsSubdomain(volume->name) || !isValid(volume->data) ||
            manifest->volumes.size() == kMaxVolumes)
            return fail(code::corrupt, "invalid volume");
        manifest->volumes.append(*volume);
    }
    return manifest;
}

} // namespace

const SavedVolume *Manifest::findVolume(const QString &word) const
{
    const auto found = std::ranges::find_if(volumes, [&word](const SavedVolume &each) {
        return each.name == word || each.claim == word;
    });
    return found == volumes.end() ? nullptr : &*found;
}

StoredRow StoredRow::of(const Manifest &manifest)
{
    StoredRow row{manifest, {}};
    row.manifest.volumes.clear();
    for (const SavedVolume &volume : manifest.volumes) {
        row.claims.append(volume.claim);
        if (!volume.data.flaw.isEmpty())
            row.flawedClaims.append(volume.claim);
    }
    return row;
}

Backup StoredRow::toBackup() const
{
    const QString &sound = manifest.isPartial() ? kPartial : kComplete;
    const QString &whole = manifest.flaws.isEmpty() ? sound : kInconsistent;
    const QString &state = manifest.missing.isEmpty() || manifest.isPartial() ? whole : kIncomplete;
    QStringList remarks{manifest.missing, manifest.flaws};
    remarks.removeAll(QString());
    const bool mayBeAny = !manifest.flaws.isEmpty() && flawedClaims.isEmpty();
    return {
        .id = manifest.id,
        .created = dateOf(manifest.createdMs),
        .state = damage.isEmpty() ? state : kDamaged,
        .message = damage.isEmpty() ? remarks.join("; ") : damage,
        .sizeBytes = manifest.sizeBytes,
        .keys = manifest.keys,
        .images = manifest.images,
        .releases = manifest.releases,
        .volumes = claims,
        .verified = dateOf(verifiedMs),
        .sequence = manifest.order(),
        .inconsistentVolumes = mayBeAny ? claims : flawedClaims};
}

QDateTime dateOf(qint64 ms)
{
    return ms > 0 ? QDateTime::fromMSecsSinceEpoch(ms, Qt::UTC) : QDateTime();
}

bool isFileName(const QString &text)
{
    return matchesWhole(text, R"(\.?\w[\w.@-]{0,253})");
}

bool isValid(const api::VolumeSnapshot &data)
{
    return isSnapshotId(data.snapshot) && isFileName(data.directory) && data.sizeBytes >= 0 &&
           data.sizeBytes < qint64(1) << 52 && data.flaw.size() <= kMaxMessageLength;
}

QString seriesTag(const QString &series)
{
    return "series:" + series;
}

QString revocationTag(const QString &series, const QString &id)
{
    return "revoked:" + series + u':' + id;
}

QStringList tagsOf(const Manifest &manifest)
{
    QStringList tags{encodeTag("manifest:", StoredRow::of(manifest).manifest)};
    for (const SavedVolume &volume : manifest.volumes)
        tags.append(encodeTag("volume:", volume));
    return tags;
}

qint64 nextSequence(const Contents &contents, qint64 nowMs)
{
    return contents.backups.isEmpty() ? nowMs
                                      : std::max(nowMs, contents.backups.last().order() + 1);
}

Result<Contents> parseContents(const QByteArray &json)
{
    QD_TRY_ASSIGN(document, parseJsonDocument(json, "restic printed an invalid list: {reason}"));
    Contents contents;
    for (const QJsonValue &snapshot : document->array()) {
        const QString id = snapshot[u"id"].toString();
        if (!isSnapshotId(id))
            return fail(code::corrupt, "restic printed an invalid snapshot ID");
        const QStringList tags = kube::stringsAt(snapshot.toObject(), "tags");
        const auto tagWith = [&tags](const char *prefix) {
            const auto found = std::ranges::find_if(
                tags, [prefix](const QString &tag) { return tag.startsWith(prefix); });
            return found == tags.end() ? QString() : *found;
        };
        contents.seriesOf.insert(id, tagWith("series:").section(u':', 1));
        for (const QString &tag : tags) {
            if (tag.startsWith(u"revoked:"))
                contents.revocations.insert(tag.section(u':', 1, 1), tag.section(u':', 2));
        }
        const QString head = tagWith("manifest:");
        if (head.isEmpty())
            continue;
        if (auto manifest = manifestFrom(head, tags)) {
            manifest->carrier = id;
            contents.backups.append(*manifest);
        } else {
            contents.unreadable = "snapshot " + id.left(8) + ": " + manifest.error().text();
        }
    }
    std::ranges::sort(contents.backups, {}, &Manifest::order);
    return contents;
}

} // namespace qd::backup
