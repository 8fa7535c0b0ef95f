// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/server/engine/views.h"

#include "agent/update/server/engine/policy.h"

namespace qd::update::server {
namespace {

QDateTime dateOf(qint64 ms)
{
    return ms == 0 ? QDateTime() : QDateTime::fromMSecsSinceEpoch(ms, Qt::UTC);
}

QList<VersionCount> toCounts(const QMap<QString, int> &byVersion)
{
    QList<VersionCount> counts;
    for (auto it = byVersion.begin(); it != byVersion.end(); ++it)
        counts.append({it.key(), it.value()});
    return counts;
}

/// The most frequent versions; the rest are counted as "other".
QList<VersionCount> countVersions(const Population &population)
{
    QMap<QString, int> byVersion;
    for (const Instance &instance : population.instances)
        ++byVersion[instance.version];
    QList<VersionCount> counts = toCounts(byVersion);
    std::ranges::stable_sort(counts, std::greater(), &VersionCount::count);
    while (counts.size() > kMaxSampleVersions) {
        const int rarest = counts.takeLast().count;
        counts.last() = {"other", counts.last().count + rarest};
    }
    return counts;
}

UpdateInstance instanceRow(const State &state, const Instance &instance, Origin origin)
{
    const bool isMember = origin == Origin::Member;
    UpdateInstance row{
        .id = (isMember ? "member/" : "external/") + instance.machineId,
        .machineId = instance.machineId,
        .name = instance.name,
        .member = isMember,
        .group = instance.group,
        .board = instance.board,
        .version = instance.version,
        .status = "idle",
        .lastSeen = dateOf(instance.seenMs)};
    const auto *group = findBy(state.catalog.groups, &GroupRecord::name, instance.group);
    if (!group) {
        row.message = "Unknown update group";
        return row;
    }
    const Ledger ledger = currentLedger(*group, state.of(origin).ledgers.value(group->name));
    const Grant *grant = findBy(ledger.grants, &Grant::machineId, instance.machineId);
    if (!grant)
        grant = findBy(ledger.failures, &Grant::machineId, instance.machineId);
    if (grant) {
        row.targetVersion = ledger.version;
        row.status = grant->status;
        row.message = grant->message;
        row.lastSeen = dateOf(std::max(instance.seenMs, grant->timeMs));
    } else if (instance.version == group->targetVersion && !instance.previousVersion.isEmpty()) {
        row.targetVersion = instance.version;
        row.status = "complete";
    }
    return row;
}

} // namespace

Release releaseRow(const Catalog &catalog, const ReleaseRecord &release, const MemberNames &names)
{
    Release row{
        .id = release.board + '/' + release.version,
        .version = release.version,
        .board = release.board,
        .format = release.format,
        .sizeBytes = release.sizeBytes,
        .sha256 = release.sha256,
        .published = dateOf(release.publishedMs),
        .notes = release.notes,
        .components = release.components};
    for (const QString &holder : release.copies) {
        if (names.contains(holder))
            row.copies.append(names[holder]);
    }
    row.copies.sort();
    for (const ChannelRecord &channel : catalog.channels) {
        if (channel.version == release.version)
            row.channels.append(channel.name);
    }
    if (row.copies.isEmpty())
        row.warning = "No node has the file; publish it again";
    else if (row.copies.size() == 1 && names.size() > 1)
        row.warning = "Only " + row.copies.first() + " has the file";
    return row;
}

UpdateChannel channelRow(const State &state, const ChannelRecord &channel)
{
    return {
        channel.name,
        channel.version,
        channel.previousVersion,
        dateOf(channel.updatedMs),
        channel.next,
        kBuiltInChannels.contains(channel.name),
        versionFailure(state, channel.version),
        channel.upstream.value_or(Upstream()).url,
        channel.upstream.value_or(Upstream()).error};
}

UpdateGroup rolloutOf(const State &state, const GroupRecord &group, Origin origin, qint64 nowMs)
{
    const Ledger ledger = currentLedger(group, state.of(origin).ledgers.value(group.name));
    UpdateGroup row{
        .name = group.name,
        .channel = group.channel,
        .pinnedVersion = group.pinnedVersion,
        .allowDowngrade = group.allowDowngrade,
        .policy = group.policy,
        .targetVersion = group.targetVersion,
        .started = dateOf(ledger.startedMs),
        .inFlight = int(ledger.grants.size()),
        .failed = int(ledger.failures.size())};
    int waiting = 0;
    for (const Instance &instance : state.of(origin).instances) {
        if (instance.group != group.name)
            continue;
        ++row.instances;
        row.updated += instance.version == group.targetVersion;
        waiting += needsUpdate(group, instance.version) &&
                   !instance.skippedVersions.contains(group.targetVersion) &&
                   findRelease(state.catalog, instance.board, group.targetVersion);
    }
    if (ledger.haltReason == kCancelledReason) {
        row.cancelled = true;
        row.reason = blocker(group, ledger, nowMs);
    } else if (!ledger.haltReason.isEmpty()) {
        row.state = UpdateGroup::State::Halted;
        row.reason = ledger.haltReason.left(1).toUpper() + ledger.haltReason.mid(1);
    } else if (group.isPaused) {
        row.state = UpdateGroup::State::Paused;
    } else if (waiting > 0 || row.inFlight > 0) {
        row.state = UpdateGroup::State::Rolling;
        row.reason = blocker(group, ledger, nowMs);
    } else if (!group.targetVersion.isEmpty()) {
        row.state = row.updated > 0 ? UpdateGroup::State::Complete : UpdateGroup::State::Idle;
        if (row.updated < row.instances)
            row.reason = QStringLiteral("%1 of %2 machines will not install %3: they skip it, run "
                                        "a newer version or need another board")
                             .arg(row.instances - row.updated)
                             .arg(row.instances)
                             .arg(group.targetVersion);
    }
    return row;
}

UpdateGroup groupRow(const State &state, const GroupRecord &group, qint64 nowMs)
{
    const UpdateGroup members = rolloutOf(state, group, Origin::Member, nowMs);
    const UpdateGroup external = rolloutOf(state, group, Origin::External, nowMs);
    const bool hasMembers = members.instances > 0 || members.state == UpdateGroup::State::Halted;
    UpdateGroup row = hasMembers ? members : external;
    if (external.state == UpdateGroup::State::Halted && row.state != external.state)
        row.reason += (row.reason.isEmpty() ? "" : ". ") +
                      ("Halted for external machines: " + external.reason);
    for (const auto count :
         {&UpdateGroup::instances, &UpdateGroup::updated, &UpdateGroup::inFlight,
          &UpdateGroup::failed})
        row.*count = members.*count + external.*count;
    return row;
}

QList<UpdateInstance> instanceRows(const State &state)
{
    QList<UpdateInstance> rows;
    for (const Origin origin : {Origin::Member, Origin::External}) {
        for (const Instance &instance : state.of(origin).instances)
            rows.append(instanceRow(state, instance, origin));
    }
    return rows;
}

VersionSample sampleRow(const Sample &sample)
{
    QMap<QString, int> byVersion;
    for (const VersionCount &each : sample.members + sample.external)
        byVersion[each.version] += each.count;
    const QString id = QString::number(sample.timeMs).rightJustified(15, '0');
    return {id, dateOf(sample.timeMs), toCounts(byVersion)};
}

History sampled(const State &state, qint64 nowMs)
{
    History history = state.history;
    QList<Sample> &samples = history.samples;
    const Sample last = samples.isEmpty() ? Sample() : samples.constLast();
    const Sample present{
        std::max(nowMs, last.timeMs + 1), countVersions(state.members),
        countVersions(state.external)};
    if (present.members == last.members &&
        (present.external == last.external || nowMs - last.timeMs < kExternalSampleMs))
        return history;
    samples.append(present);
    if (samples.size() <= kMaxSamples)
        return history;
    // Drops the sample that held for the shortest time, so that a burst does not erase the past.
    const auto duration = [&](qsizetype i) { return samples[i + 1].timeMs - samples[i].timeMs; };
    qsizetype shortest = 0;
    for (qsizetype i = 1; i < kMaxSamples * 3 / 4; ++i)
        shortest = duration(i) < duration(shortest) ? i : shortest;
    samples.removeAt(shortest);
    return history;
}

} // namespace qd::update::server
