// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/api/staleness.h"

#include <QCborArray>
#include <QCoreApplication>

namespace qd::session {
namespace {

/// The node that reports a row's state: a unit's node, or a node that still counts as ready.
QString reporterOf(const QCborMap &row)
{
    if (row.contains(QLatin1String("activeState")))
        return row.value(QLatin1String("machineId")).toString();
    const bool isReadyNode = row.value(QLatin1String("state")).toString() == QLatin1String("Ready");
    return isReadyNode ? row.value(QLatin1String("id")).toString() : QString();
}

QString reasonOf(Staleness::Cause cause)
{
    switch (cause) {
    case Staleness::Cause::NoQuorum:
        return QStringLiteral("no quorum");
    case Staleness::Cause::Disconnected:
        return QStringLiteral("connection lost");
    case Staleness::Cause::None:
        break;
    }
    return QStringLiteral("node unreachable");
}

QCborMap markRow(QCborMap row, const Staleness &staleness)
{
    if (const auto age = staleness.ageOf(reporterOf(row))) {
        row.insert(QLatin1String("stale"), true);
        row.insert(QLatin1String("staleReason"), reasonOf(staleness.cause));
        row.insert(QLatin1String("staleSeconds"), *age);
    }
    return row;
}

} // namespace

std::optional<qint64> Staleness::ageOf(const QString &nodeId) const
{
    for (const SilentNode &node : status.silentNodes) {
        if (node.nodeId == nodeId)
            return qMax(node.seconds, seconds);
    }
    return isTotal() ? std::optional(seconds) : std::nullopt;
}

QString durationText(qint64 seconds)
{
    constexpr qint64 kMinute = 60;
    constexpr qint64 kHour = 60 * kMinute;
    constexpr qint64 kDay = 24 * kHour;
    if (seconds < 2 * kMinute)
        return QStringLiteral("%1 s").arg(seconds);
    if (seconds < 2 * kHour)
        return QStringLiteral("%1 min").arg(seconds / kMinute);
    if (seconds < 2 * kDay)
        return QStringLiteral("%1 h").arg(seconds / kHour);
    return QStringLiteral("%1 d").arg(seconds / kDay);
}

QString lastKnownText(qint64 seconds)
{
    return seconds > 0 ? QCoreApplication::translate("Tables", "last known %1 ago")
                             .arg(durationText(seconds))
                       : QCoreApplication::translate("Tables", "last known");
}

QString noQuorumDetail(const Staleness &staleness)
{
    const QuorumStatus &status = staleness.status;
    const QString cause = status.reachableVoters > status.voters / 2
                              ? QStringLiteral("has no leader")
                              : QStringLiteral("reaches %1 of %2 voters")
                                    .arg(status.reachableVoters)
                                    .arg(status.voters);
    const QString age =
        staleness.seconds > 0
            ? QStringLiteral("is at least %1 old").arg(durationText(staleness.seconds))
            : QStringLiteral("may be out of date");
    return QStringLiteral("%1 %2. The last known state %3.").arg(status.nodeName, cause, age);
}

QCborMap markStale(QCborMap reply, const Staleness &staleness)
{
    if (!staleness.isAny())
        return reply;
    for (const char *name : {"unit", "entry"}) {
        if (const QCborValue row = reply.value(QLatin1String(name)); row.isMap())
            reply.insert(QLatin1String(name), markRow(row.toMap(), staleness));
    }
    for (const char *name : {"items", "rows", "children"}) {
        const QCborArray rows = reply.value(QLatin1String(name)).toArray();
        QCborArray marked;
        for (const QCborValue &row : rows)
            marked.append(row.isMap() ? QCborValue(markRow(row.toMap(), staleness)) : row);
        if (!marked.isEmpty())
            reply.insert(QLatin1String(name), marked);
    }
    return markRow(reply, staleness);
}

} // namespace qd::session
