// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/update/omaha/omaha.h"
#include "agent/update/server/engine/records.h"

/// A channel that follows an upstream server. The members of one board count there as one machine,
/// which runs the oldest of their versions and fails if the version fails here.
namespace qd::update::server {

inline constexpr qsizetype kMaxUpstreamLength = 500;

struct Site {
    omaha::Request request; ///< without a check or events
    QStringList versions;   ///< that its members run, oldest first

    bool operator==(const Site &) const = default;
};

/// An empty `url` ends it. `seed` is unique to the cluster; the first one makes the sites' IDs.
Result<void> followUpstream(
    Catalog &catalog, const QString &channel, const QString &url, const QString &seed,
    qint64 nowMs);
/// One for each board of the members with slots whose groups follow the channel.
QList<Site> sitesOf(const State &state, const ChannelRecord &channel);
/// Whether the site should fetch this version, if it lacks it.
bool wantsVersion(const Site &site, const ChannelRecord &channel, const QString &version);
/// Stores the outcome of a check that began with `before`. The channel moves to `version`, if that
/// is not empty and no operator has changed the channel meanwhile.
Result<void> concludeCheck(
    Catalog &catalog, const ChannelRecord &before, const QString &version, const QString &error,
    qint64 nowMs);

} // namespace qd::update::server
