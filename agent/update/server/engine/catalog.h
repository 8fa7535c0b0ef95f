// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/update/server/engine/records.h"
#include "shared/protocol/api/methods/releases.h"

/// The operators' changes to the catalog. After an error, the catalog must be discarded.
namespace qd::update::server {

inline constexpr qsizetype kMaxReleases = 100;
inline constexpr qsizetype kMaxGroups = 64; ///< and as many channels
inline constexpr qsizetype kMaxGroupNameLength = 100;
inline constexpr qsizetype kMaxCopies = 3;
inline constexpr int kMaxInFlight = 500;
inline constexpr int kMaxStarts = 10'000;
inline constexpr int kMaxFailures = 200;

/// Whether the text can be a channel, board or reported version: it is safe in a URL.
bool isToken(const QString &text);
bool isSha256(const QString &hex);

Result<ChannelRecord> channelNamed(const Catalog &catalog, const QString &name);
Result<GroupRecord> groupNamed(const Catalog &catalog, const QString &name);

/// Adding the same file again only adds its copies and sets the channel, which may be empty.
Result<void> addRelease(Catalog &catalog, const ReleaseRecord &release, const QString &channel);
Result<void> removeRelease(Catalog &catalog, const api::ReleaseId &id);
Result<void> setChannel(Catalog &catalog, const api::ChannelChange &change, qint64 nowMs);
/// Returns the name of the channel that received the version. `failure` is versionFailure() of it.
Result<QString> promote(
    Catalog &catalog, const api::ChannelPromotion &promotion, const QString &failure, qint64 nowMs);
/// Each channel that offers the version returns to its previous one, if that is older, still
/// published and `isUsable`; otherwise it offers nothing. Returns the names of these channels.
Result<QStringList> withdraw(
    Catalog &catalog, const QString &version, const std::function<bool(const QString &)> &isUsable,
    qint64 nowMs);
/// Also removes the group of the same name, if it follows the channel.
Result<void> removeChannel(Catalog &catalog, const QString &name);
Result<void> setGroup(Catalog &catalog, const api::GroupChange &change);
Result<void> pinGroup(Catalog &catalog, const api::GroupPin &pin);
Result<void> pauseGroup(Catalog &catalog, const QString &name, bool isPaused);
Result<void> removeGroup(Catalog &catalog, const QString &name);

} // namespace qd::update::server
