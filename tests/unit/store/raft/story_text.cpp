// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/unit/store/raft/story_text.h"

#include <QStringList>

namespace qd::raft::test {

namespace {

QString joined(const std::vector<NodeId> &ids)
{
    QStringList out;
    for (const NodeId id : ids)
        out.append(QString::number(id));
    return out.join(QLatin1Char(' '));
}

QString place(Index index, Term term)
{
    return QStringLiteral("%1/%2").arg(index).arg(term);
}

/// What a message says beside its kind and term.
QString content(const Message &m)
{
    const QString verdict = m.reject ? QStringLiteral("no") : QStringLiteral("yes");
    switch (m.type) {
    case MessageType::PreVote:
    case MessageType::Vote:
        return QStringLiteral("log ends at ") + place(m.index, m.logTerm) +
               (m.transfer ? QStringLiteral(", its leader asked for it") : QString());
    case MessageType::PreVoteAnswer:
    case MessageType::VoteAnswer:
        return verdict;
    case MessageType::Append:
        return QStringLiteral("after %1:%2, commit %3%4")
            .arg(place(m.index, m.logTerm), told(m.entries))
            .arg(m.commit)
            .arg(m.quiet ? QStringLiteral(", quietly") : QString());
    case MessageType::AppendAnswer:
        return m.reject ? QStringLiteral("no, try %1").arg(place(m.hintIndex, m.hintTerm))
                        : QStringLiteral("has %1").arg(m.index);
    case MessageType::Heartbeat:
        return QStringLiteral("commit %1").arg(m.commit);
    case MessageType::Snapshot:
        return QStringLiteral("at %1, members %2")
            .arg(place(m.snapshot.index, m.snapshot.term), told(m.snapshot.membership));
    case MessageType::ReadIndexAnswer:
        return m.reject ? verdict : QStringLiteral("from %1 on").arg(m.index);
    case MessageType::HeartbeatAnswer:
    case MessageType::ReadIndex:
    case MessageType::TimeoutNow:
    case MessageType::Hello:
    case MessageType::Removed:
        break;
    }
    return {};
}

QString nameOf(MessageType type)
{
    static const QStringList names{QStringLiteral("PreVote"),
                                   QStringLiteral("PreVoteAnswer"),
                                   QStringLiteral("Vote"),
                                   QStringLiteral("VoteAnswer"),
                                   QStringLiteral("Append"),
                                   QStringLiteral("AppendAnswer"),
                                   QStringLiteral("Heartbeat"),
                                   QStringLiteral("HeartbeatAnswer"),
                                   QStringLiteral("Snapshot"),
                                   QStringLiteral("ReadIndex"),
                                   QStringLiteral("ReadIndexAnswer"),
                                   QStringLiteral("TimeoutNow"),
                                   QStringLiteral("Hello"),
                                   QStringLiteral("Removed")};
    return names.value(int(type) - int(MessageType::PreVote));
}

} // namespace

QString told(Role role)
{
    switch (role) {
    case Role::Follower:
        return QStringLiteral("follower");
    case Role::PreCandidate:
        return QStringLiteral("pre-candidate");
    case Role::Candidate:
        return QStringLiteral("candidate");
    case Role::Leader:
        return QStringLiteral("leader");
    }
    return {};
}

QString told(const Membership &membership)
{
    QString out = joined(membership.voters);
    if (!membership.learners.empty())
        out += QStringLiteral(" (%1)").arg(joined(membership.learners));
    if (isJoint(membership))
        out += QStringLiteral(" and before %1").arg(joined(membership.outgoing));
    return out;
}

QString told(const Entry &entry)
{
    const QString at = place(entry.index, entry.term);
    if (entry.type == EntryType::Noop)
        return at;
    const auto membership =
        entry.type == EntryType::Config ? decodeMembership(entry.data) : Result<Membership>();
    return at + QLatin1Char('=') +
           (entry.type == EntryType::Config
                ? QLatin1Char('{') + told(*membership) + QLatin1Char('}')
                : QString::fromUtf8(entry.data));
}

QString told(const std::vector<Entry> &entries)
{
    QString out;
    for (const Entry &entry : entries)
        out += QLatin1Char(' ') + told(entry);
    return out.isEmpty() ? QStringLiteral(" nothing") : out;
}

QString told(const Message &message)
{
    const QString what = content(message);
    return QStringLiteral("%1>%2 %3 term %4%5%6")
        .arg(message.from)
        .arg(message.to)
        .arg(nameOf(message.type))
        .arg(message.term)
        .arg(what.isEmpty() ? QString() : QStringLiteral(", "), what);
}

QString told(const Raft &raft)
{
    return QStringLiteral("%1: %2, term %3, leader %4, log %5 to %6/%7, commit %8, members %9")
        .arg(raft.id())
        .arg(told(raft.role()))
        .arg(raft.term())
        .arg(raft.leader() == kNobody ? QStringLiteral("-") : QString::number(raft.leader()))
        .arg(raft.log().firstIndex())
        .arg(raft.log().lastIndex())
        .arg(raft.log().lastTerm())
        .arg(raft.commitIndex())
        .arg(told(raft.membership()));
}

} // namespace qd::raft::test
