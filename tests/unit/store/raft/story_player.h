// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/store/raft/raft.h"

#include <QStringList>
#include <functional>

namespace qd::raft::test {

/// Plays a story of consensus, command by command, and tells what happens: a few members, their
/// disks, and the messages on the way between them, which go only when the story says so. The
/// commands are described in stories/README.md.
class StoryPlayer {
public:
    /// What comes of one command, a line each.
    QStringList play(const QString &command);

private:
    struct Member {
        std::unique_ptr<SeededRandom> random;
        std::unique_ptr<Raft> raft;  ///< null: it has crashed
        Restored disk;               ///< what is durable
        std::deque<Ready> unwritten; ///< what its disk has still to do
        bool holdsWrites = false;
        Role role = Role::Follower; ///< as it was told last
        Membership applied;
        SnapshotMeta reached; ///< the last entry that was applied
    };
    using Words = QStringList;
    using Command = void (StoryPlayer::*)(const Words &);
    static const std::map<QString, Command> &commands();

    void members(const Words &words);
    void start(const Words &words);
    void crash(const Words &words);
    void tick(const Words &words);
    void timeOut(const Words &words);
    void lead(const Words &words);
    void propose(const Words &words);
    void change(const Words &words);
    void transfer(const Words &words);
    void read(const Words &words);
    void compact(const Words &words);
    void hold(const Words &words);
    void sync(const Words &words);
    void cut(const Words &words);
    void heal(const Words &words);
    void deliver(const Words &words);
    void lose(const Words &words);
    void repeat(const Words &words);
    void turn(const Words &words);
    void settle(const Words &words);
    void show(const Words &words);

    Member &at(const QString &word);
    void begin(NodeId id);
    void pump(NodeId id);
    void write(Member &member, const Ready &ready);
    void apply(NodeId id, const Entry &entry);
    void send(const std::vector<Message> &messages);
    void arrive(const Message &message);
    std::vector<Message> takeFromWire(const Words &links);
    void forEach(const Words &words, const std::function<void(NodeId, Raft &)> &what);
    void say(const QString &line) { m_said.append(line); }

    std::map<NodeId, Member> m_members;
    std::vector<Message> m_wire;
    std::set<NodeId> m_cut;
    quint64 m_reads = 0;
    QStringList m_said;
};

} // namespace qd::raft::test
