// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kinds/volume_place.h"

#include "agent/kube/kinds/shared_claims.h"
#include "shared/formats/kube/pod.h"

#include <QCache>

namespace qd::kube::kinds {
namespace {

constexpr int kPlaceVersion = 1;
/// The stored version of a replicated volume, whose copy is an image and not a directory.
constexpr int kReplicatedPlaceVersion = 2;
constexpr std::string_view kPlacePath = "spec.csi.volumeAttributes";
const QStringList kFateNames{"redundant", "outdated", "fenced", "replaced"};

VolumeCopy readVolumeCopy(const QJsonObject &json)
{
    return {stringAt(json, "node"), stringAt(json, "machineID"), stringAt(json, "copy")};
}

QJsonObject withVolumeCopy(QJsonObject json, const VolumeCopy &copy)
{
    json.insert(u"node", copy.node);
    json.insert(u"machineID", copy.machineId);
    json.insert(u"copy", copy.id);
    return json;
}

void pinToCopy(QJsonObject &volume, const VolumeCopy &copy)
{
    setAt(volume, kPlacePath, withVolumeCopy(objectAt(volume, kPlacePath), copy));
    const QJsonObject term{
        {"key", "metadata.name"}, {"operator", "In"}, {"values", QJsonArray{copy.node}}};
    setAt(
        volume, "spec.nodeAffinity.required.nodeSelectorTerms",
        QJsonArray{QJsonObject{{"matchFields", QJsonArray{term}}}});
    setEntry(volume, "metadata.annotations", kUsedAnnotation, "true");
}

/// All of a place but its current copy.
VolumePlace decodeMoves(const QString &text)
{
    VolumePlace place;
    const auto record = parseJsonObject(text.toUtf8());
    const qint64 version = record ? integerAt(*record, "version") : 0;
    place.isNewerFormat = version != kPlaceVersion && version != kReplicatedPlaceVersion;
    if (!place.isNewerFormat && record->contains(u"replication")) {
        const auto decoded = Replication::fromJson(objectAt(*record, "replication"));
        if (decoded)
            place.replication = *decoded;
        place.isNewerFormat = !decoded;
    }
    if (place.isNewerFormat)
        return place;
    if (const QJsonObject move = objectAt(*record, "move"); !move.isEmpty())
        place.move = {readVolumeCopy(move), stringsAt(move, "group"), boolAt(move, "held")};
    if (record->contains(u"request"))
        place.request = stringAt(*record, "request");
    place.note = stringAt(*record, "note");
    place.isBlocked = boolAt(*record, "blocked");
    place.lineage = stringAt(*record, "lineage");
    place.holder = stringAt(*record, "holder");
    for (const QJsonObject &each : objectsAt(*record, "old")) {
        const qsizetype fate = kFateNames.indexOf(stringAt(each, "fate"));
        place.old.append(
            {readVolumeCopy(each), fate < 0 ? OldCopy::Fate::Outdated : OldCopy::Fate(fate),
             stringAt(each, "replacement"), int(integerAt(each, "parts"))});
    }
    return place;
}

/// Every controller reads a volume's place several times in each step.
VolumePlace cachedMoves(const QString &text)
{
    constexpr qsizetype maxCharacters = 64 << 10;
    thread_local QCache<QString, VolumePlace> recent(maxCharacters);
    if (const VolumePlace *const known = recent.object(text))
        return *known;
    VolumePlace place = decodeMoves(text);
    recent.insert(text, new VolumePlace(place), text.size());
    return place;
}

} // namespace

VolumePlace VolumePlace::of(const QJsonObject &volume)
{
    const QJsonObject attributes = objectAt(volume, kPlacePath);
    const QJsonValue moves = valueAt(attributes, "moves");
    VolumePlace place = moves.isUndefined() ? VolumePlace() : cachedMoves(moves.toString());
    place.current = readVolumeCopy(attributes);
    return place;
}

void VolumePlace::storeIn(QJsonObject &volume) const
{
    if (current != readVolumeCopy(objectAt(volume, kPlacePath)))
        pinToCopy(volume, current);
    QJsonObject record;
    if (move) {
        const QJsonObject progress{
            {"group", QJsonArray::fromStringList(move->group)}, {"held", move->isHeld}};
        record.insert(u"move", withVolumeCopy(progress, move->target));
    }
    if (request)
        record.insert(u"request", *request);
    if (!note.isEmpty()) {
        record.insert(u"note", note);
        record.insert(u"blocked", isBlocked);
    }
    if (!lineage.isEmpty())
        record.insert(u"lineage", lineage);
    if (!holder.isEmpty())
        record.insert(u"holder", holder);
    QJsonArray copies;
    for (const OldCopy &each : old) {
        QJsonObject json{{"fate", kFateNames[int(each.fate)]}};
        if (!each.replacement.isEmpty()) {
            json.insert(u"replacement", each.replacement);
            json.insert(u"parts", each.parts);
        }
        copies.append(withVolumeCopy(json, each.copy));
    }
    if (!copies.isEmpty())
        record.insert(u"old", copies);
    if (replication)
        record.insert(u"replication", replication->toJson());
    const bool hasImage = replication || isImageId(current.id);
    if (record.isEmpty() && !hasImage)
        return setEntry(volume, kPlacePath, "moves", QJsonValue::Undefined);
    record.insert(u"version", hasImage ? kReplicatedPlaceVersion : kPlaceVersion);
    setEntry(volume, kPlacePath, "moves", QString::fromUtf8(toCompactJson(record)));
}

void VolumePlace::abandonMove()
{
    if (move && move->target != current)
        old.append({move->target, OldCopy::Fate::Redundant});
    if (replication && replication->id != current.id)
        endReplication(OldCopy::Fate::Redundant);
    move.reset();
}

void VolumePlace::endReplication(OldCopy::Fate fate)
{
    const Replication ended = std::exchange(replication, std::nullopt).value_or(Replication());
    if (!ended.peer.isEmpty())
        old.append({{ended.peer, ended.peerMachineId, ended.id}, fate});
    if (!ended.former.isEmpty())
        old.append({{ended.former, ended.formerMachineId, ended.id}, fate});
}

void VolumePlace::switchSides()
{
    Q_ASSERT(replication && replication->isPeerCurrent() && replication->id == current.id);
    abandonMove();
    std::swap(current.node, replication->peer);
    std::swap(current.machineId, replication->peerMachineId);
    std::swap(replication->address, replication->peerAddress);
    ++replication->epoch;
    replication->setMounted(false);
    replication->handover = Replication::Handover::Orderly;
    request.reset();
    note.clear();
}

void VolumePlace::switchTo(VolumeCopy copy, OldCopy::Fate fateOfCurrent)
{
    old.append({std::exchange(current, std::move(copy)), fateOfCurrent});
    abandonMove();
    if (fateOfCurrent != OldCopy::Fate::Redundant)
        endLineage(fateOfCurrent);
    request.reset();
    note.clear();
}

void VolumePlace::endLineage(OldCopy::Fate fate)
{
    lineage.clear();
    // What an earlier move has left behind may now be the newest data.
    for (OldCopy &each : old) {
        if (each.fate == OldCopy::Fate::Redundant)
            each.fate = fate;
    }
}

QString directoryNameOf(const QString &volume, const QString &copyId)
{
    if (copyId.isEmpty())
        return volume;
    return volume + u'@' + QString::fromLatin1(copyId.toUtf8().toPercentEncoding());
}

std::vector<ObjectPtr> podsOfVolume(const State &state, const Object &volume)
{
    const ObjectPtr claim = state.find(claimKeyOf(volume));
    if (!claim || claim->uid != stringAt(volume.json, "spec.claimRef.uid"))
        return {};
    std::vector<ObjectPtr> pods = podsOfClaim(state, *claim);
    std::erase_if(pods, [](const ObjectPtr &pod) { return isPodTerminal(pod->json); });
    return pods;
}

std::vector<ObjectPtr> siblingsOf(const State &state, const Object &volume)
{
    QMap<QString, ObjectPtr> siblings;
    for (const ObjectPtr &pod : podsOfVolume(state, volume)) {
        for (const Key &key : claimsOf(pod->json)) {
            const ObjectPtr claim = state.find(key);
            const ObjectPtr other = claim ? boundVolumeOf(state, *claim) : nullptr;
            if (other && other->key != volume.key && !managingNodeOf(*other).isEmpty())
                siblings.insert(other->key.name, other);
        }
    }
    return {siblings.cbegin(), siblings.cend()};
}

} // namespace qd::kube::kinds
