// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/health/planned_work.h"

#include "shared/protocol/health/wording.h"

#include <array>

namespace qd::health {
namespace {

using Kind = PlannedWork::Kind;

constexpr qint64 kMinute = 60;
constexpr size_t kKinds = size_t(Kind::Start) + 1;

// clang-format off
constexpr std::array<WorkRules, kKinds> kWorkRules{{
    {"reboot",     15 * kMinute,  3 * kMinute, 30 * kMinute},
    {"upgrade",    15 * kMinute,  kMinute,     30 * kMinute},
    {"drain",      30 * kMinute,  kMinute,     0},
    {"deployment", 10 * kMinute,  5,           0},
    {"restore",    60 * kMinute,  kMinute,     5 * kMinute},
    {"move",       30 * kMinute,  kMinute,     0},
    {"backup",     360 * kMinute, 0,           5 * kMinute},
    {"start",      kMinute,       0,           0}}};

/// A row has the operations that the second one waits for. Reboots and upgrades take turns through
/// the reboot lock, backups and restores through the lock of backups, and the commands of one
/// application through its record.
///
/// Only a reboot or an upgrade and a backup or restore can wait for each other, and not at once:
/// the first waits before it stops the agent, and the second only from then on.
constexpr bool W = true, o = false;
constexpr std::array<std::array<bool, kKinds>, kKinds> kWaits{{
    // Reboot Upgrade Drain Deployment Restore Move Backup Start
    {  o,     o,      o,    W,         W,      W,   W,     o},   // Reboot
    {  o,     o,      o,    o,         W,      W,   W,     o},   // Upgrade
    {  o,     o,      o,    o,         o,      o,   o,     o},   // Drain
    {  o,     o,      o,    o,         o,      o,   o,     o},   // Deployment
    {  W,     W,      o,    o,         o,      o,   o,     o},   // Restore
    {  o,     o,      o,    o,         o,      o,   o,     o},   // Move
    {  W,     W,      o,    o,         o,      o,   o,     o},   // Backup
    {  o,     o,      o,    o,         o,      o,   o,     o}}}; // Start
// clang-format on

bool overlap(const QStringList &one, const QStringList &other)
{
    return std::ranges::find_first_of(one, other) != one.end();
}

bool isInTheWay(const PlannedWork &work, const QDateTime &now)
{
    const bool isOfAgent = work.kind == Kind::Reboot || work.kind == Kind::Upgrade;
    return !work.hasEnded && (work.stopsAgent || !isOfAgent) &&
           (!work.until.isValid() || now < work.until);
}

} // namespace

const WorkRules &rulesOf(Kind kind)
{
    return kWorkRules.at(size_t(kind));
}

bool waitsFor(Kind second, Kind first)
{
    return kWaits.at(size_t(second)).at(size_t(first));
}

QString obstacleTo(const PlannedWork &next, const QList<PlannedWork> &running, const QDateTime &now)
{
    for (const PlannedWork &work : running) {
        const bool shares = overlap(next.nodes, work.nodes) ||
                            overlap(next.volumes, work.volumes) ||
                            overlap(next.applications, work.applications);
        if (shares && work.id != next.id && waitsFor(next.kind, work.kind) && isInTheWay(work, now))
            return "Waiting for the " + titleOf(work);
    }
    return {};
}

QString obstacleOf(const Error &error)
{
    return "Waiting for the list of running operations: " + error.text();
}

QString titleOf(const PlannedWork &work)
{
    return QLatin1String(rulesOf(work.kind).name) + (work.kind == Kind::Backup ? " on " : " of ") +
           shortName(work.subject);
}

} // namespace qd::health
