// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/mesh/directory.h"

#include "agent/cluster/control/interfaces.h"
#include "agent/store/client/operations.h"

namespace qd::mesh {
namespace {

constexpr std::chrono::seconds kDirectoryPause{1};
/// A removed node needs the tunnel to learn of its removal.
constexpr int kSweepsBeforeRevocation = 5;

} // namespace

Directory::Directory(const control::FeatureContext &context, Tunnel &tunnel)
    : m_context(context)
    , m_tunnel(tunnel)
    , m_mirror(
          context.store, api::kMeshMembersKey,
          {.put =
               [this](const store::Node &node) {
                   if (!node.dir)
                       m_records.insert(node.key, node);
               },
           .remove =
               [this](const QString &key) {
                   m_records.removeIf([&key](QMap<QString, store::Node>::iterator each) {
                       return store::isAtOrBelow(each.key(), key);
                   });
               },
           .changed = [this] { applyRecords(); }})
{
    m_running = run().spawn(this, ignore); // it never ends
}

Directory::~Directory()
{
    m_running.cancel();
}

bool Directory::isPending(const QString &machineId) const
{
    return m_records.value(memberKey(machineId)).expirationUs.has_value();
}

Task<> Directory::run()
{
    const QString root = api::kMeshMembersKey;
    for (std::chrono::seconds pause{0};; pause = kDirectoryPause) {
        co_await sleepFor(pause);
        if (!m_mirror.isReady()) {
            // Only a quorum read proves that the store is not older than the saved state.
            const auto listed = co_await store::quorumList(m_context.store, root);
            if (!isOkOrKeyNotFound(listed))
                continue;
            m_mirror.startFrom(listed);
        }
        auto done = co_await publish();
        if (done && !m_context.isWorker)
            done = co_await sweep();
        // A lost race ends with the next attempt, and health reports a lost quorum.
        const bool lasts =
            !done && (done.error().code == code::denied || done.error().code == code::io);
        m_writeError =
            lasts ? done.error().during("Cannot update the mesh's members").text() : QString();
    }
}

void Directory::applyRecords()
{
    QList<Member> members;
    m_readError.clear();
    for (const store::Node &record : std::as_const(m_records)) {
        if (const auto member = parseMember(record.value))
            members << *member;
        else
            m_readError = member.error().during("Cannot read " + record.key).text();
    }
    // A peer whose record is unreadable keeps its link.
    for (const Member &peer : m_tunnel.state().peers) {
        if (m_records.contains(memberKey(peer.machineId)))
            members << peer;
    }
    m_tunnel.setMembers(members);
}

Task<> Directory::publish()
{
    const Member self = m_tunnel.state().self;
    const QList<control::Member> nodes = m_context.membership.members();
    if (!self.formerAddress.isEmpty() &&
        std::ranges::count(nodes, self.address, &control::Member::address) > 0) {
        auto saving = m_tunnel.edit([](State &state) {
            if (!state.self.formerAddress.isEmpty())
                state.firstAddress = std::exchange(state.self.formerAddress, {});
        });
        co_return co_await saving;
    }
    const QString key = memberKey(self.machineId);
    const store::Node stored = m_records.value(key);
    const auto request = store::ifUnchanged(
        store::putRequest(key, kMemberFormat.encode(self)), stored.modifiedIndex);
    if (stored.value != request.value)
        QD_CO_TRY(co_await store::write(m_context.store, request));
    co_return {};
}

/// A record expires until its machine has joined, and is deleted once that is no longer a member.
Task<> Directory::sweep()
{
    QStringList memberKeys;
    for (const control::Member &node : m_context.membership.members())
        memberKeys << memberKey(node.nodeId);
    const QMap<QString, int> absences = std::exchange(m_absences, {});
    QList<store::WriteRequest> requests;
    for (const store::Node &record : std::as_const(m_records)) {
        const bool isMember = memberKeys.contains(record.key);
        if (isMember && record.expirationUs) {
            requests << store::ifUnchanged(
                store::putRequest(record.key, record.value), record.modifiedIndex);
        } else if (!isMember && !record.expirationUs) {
            m_absences[record.key] = absences.value(record.key) + 1;
            if (m_absences[record.key] > kSweepsBeforeRevocation)
                requests << store::ifUnchanged(
                    store::deleteRequest(record.key), record.modifiedIndex);
        }
    }
    for (const store::WriteRequest &request : std::as_const(requests))
        QD_CO_TRY(co_await store::write(m_context.store, request));
    co_return {};
}

} // namespace qd::mesh
