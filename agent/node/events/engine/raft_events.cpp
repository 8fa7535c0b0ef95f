// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/events/engine/raft_events.h"

#include <QMetaEnum>
#include <algorithm>

namespace qd::events {
namespace {

constexpr QLatin1String kAlarmPrefix("alarm-");

QString kindName(const Alarm &alarm)
{
    return QString::fromLatin1(QMetaEnum::fromType<Alarm::Kind>().valueToKey(int(alarm.kind)));
}

} // namespace

RaftEvents::RaftEvents(std::function<QString(const QString &)> names)
    : m_names(std::move(names))
{
}

QList<ClusterEvent> RaftEvents::apply(const RaftStatus &status)
{
    QList<ClusterEvent> events;
    if (!status.leader.isEmpty() && status.term > m_term) {
        // A member that has just started cannot tell how long another one has been the leader.
        // The only member of a cluster always is.
        if (m_term > 0 || (status.leader == status.raftId && !status.peers.isEmpty())) {
            ClusterEvent event;
            event.id = QStringLiteral("leader-%1").arg(status.term);
            event.kind = QStringLiteral("leader.changed");
            event.subject = event.node = m_names(status.leader);
            event.message =
                event.node + QStringLiteral(" is the leader (term %1)").arg(status.term);
            events.append(event);
        }
        m_term = status.term;
    }
    QMap<QString, Alarm> alarms;
    for (const Alarm &alarm : status.alarms)
        alarms.insert(kAlarmPrefix + kindName(alarm) + u'-' + alarm.member, alarm);
    for (auto it = alarms.cbegin(); it != alarms.cend(); ++it) {
        if (!m_alarms.contains(it.key()))
            events.append(alarmEvent(it.key(), *it, true));
    }
    for (auto it = m_alarms.cbegin(); it != m_alarms.cend(); ++it) {
        if (!alarms.contains(it.key()))
            events.append(alarmEvent(it.key(), *it, false));
    }
    m_alarms = alarms;
    return events;
}

void RaftEvents::noteStored(const QString &id)
{
    if (!id.startsWith(kAlarmPrefix))
        return;
    quint32 &changes = m_alarmChanges[id.section(u'-', 0, -2)];
    changes = std::max(changes, id.section(u'-', -1).toUInt());
}

ClusterEvent RaftEvents::alarmEvent(const QString &key, const Alarm &alarm, bool isRaised)
{
    quint32 &changes = m_alarmChanges[key];
    if ((changes % 2 == 1) != isRaised) // otherwise another member has recorded this change
        ++changes;
    ClusterEvent event;
    event.id = key + u'-' + QString::number(changes);
    event.severity = isRaised ? ClusterEvent::Severity::Error : ClusterEvent::Severity::Info;
    event.kind = isRaised ? QStringLiteral("alarm.raised") : QStringLiteral("alarm.cleared");
    event.subject = kindName(alarm);
    event.node = alarm.name.isEmpty() ? alarm.member : alarm.name;
    event.message = "Alarm " + event.subject + (isRaised ? " raised" : " cleared");
    if (!event.node.isEmpty())
        event.message += " on " + event.node;
    if (isRaised)
        event.message += ": " + alarm.sentence;
    return event;
}

} // namespace qd::events
