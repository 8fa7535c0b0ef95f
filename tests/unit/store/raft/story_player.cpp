// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/unit/store/raft/story_player.h"

#include "tests/unit/store/raft/story_text.h"

namespace qd::raft::test {

namespace {

using Link = std::pair<NodeId, NodeId>;

NodeId idOf(const QString &word)
{
    return word.toULongLong();
}

/// "1>2" or nothing.
std::optional<Link> linkOf(const QString &word)
{
    const QStringList ends = word.split(QLatin1Char('>'));
    return ends.size() == 2 ? std::optional<Link>({idOf(ends.at(0)), idOf(ends.at(1))})
                            : std::nullopt;
}

/// "+4" comes as a learner, "^4" gets a vote, "-4" goes.
MembershipChange changeOf(const QString &word)
{
    using Kind = MembershipChange::Kind;
    const QChar sign = word.at(0);
    const Kind kind = sign == QLatin1Char('+')   ? Kind::AddLearner
                      : sign == QLatin1Char('^') ? Kind::Promote
                                                 : Kind::Remove;
    return {kind, idOf(word.mid(1)), {}};
}

} // namespace

const std::map<QString, StoryPlayer::Command> &StoryPlayer::commands()
{
    static const std::map<QString, Command> all{
        {QStringLiteral("members"), &StoryPlayer::members},
        {QStringLiteral("start"), &StoryPlayer::start},
        {QStringLiteral("crash"), &StoryPlayer::crash},
        {QStringLiteral("tick"), &StoryPlayer::tick},
        {QStringLiteral("time-out"), &StoryPlayer::timeOut},
        {QStringLiteral("lead"), &StoryPlayer::lead},
        {QStringLiteral("propose"), &StoryPlayer::propose},
        {QStringLiteral("change"), &StoryPlayer::change},
        {QStringLiteral("transfer"), &StoryPlayer::transfer},
        {QStringLiteral("read"), &StoryPlayer::read},
        {QStringLiteral("compact"), &StoryPlayer::compact},
        {QStringLiteral("hold"), &StoryPlayer::hold},
        {QStringLiteral("sync"), &StoryPlayer::sync},
        {QStringLiteral("cut"), &StoryPlayer::cut},
        {QStringLiteral("heal"), &StoryPlayer::heal},
        {QStringLiteral("deliver"), &StoryPlayer::deliver},
        {QStringLiteral("lose"), &StoryPlayer::lose},
        {QStringLiteral("repeat"), &StoryPlayer::repeat},
        {QStringLiteral("turn"), &StoryPlayer::turn},
        {QStringLiteral("settle"), &StoryPlayer::settle},
        {QStringLiteral("show"), &StoryPlayer::show},
    };
    return all;
}

QStringList StoryPlayer::play(const QString &command)
{
    m_said.clear();
    Words words = command.split(QLatin1Char(' '), Qt::SkipEmptyParts);
    const auto known = commands().find(words.takeFirst());
    if (known == commands().end())
        say(QStringLiteral("there is no such command"));
    else
        (this->*known->second)(words);
    return m_said;
}

StoryPlayer::Member &StoryPlayer::at(const QString &word)
{
    return m_members[idOf(word)];
}

void StoryPlayer::members(const Words &words)
{
    Membership first;
    for (const QString &word : words) {
        const bool learns = word.startsWith(QLatin1Char('+'));
        (learns ? first.learners : first.voters).push_back(idOf(learns ? word.mid(1) : word));
    }
    for (const auto *group : {&first.voters, &first.learners}) {
        for (const NodeId id : *group) {
            m_members[id].disk.snapshot.membership = first;
            begin(id);
        }
    }
}

/// From what is durable; one that was never there knows nobody.
void StoryPlayer::start(const Words &words)
{
    for (const QString &word : words)
        begin(idOf(word));
}

void StoryPlayer::begin(NodeId id)
{
    Member &member = m_members[id];
    Config config;
    config.id = id;
    member.random = std::make_unique<SeededRandom>(id);
    member.raft = std::make_unique<Raft>(config, member.disk, *member.random);
    member.role = Role::Follower;
    member.reached = member.disk.snapshot;
    member.applied = member.disk.snapshot.membership;
    pump(id);
}

/// What its disk had still to do is lost.
void StoryPlayer::crash(const Words &words)
{
    for (const QString &word : words) {
        at(word).raft.reset();
        at(word).unwritten.clear();
        at(word).holdsWrites = false;
    }
}

void StoryPlayer::forEach(const Words &words, const std::function<void(NodeId, Raft &)> &what)
{
    for (const QString &word : words) {
        if (Raft *const raft = at(word).raft.get())
            what(idOf(word), *raft);
        pump(idOf(word));
    }
}

void StoryPlayer::tick(const Words &words)
{
    const bool counted = words.last().startsWith(QLatin1Char('x'));
    for (int count = counted ? words.last().mid(1).toInt() : 1; count > 0; --count)
        forEach(counted ? words.mid(0, words.size() - 1) : words, [](NodeId, Raft &raft) {
            raft.tick();
        });
}

/// Time passes for one member alone, until it does something about it.
void StoryPlayer::timeOut(const Words &words)
{
    forEach(words, [](NodeId, Raft &raft) {
        const Role before = raft.role();
        for (int i = 0; i < 20 && raft.role() == before; ++i)
            raft.tick();
    });
}

/// An election that needs no telling.
void StoryPlayer::lead(const Words &words)
{
    timeOut(words);
    settle({});
    tick(words);
    settle({});
    m_said.clear();
    show({});
}

void StoryPlayer::propose(const Words &words)
{
    forEach({words.first()}, [&](NodeId, Raft &raft) {
        for (const QString &text : words.mid(1)) {
            if (const auto index = raft.propose(text.toUtf8()); !index)
                say(QStringLiteral("refused: ") + index.error().text());
        }
    });
}

void StoryPlayer::change(const Words &words)
{
    forEach({words.first()}, [&](NodeId, Raft &raft) {
        std::vector<MembershipChange> changes;
        for (const QString &word : words.mid(1))
            changes.push_back(changeOf(word));
        if (const auto index = raft.proposeMembership(changes); !index)
            say(QStringLiteral("refused: ") + index.error().text());
    });
}

void StoryPlayer::transfer(const Words &words)
{
    forEach({words.first()}, [&](NodeId, Raft &raft) {
        if (const auto done = raft.transferLeadership(idOf(words.at(1))); !done)
            say(QStringLiteral("refused: ") + done.error().text());
    });
}

void StoryPlayer::read(const Words &words)
{
    forEach(words, [this](NodeId, Raft &raft) { raft.readIndex(++m_reads); });
}

/// A snapshot of all that was applied is durable, and the log before it goes.
void StoryPlayer::compact(const Words &words)
{
    forEach(words, [this](NodeId id, Raft &raft) {
        Member &member = m_members[id];
        member.reached.membership = member.applied;
        member.disk.snapshot = member.reached;
        std::erase_if(member.disk.entries, [&](const Entry &entry) {
            return entry.index <= member.reached.index;
        });
        raft.compact(member.reached, member.reached.index + 1);
    });
}

void StoryPlayer::hold(const Words &words)
{
    for (const QString &word : words)
        at(word).holdsWrites = true;
}

void StoryPlayer::sync(const Words &words)
{
    for (const QString &word : words) {
        Member &member = at(word);
        member.holdsWrites = false;
        for (const Ready &ready : std::exchange(member.unwritten, {}))
            write(member, ready);
        pump(idOf(word));
    }
}

void StoryPlayer::cut(const Words &words)
{
    for (const QString &word : words)
        m_cut.insert(idOf(word));
}

void StoryPlayer::heal(const Words &words)
{
    for (const QString &word : words)
        m_cut.erase(idOf(word));
}

/// What is on the way on these links, or on all.
std::vector<Message> StoryPlayer::takeFromWire(const Words &links)
{
    std::vector<Message> taken;
    std::erase_if(m_wire, [&](const Message &message) {
        const bool is = links.isEmpty() || std::any_of(links.begin(), links.end(), [&](auto &link) {
                            return linkOf(link) == Link(message.from, message.to);
                        });
        if (is)
            taken.push_back(message);
        return is;
    });
    return taken;
}

void StoryPlayer::deliver(const Words &words)
{
    for (const Message &message : takeFromWire(words))
        arrive(message);
}

void StoryPlayer::lose(const Words &words)
{
    for (const Message &message : takeFromWire(words))
        say(QStringLiteral("lost: ") + told(message));
}

/// A second copy comes after all that is on the way now.
void StoryPlayer::repeat(const Words &words)
{
    const std::vector<Message> taken = takeFromWire(words);
    for (int copy = 0; copy < 2; ++copy)
        m_wire.insert(m_wire.end(), taken.begin(), taken.end());
}

/// The last one overtakes the others.
void StoryPlayer::turn(const Words &words)
{
    const std::vector<Message> taken = takeFromWire(words);
    m_wire.insert(m_wire.end(), taken.rbegin(), taken.rend());
}

void StoryPlayer::settle(const Words &)
{
    for (int round = 0; round < 200 && !m_wire.empty(); ++round)
        deliver({});
    if (!m_wire.empty())
        say(QStringLiteral("it does not end"));
}

void StoryPlayer::show(const Words &)
{
    for (const auto &[id, member] : m_members)
        say(member.raft ? told(*member.raft) : QStringLiteral("%1: down").arg(id));
}

void StoryPlayer::arrive(const Message &message)
{
    const auto to = m_members.find(message.to);
    const bool isLost = m_cut.count(message.from) + m_cut.count(message.to) > 0 ||
                        to == m_members.end() || !to->second.raft;
    say((isLost ? QStringLiteral("lost: ") : QString()) + told(message));
    if (!isLost) {
        to->second.raft->step(message);
        pump(message.to);
    }
    const auto from = m_members.find(message.from);
    if (message.type == MessageType::Snapshot && from->second.raft) {
        from->second.raft->snapshotSent(message.to, !isLost);
        pump(message.from);
    }
}

/// All that the member has to do now.
void StoryPlayer::pump(NodeId id)
{
    Member &member = m_members[id];
    while (member.raft && member.raft->hasReady()) {
        const Ready ready = member.raft->takeReady();
        send(ready.messages);
        if (member.holdsWrites)
            member.unwritten.push_back(ready);
        else
            write(member, ready);
        if (ready.snapshot) {
            member.reached = *ready.snapshot;
            member.applied = ready.snapshot->membership;
            say(QStringLiteral("%1 installs the snapshot at %2")
                    .arg(id)
                    .arg(ready.snapshot->index));
        }
        for (const Entry &entry : ready.committed)
            apply(id, entry);
        for (const Ready::Read &read : ready.reads)
            say(QStringLiteral("%1 may answer read %2").arg(id).arg(read.context) +
                (read.index == 0 ? QStringLiteral(": no, ask again")
                                 : QStringLiteral(" from %1 on").arg(read.index)));
    }
    if (member.raft && member.raft->role() != member.role) {
        member.role = member.raft->role();
        say(QStringLiteral("%1 is %2 in term %3")
                .arg(id)
                .arg(told(member.role))
                .arg(member.raft->term()));
    }
}

void StoryPlayer::write(Member &member, const Ready &ready)
{
    Restored &disk = member.disk;
    if (ready.hardState)
        disk.hard = *ready.hardState;
    if (ready.snapshot) {
        disk.snapshot = *ready.snapshot;
        disk.entries.clear();
    }
    if (!ready.entries.empty()) {
        const Index first = ready.entries.front().index;
        std::erase_if(disk.entries, [first](const Entry &entry) { return entry.index >= first; });
        disk.entries.insert(disk.entries.end(), ready.entries.begin(), ready.entries.end());
    }
    send(ready.afterSync);
    member.raft->persisted(ready.number);
}

void StoryPlayer::apply(NodeId id, const Entry &entry)
{
    Member &member = m_members[id];
    member.reached.index = entry.index;
    member.reached.term = entry.term;
    if (entry.type == EntryType::Config)
        member.applied = *decodeMembership(entry.data);
    say(QStringLiteral("%1 applies %2").arg(id).arg(told(entry)));
}

void StoryPlayer::send(const std::vector<Message> &messages)
{
    m_wire.insert(m_wire.end(), messages.begin(), messages.end());
}

} // namespace qd::raft::test
