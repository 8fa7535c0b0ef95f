// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/server/engine/site.h"

#include "agent/update/disk/version.h"
#include "agent/update/server/engine/catalog.h"
#include "agent/update/server/engine/policy.h"
#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"

#include <QUrl>

namespace qd::update::server {

Result<void> followUpstream(
    Catalog &catalog, const QString &channel, const QString &url, const QString &seed, qint64 nowMs)
{
    QD_TRY(channelNamed(catalog, channel));
    const QUrl parsed(url, QUrl::StrictMode);
    const bool isValid = (parsed.scheme() == u"http" || parsed.scheme() == u"https") &&
                         !parsed.host().isEmpty() && url.size() <= kMaxUpstreamLength;
    if (!url.isEmpty() && !isValid)
        return invalid("Invalid upstream; expected a URL such as http://10.0.0.11:8000/v1/update/");
    if (!parsed.userInfo().isEmpty())
        return invalid("The upstream's URL cannot have credentials, because viewers can read it");
    std::optional<Upstream> &upstream =
        findBy(catalog.channels, &ChannelRecord::name, channel)->upstream;
    if (url.isEmpty())
        upstream.reset();
    else
        upstream = {url, upstream ? upstream->seed : seed, nowMs, "Not checked yet"};
    return {};
}

QList<Site> sitesOf(const State &state, const ChannelRecord &channel)
{
    QMap<QString, QStringList> versions;
    for (const Instance &instance : state.members.instances) {
        const auto *group = findBy(state.catalog.groups, &GroupRecord::name, instance.group);
        if (group && group->channel == channel.name && group->pinnedVersion.isEmpty() &&
            instance.board != kPackageBoard && !versions[instance.board].contains(instance.version))
            versions[instance.board].append(instance.version);
    }
    QStringList skipped;
    if (!channel.previousVersion.isEmpty() &&
        (channel.version.isEmpty() || isNewer(channel.previousVersion, channel.version)))
        skipped.append(channel.previousVersion); // an operator has taken it back
    if (!versionFailure(state, channel.version).isEmpty())
        skipped.append(channel.version);
    const QString seed = channel.upstream.value_or(Upstream()).seed + u'/' + channel.name + u'/';
    QList<Site> sites;
    for (auto it = versions.begin(); it != versions.end(); ++it) {
        std::ranges::sort(*it, [](const QString &a, const QString &b) { return isNewer(b, a); });
        const omaha::Request request{
            .version = it->first(),
            .track = channel.name,
            .board = it.key(),
            .machineId = sha256Hex((seed + it.key()).toUtf8()).left(32),
            .skippedVersions = skipped,
            .machineAlias = "cluster"};
        sites.append({request, *it});
    }
    return sites;
}

bool wantsVersion(const Site &site, const ChannelRecord &channel, const QString &version)
{
    return isNewer(version, site.request.version) && !isNewer(channel.version, version) &&
           !site.request.skippedVersions.contains(version);
}

Result<void> concludeCheck(
    Catalog &catalog, const ChannelRecord &before, const QString &version, const QString &error,
    qint64 nowMs)
{
    ChannelRecord *const channel = findBy(catalog.channels, &ChannelRecord::name, before.name);
    if (!channel || !channel->upstream || *channel != before)
        return {};
    channel->upstream->error = error;
    if (version.isEmpty())
        return {};
    return setChannel(catalog, {before.name, version, {}}, nowMs);
}

} // namespace qd::update::server
