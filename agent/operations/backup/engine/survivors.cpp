// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/backup/engine/survivors.h"

#include "agent/kube/scheduling/engine/fit.h"
#include "agent/operations/backup/engine/volume_choice.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/labels.h"

namespace qd::backup {
namespace {

kube::ObjectPtr volumeOfCopy(const kube::State &objects, const FormerCopy &copy)
{
    return objects.find({kube::kinds::kVolume, {}, copy.volume});
}

/// Whether the volume's own record names this directory, in any role.
bool isRecorded(const kube::State &objects, const FormerCopy &copy)
{
    const kube::ObjectPtr volume = volumeOfCopy(objects, copy);
    if (!volume)
        return false;
    auto place = kube::kinds::VolumePlace::of(volume->json);
    place.switchTo({}, kube::kinds::OldCopy::Fate::Outdated); // lists every copy as an old one
    return std::ranges::any_of(place.old, [&copy](const kube::kinds::OldCopy &old) {
        return old.copy.machineId == copy.machineId && old.copy.id == copy.copyId;
    });
}

} // namespace

QList<FormerCopy> Survivors::offers(const kube::State &objects) const
{
    QList<FormerCopy> known = copies;
    known.removeIf([&](const FormerCopy &copy) {
        return !(responding.contains(copy.machineId) || surveyed.contains(copy.machineId)) ||
               isRecorded(objects, copy);
    });
    return known;
}

Result<FormerCopy> Survivors::findOffer(const kube::State &objects, const QString &word) const
{
    QList<FormerCopy> matches = offers(objects);
    matches.removeIf([&](const FormerCopy &copy) {
        const kube::ObjectPtr volume = volumeOfCopy(objects, copy);
        return word != copy.id() && word != copy.volume &&
               !(volume && word == claimNameOf(*volume));
    });
    if (matches.isEmpty())
        return fail(
            code::notFound,
            "Unknown surviving copy \"" + word + "\"; qdctl volume survivors lists them");
    if (matches.size() > 1)
        return fail(
            code::conflict,
            word + " has several surviving copies; name one from qdctl volume survivors");
    return matches.first();
}

QList<FormerCopy> Survivors::undisputed(const kube::State &objects) const
{
    const QList<FormerCopy> all = offers(objects);
    QList<FormerCopy> chosen = all;
    chosen.removeIf([&](const FormerCopy &copy) {
        // Once the volume has the backup's data, pods may have written to that too.
        return !copy.wasCurrent || !surveyed.contains(copy.machineId) ||
               !awaitsData(volumeOfCopy(objects, copy)) ||
               std::ranges::count(all, copy.volume, &FormerCopy::volume) > 1;
    });
    return chosen;
}

Result<void> Survivors::checkBackupIsNewest(
    const kube::State &objects, const QString &volume, const QStringList &liveMachines) const
{
    for (const FormerCopy &copy : copies) {
        if (copy.volume != volume || isRecorded(objects, copy))
            continue;
        if (responding.contains(copy.machineId) || surveyed.contains(copy.machineId))
            return fail(
                code::conflict,
                copy.node + " has data that is newer than the backup; see qdctl volume survivors");
        if (liveMachines.contains(copy.machineId))
            return fail(code::conflict, copy.node + " has not listed its directories yet");
    }
    return {};
}

void Survivors::noteResponse(const QString &machineId)
{
    if (silent.removeIf([&](const FormerMachine &each) { return each.id == machineId; }) > 0)
        responding.append(machineId);
}

void Survivors::noteSurvey(
    const kube::State &objects, const kube::Object &node, const QStringList &directories)
{
    const QString machineId = kube::scheduling::machineIdOf(node.json);
    const QList<FormerCopy> presumed = copies;
    copies.removeIf([&](const FormerCopy &copy) { return copy.machineId == machineId; });
    for (FormerCopy copy : unrecordedCopies(objects, node, directories)) {
        copy.wasCurrent = std::ranges::any_of(presumed, [&copy](const FormerCopy &each) {
            return each.wasCurrent && each.machineId == copy.machineId &&
                   each.directory() == copy.directory();
        });
        copies.append(copy);
    }
    noteResponse(machineId);
    responding.removeAll(machineId);
    // A machine that was removed is surveyed again if it returns.
    QStringList members;
    for (const auto &entry : objects.all(kube::Kind::Node))
        members.append(kube::scheduling::machineIdOf(entry.second->json));
    surveyed.removeIf([&](const QString &id) { return id == machineId || !members.contains(id); });
    surveyed.append(machineId);
}

QList<FormerCopy>
unrecordedCopies(const kube::State &objects, const kube::Object &node, const QStringList &names)
{
    const QString machineId = kube::scheduling::machineIdOf(node.json);
    QList<FormerCopy> copies;
    for (const QString &name : names) {
        const FormerCopy copy{
            name.section(u'@', 0, 0), node.key.name, machineId, name.section(u'@', 1)};
        if (kube::isDnsSubdomain(copy.volume) && matchesWhole(copy.copyId, "[0-9a-z]{0,32}") &&
            copy.directory() == name && !isRecorded(objects, copy))
            copies.append(copy);
    }
    return copies.mid(0, kMaxSurveyedDirectories);
}

QString adviceFor(const FormerCopy &offer, bool hasJoined, bool hasVolume)
{
    if (!hasJoined)
        return offer.node + " is not a ready node of this cluster. Start it, or join it with the "
                            "command from quarterdeckd token --print-join-command --kind worker";
    if (!hasVolume)
        return "The backup has no such volume. Create its claim, then run qdctl volume adopt " +
               offer.id() + " --into NAMESPACE/CLAIM";
    return "To use it, run qdctl volume adopt " + offer.id();
}

} // namespace qd::backup
