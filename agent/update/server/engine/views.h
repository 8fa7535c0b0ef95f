// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/update/server/engine/records.h"

/// The rows of the collections, and the version history.
namespace qd::update::server {

inline constexpr qsizetype kMaxSamples = 200;
inline constexpr qsizetype kMaxSampleVersions = 8;
/// External machines alone cause a sample at most this often.
inline constexpr qint64 kExternalSampleMs = 10 * 60'000;

/// The names of the cluster's members, by machine ID.
using MemberNames = QMap<QString, QString>;

Release releaseRow(const Catalog &catalog, const ReleaseRecord &release, const MemberNames &names);
UpdateChannel channelRow(const State &state, const ChannelRecord &channel);
/// The rollout among the machines of one origin.
UpdateGroup rolloutOf(const State &state, const GroupRecord &group, Origin origin, qint64 nowMs);
/// Counts all machines. The state is that of the members' rollout, if the group has members.
UpdateGroup groupRow(const State &state, const GroupRecord &group, qint64 nowMs);
QList<UpdateInstance> instanceRows(const State &state);
VersionSample sampleRow(const Sample &sample);

/// The history, with a sample of the present if the numbers have changed.
History sampled(const State &state, qint64 nowMs);

} // namespace qd::update::server
