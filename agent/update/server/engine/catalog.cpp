// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/server/engine/catalog.h"

#include "agent/update/disk/version.h"
#include "shared/base/invalid.h"

#include <QRegularExpression>
#include <QTimeZone>

namespace qd::update::server {
namespace {

template <class Item>
Result<Item>
lookUp(const QList<Item> &items, QString Item::*field, const char *kind, const QString &name)
{
    if (const Item *found = findBy(items, field, name))
        return *found;
    QStringList names;
    for (const Item &item : items)
        names.append(item.*field);
    names.removeDuplicates();
    return fail(
        code::notFound,
        QStringLiteral("Unknown %1 \"%2\". Available: %3")
            .arg(
                kind, name.left(kMaxGroupNameLength), names.isEmpty() ? "none" : names.join(", ")));
}

Result<void> checkPublished(const Catalog &catalog, const QString &version)
{
    if (version.isEmpty())
        return {};
    return lookUp(catalog.releases, &ReleaseRecord::version, "release", version)
        .map([](const auto &) {});
}

/// Starts a new rollout for each group whose target version has changed.
Result<void> retarget(Catalog &catalog)
{
    if (catalog.groups.size() > kMaxGroups || catalog.channels.size() > kMaxGroups)
        return fail(code::limit, "A cluster has at most 64 channels and 64 update groups");
    for (GroupRecord &group : catalog.groups) {
        const auto *channel = findBy(catalog.channels, &ChannelRecord::name, group.channel);
        const QString target =
            group.pinnedVersion.isEmpty() && channel ? channel->version : group.pinnedVersion;
        if (std::exchange(group.targetVersion, target) != target)
            group.rollout = ++catalog.lastRollout;
    }
    return {};
}

Result<void> applyPolicy(RolloutPolicy &policy, const api::GroupChange &change)
{
    constexpr int maxSeconds = 30 * 24 * 3600;
    const struct {
        const char *name;
        qint32 &target;
        std::optional<int> value;
        int min;
        int max;
    } numbers[] = {
        {"canary", policy.canary, change.canary, 0, kMaxInFlight},
        {"maxParallel", policy.maxParallel, change.maxParallel, 0, kMaxInFlight},
        {"maxPerPeriod", policy.maxPerPeriod, change.maxPerPeriod, 0, kMaxStarts},
        {"periodSeconds", policy.periodSeconds, change.periodSeconds, 1, maxSeconds},
        {"maxFailures", policy.maxFailures, change.maxFailures, 0, kMaxFailures},
        {"timeoutSeconds", policy.timeoutSeconds, change.timeoutSeconds, 1, maxSeconds}};
    for (const auto &number : numbers) {
        if (number.value && (*number.value < number.min || *number.value > number.max))
            return invalid(QStringLiteral("Invalid %1 %2; expected %3 to %4")
                               .arg(number.name)
                               .arg(*number.value)
                               .arg(number.min)
                               .arg(number.max));
        number.target = number.value.value_or(number.target);
    }
    const QString zone = change.timeZone.value_or(QString());
    if (!zone.isEmpty() && !QTimeZone::isTimeZoneIdAvailable(zone.toUtf8()))
        return invalid(
            QStringLiteral("Unknown time zone \"%1\"; expected a name such as Europe/Berlin")
                .arg(zone.left(kMaxGroupNameLength)));
    policy.timeZone = change.timeZone.value_or(policy.timeZone);
    policy.officeHours = change.officeHours.value_or(policy.officeHours);
    return {};
}

Result<void> checkCustom(const char *kind, const QString &name)
{
    if (!kBuiltInChannels.contains(name))
        return {};
    return fail(code::conflict, QStringLiteral("Cannot remove the built-in %1 %2").arg(kind, name));
}

} // namespace

bool isToken(const QString &text)
{
    static const QRegularExpression form(R"(\A[A-Za-z0-9][A-Za-z0-9._+-]{0,63}\z)");
    return form.match(text).hasMatch();
}

bool isSha256(const QString &hex)
{
    static const QRegularExpression form(R"(\A[0-9a-f]{64}\z)");
    return form.match(hex).hasMatch();
}

Result<ChannelRecord> channelNamed(const Catalog &catalog, const QString &name)
{
    return lookUp(catalog.channels, &ChannelRecord::name, "channel", name);
}

Result<GroupRecord> groupNamed(const Catalog &catalog, const QString &name)
{
    return lookUp(catalog.groups, &GroupRecord::name, "update group", name);
}

Result<void> addRelease(Catalog &catalog, const ReleaseRecord &release, const QString &channel)
{
    if (release.board != kPackageBoard) { // publishPackage() checks its version
        QD_TRY(parseVersion(release.version));
    }
    if (!isToken(release.board))
        return invalid(
            "Invalid board; expected a name such as amd64-usr, of up to 64 characters including "
            "the name of an extra file");
    const auto *const known = findRelease(catalog, release.board, release.version);
    if (known && known->sha256 != release.sha256)
        return fail(
            code::conflict,
            QStringLiteral("Another file is already published as %1 for %2; use a new version")
                .arg(release.version, release.board));
    if (known) {
        QStringList &copies = catalog.releases[known - catalog.releases.constData()].copies;
        copies = release.copies + copies;
        copies.removeDuplicates();
        copies = copies.mid(0, kMaxCopies);
        copies.sort();
    } else if (catalog.releases.size() < kMaxReleases) {
        catalog.releases.append(release);
    } else {
        return fail(code::limit, "A cluster holds at most 100 releases; remove some");
    }
    if (channel.isEmpty())
        return {};
    if (release.format == kDeltaFormat &&
        !findRelease(catalog, release.board.section(kExtraFileSeparator, 0, 0), release.version))
        return invalid("Publish a delta without a channel, and then its release with one");
    return channelNamed(catalog, channel).and_then([&](const auto &) {
        return setChannel(catalog, {channel, release.version, {}}, release.publishedMs);
    });
}

Result<void> removeRelease(Catalog &catalog, const api::ReleaseId &id)
{
    const auto known = lookUp(catalog.releases, &ReleaseRecord::version, "release", id.version);
    QD_TRY(known);
    const auto removed = catalog.releases.removeIf([&id](const ReleaseRecord &release) {
        return release.version == id.version &&
               (id.board.isEmpty() || release.board == id.board ||
                release.board.startsWith(id.board + kExtraFileSeparator));
    });
    if (removed == 0)
        return fail(code::notFound, "The release " + id.version + " has no file for that board");
    const QString cannot = "Cannot remove the release " + id.version;
    if (const auto *channel = findBy(catalog.channels, &ChannelRecord::version, id.version))
        return fail(code::conflict, cannot + ": the channel " + channel->name + " offers it");
    if (const auto *group = findBy(catalog.groups, &GroupRecord::pinnedVersion, id.version))
        return fail(code::conflict, cannot + ": the group " + group->name + " is pinned to it");
    return {};
}

Result<void> setChannel(Catalog &catalog, const api::ChannelChange &change, qint64 nowMs)
{
    if (!isToken(change.name))
        return invalid("Invalid channel name; expected up to 64 letters, digits, dots and hyphens");
    QD_TRY(checkPublished(catalog, change.version.value_or(QString())));
    if (change.next == change.name)
        return fail(code::badInput, "A channel cannot be its own next channel");
    if (change.next && !change.next->isEmpty()) {
        QD_TRY(channelNamed(catalog, *change.next));
    }
    ChannelRecord *channel = findBy(catalog.channels, &ChannelRecord::name, change.name);
    if (!channel) {
        channel = &catalog.channels.emplace_back(ChannelRecord{change.name});
        if (!findBy(catalog.groups, &GroupRecord::name, change.name))
            catalog.groups.append({change.name, change.name});
    }
    channel->next = change.next.value_or(channel->next);
    if (change.version && *change.version != channel->version) {
        channel->previousVersion = std::exchange(channel->version, *change.version);
        channel->updatedMs = nowMs;
    }
    return retarget(catalog);
}

Result<QString> promote(
    Catalog &catalog, const api::ChannelPromotion &promotion, const QString &failure, qint64 nowMs)
{
    QD_TRY_ASSIGN(from, channelNamed(catalog, promotion.name));
    const QString to = promotion.to.isEmpty() ? from->next : promotion.to;
    if (from->version.isEmpty())
        return fail(code::conflict, "The channel " + from->name + " has no version to promote");
    if (to.isEmpty() || to == from->name)
        return fail(code::badInput, "Name another channel to promote " + from->name + " to");
    if (promotion.version.value_or(from->version) != from->version)
        return fail(code::conflict, "The channel " + from->name + " now offers " + from->version);
    if (!failure.isEmpty() && !promotion.force)
        return fail(
            code::conflict,
            QStringLiteral("Cannot promote %1: %2. To promote it anyway, use --force")
                .arg(from->version, failure));
    return channelNamed(catalog, to)
        .and_then([&](const auto &) {
            return setChannel(catalog, {to, from->version, {}}, nowMs);
        })
        .map([&to] { return to; });
}

Result<QStringList> withdraw(
    Catalog &catalog, const QString &version, const std::function<bool(const QString &)> &isUsable,
    qint64 nowMs)
{
    const auto known = lookUp(catalog.releases, &ReleaseRecord::version, "release", version);
    QD_TRY(known);
    const QString cannot = "Cannot withdraw the release " + version;
    if (const auto *group = findBy(catalog.groups, &GroupRecord::pinnedVersion, version))
        return fail(code::conflict, cannot + ": unpin the group " + group->name + " first");
    QStringList changed;
    for (ChannelRecord &channel : catalog.channels) {
        if (channel.version != version)
            continue;
        const QString previous = std::exchange(channel.previousVersion, version);
        const bool mayReturn = findBy(catalog.releases, &ReleaseRecord::version, previous) &&
                               isNewer(version, previous) && isUsable(previous);
        channel.version = mayReturn ? previous : QString();
        channel.updatedMs = nowMs;
        changed.append(channel.name);
    }
    if (changed.isEmpty())
        return fail(code::conflict, cannot + ": no channel offers it");
    return retarget(catalog).map([&changed] { return changed; });
}

Result<void> removeChannel(Catalog &catalog, const QString &name)
{
    const auto removable = channelNamed(catalog, name).and_then([&name](const auto &) {
        return checkCustom("channel", name);
    });
    QD_TRY(removable);
    catalog.groups.removeIf(
        [&name](const GroupRecord &group) { return group.name == name && group.channel == name; });
    if (const auto *group = findBy(catalog.groups, &GroupRecord::channel, name))
        return fail(
            code::conflict, QStringLiteral("Cannot remove the channel %1: the group %2 follows it")
                                .arg(name, group->name));
    catalog.channels.removeIf([&name](const ChannelRecord &each) { return each.name == name; });
    while (auto *previous = findBy(catalog.channels, &ChannelRecord::next, name))
        previous->next.clear();
    return {};
}

Result<void> setGroup(Catalog &catalog, const api::GroupChange &change)
{
    static const QRegularExpression control(R"(\p{C})");
    const QString &name = change.name;
    if (name.isEmpty() || name.size() > kMaxGroupNameLength || name != name.simplified() ||
        !name.isValidUtf16() || name.contains(control))
        return fail(code::badInput, "Invalid group name; expected 1 to 100 printable characters");
    GroupRecord *group = findBy(catalog.groups, &GroupRecord::name, name);
    if (!group) {
        const QString channel = channelNamed(catalog, name) ? name : kBuiltInChannels.last();
        group = &catalog.groups.emplace_back(GroupRecord{name, channel});
    }
    group->channel = change.channel.value_or(group->channel);
    return channelNamed(catalog, group->channel)
        .and_then([&](const auto &) { return applyPolicy(group->policy, change); })
        .and_then([&] { return retarget(catalog); });
}

Result<void> pinGroup(Catalog &catalog, const api::GroupPin &pin)
{
    if (pin.allowDowngrade && pin.version.isEmpty())
        return fail(code::badInput, "A downgrade needs a version to pin the group to");
    return groupNamed(catalog, pin.name)
        .and_then([&](const auto &) { return checkPublished(catalog, pin.version); })
        .and_then([&] {
            GroupRecord &group = *findBy(catalog.groups, &GroupRecord::name, pin.name);
            group.pinnedVersion = pin.version;
            group.allowDowngrade = pin.allowDowngrade;
            return retarget(catalog);
        });
}

Result<void> pauseGroup(Catalog &catalog, const QString &name, bool isPaused)
{
    return groupNamed(catalog, name).map([&](const auto &) {
        findBy(catalog.groups, &GroupRecord::name, name)->isPaused = isPaused;
    });
}

Result<void> removeGroup(Catalog &catalog, const QString &name)
{
    return groupNamed(catalog, name)
        .and_then([&](const auto &) { return checkCustom("update group", name); })
        .map([&] {
            catalog.groups.removeIf([&](const GroupRecord &each) { return each.name == name; });
        });
}

} // namespace qd::update::server
