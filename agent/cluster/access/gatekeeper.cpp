// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/access/gatekeeper.h"

#include "agent/cluster/control/admission.h"
#include "shared/base/log.h"
#include "shared/net/rpc/methods.h"
#include "shared/net/security/verify.h"
#include "shared/protocol/api/methods/membership.h"

#include <QTimer>
#include <algorithm>

namespace qd::access {
namespace {

/// How long a connection waits for this node to catch up. Clients give up after 5 s.
constexpr qint64 kCatchUpMs = 3'000;

bool isConsole(const security::Peer &peer)
{
    return peer.identity.kind == security::Identity::Kind::Person;
}

/// The calls with which a node fills a member entry that has no machine yet.
bool isAnnouncement(const State &state, const security::Peer &node, const rpc::Call &call)
{
    const auto entry = api::fromCbor<api::Member>(call.params());
    if (!entry || entry->machineId != node.identity.nodeId)
        return false;
    if (call.method() == QLatin1String(api::kMemberAdmit.name))
        return entry->announced.value_or(false);
    const quint64 raftId = entry->raftId.toULongLong(nullptr, 16);
    return call.method() == QLatin1String(api::kMemberUpdate.name) &&
           std::ranges::any_of(state.roster.members, [raftId](const Member &member) {
               return member.raftId == raftId && member.machineId.isEmpty();
           });
}

} // namespace

Gatekeeper::Gatekeeper(Registry &registry, const Clock &clock, std::function<quint64()> leader)
    : m_registry(registry)
    , m_clock(clock)
    , m_leader(std::move(leader))
{
}

void Gatekeeper::start()
{
    m_startedMs = m_clock.monotonicMs();
}

Result<security::Peer> Gatekeeper::identify(const QList<QSslCertificate> &chain) const
{
    const CaRecord &ca = m_registry.ca();
    return security::identify(chain, ca.current, ca.history.first(ca.history.size() - 1));
}

Task<> Gatekeeper::syncWithin(qint64 limitMs)
{
    return fromCallback<void>([this, limitMs](auto done) {
        QTimer::singleShot(int(limitMs), this, [done] {
            done(fail(code::deadline, QStringLiteral("No quorum")));
        });
        m_registry.sync().spawn(this, [this, done](const Result<void> &synced) {
            m_synced = m_synced || synced.has_value();
            done(synced);
        });
    });
}

void Gatekeeper::admit(const security::Peer &peer, Done done)
{
    decide(peer).spawn(this, [this, peer, done = std::move(done)](const Result<void> &decided) {
        if (decided) {
            noteSeen(peer);
            Q_EMIT admitted();
        }
        done(decided);
    });
}

/// The reason "revoked" makes a worker stop its workloads, so it needs a linearizable read.
Task<> Gatekeeper::decideWorker(security::Peer worker)
{
    if (check(worker) || !m_workers)
        co_return check(worker);
    const auto record = co_await m_workers->read(worker.identity.nodeId);
    if (!record && record.error().code != code::notFound)
        co_return fail(code::unreachable, record.error().text());
    if (record && record->key == worker.key)
        co_return check(worker);
    Error removed{
        code::denied,
        QStringLiteral(
            "The certificate of \"%1\" was revoked: the node was removed from the cluster.")
            .arg(worker.identity.name),
        {},
        nullptr};
    removed.detail.insert(QStringLiteral("reason"), security::reason::revoked);
    co_return fail(removed);
}

Task<> Gatekeeper::decide(security::Peer peer)
{
    if (peer.identity.kind == security::Identity::Kind::Worker)
        co_return co_await decideWorker(peer);
    m_registry.refreshRoster();
    // A node that has just started may have missed a revocation. Members cannot wait for that:
    // one that has moved needs this port to find the quorum.
    const qint64 startupMs = m_startedMs + kCatchUpMs - m_clock.monotonicMs();
    const bool starting = isConsole(peer) && !m_synced && startupMs > 0;
    // A refusal may come from lag: this node may not know of a member that has just joined.
    if (starting || !check(peer))
        ignore(co_await syncWithin(starting ? startupMs : kCatchUpMs));
    if (!m_registry.isReady() && isConsole(peer))
        co_return fail(code::unreachable, QStringLiteral("The agent is still starting."));
    co_return check(peer);
}

Result<void> Gatekeeper::check(const security::Peer &peer) const
{
    // The recorded key is what counts, so a certificate of a replaced CA can still be renewed.
    if (m_workers && peer.identity.kind == security::Identity::Kind::Worker &&
        m_workers->records().value(peer.identity.nodeId).key == peer.key)
        return {};
    QD_TRY(checkSession(peer, now()));
    return checkControl(m_registry.state(), peer);
}

Result<void> Gatekeeper::permit(const security::Peer &peer, const rpc::Call &call) const
{
    QD_TRY(check(peer));
    const State &state = m_registry.state();
    if (!isCandidate(state, peer))
        return {};
    if (isAnnouncement(state, peer, call)) {
        // A founder, which fills its entry with member.update, is a member already.
        const bool joins = call.method() == QLatin1String(api::kMemberAdmit.name);
        return joins ? control::requireJoinableRelease(call.caller()) : Result<void>();
    }
    // A member that has not announced itself yet retries after this code.
    return fail(
        code::conflict, QStringLiteral("%1 is refused: \"%2\" is not a member of the cluster.")
                            .arg(call.method(), peer.identity.name));
}

Result<bool> Gatekeeper::acceptsFrames(const security::Peer &node, raft::NodeId sender) const
{
    return checkFrames(m_registry.state(), node, sender, m_leader());
}

bool Gatekeeper::wasRemoved(raft::NodeId member) const
{
    return m_registry.state().roster.removed.contains(member);
}

Result<void> Gatekeeper::checkServer(const QList<QSslCertificate> &chain) const
{
    QD_TRY_ASSIGN(node, identify(chain));
    QD_TRY(security::requireNode(*node));
    return acceptsFrames(*node, raft::kNobody).map([](bool) {});
}

void Gatekeeper::noteSeen(const security::Peer &peer)
{
    const State &state = m_registry.state();
    const bool isWorker = peer.identity.kind == security::Identity::Kind::Worker;
    if (isConsole(peer) || isWorker || state.keys.contains(peer.key))
        m_seen.insert(peer.key, now());
    if (!isConsole(peer) || m_recording.contains(peer.key))
        return;
    const KeyRecord record = state.keys.value(peer.key);
    if (record.certificates.contains(peer.digest) &&
        qAbs(now() - record.lastSeen) < kLastSeenSeconds)
        return;
    m_recording.insert(peer.key);
    recordConsole(peer).spawn(this, [this, peer](const Result<void> &recorded) {
        m_recording.remove(peer.key);
        if (!recorded)
            qCInfo(lcSecurity).noquote()
                << "Cannot record" << peer.identity.text() << "yet:" << recorded.error().text();
    });
}

Task<> Gatekeeper::recordConsole(security::Peer console)
{
    QD_CO_TRY(co_await m_registry.sync());
    const Registry::Edit edit = [this, console](KeyRecord &record) -> Result<void> {
        QD_TRY(check(console));
        if (record.kind.isEmpty()) {
            record.kind = kConsoleKind;
            record.name = console.identity.name;
            record.role = security::roleName(console.identity.role);
            // Older agents paired consoles without a record. Once a node has left with the CA's
            // key, such a console cannot be told from a forgery.
            record.verified = security::predatesKeyRecords(m_registry.ca().current) &&
                              m_registry.state().roster.removed.isEmpty();
        }
        if (!record.certificates.contains(console.digest)) {
            addCertificate(record, console.digest);
            record.ca = console.issuer;
            record.expiry = console.expiry.toSecsSinceEpoch();
        }
        if (qAbs(now() - record.lastSeen) >= kLastSeenSeconds)
            record.lastSeen = now();
        return {};
    };
    co_return co_await m_registry.update(console.key, edit);
}

} // namespace qd::access
