// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/reconnect/search.h"

#include "agent/network/mesh/state.h"
#include "agent/node/reconnect/hints.h"
#include "agent/node/reconnect/own_address.h"
#include "shared/async/run_all.h"
#include "shared/base/log.h"

namespace qd::reconnect {
namespace {

constexpr std::chrono::seconds kResponseTime{1};
constexpr int kQuickRounds = 20;
constexpr int kQuickPauseMs = 3'000;
constexpr int kSlowPauseMs = 15'000;

Task<QStringList> queryLan(Query query)
{
    // `quarterdeckd recover` may run before the agent has stored a new address.
    const QString moved = findNewAddress(query.paths, query.address);
    QD_CO_TRY_ASSIGN(
        beacon, LanBeacon::open(query.clusterName, moved.isEmpty() ? query.address : moved));
    if (!*beacon)
        co_return QStringList();
    (*beacon)->query();
    co_await sleepFor(kResponseTime);
    co_return (*beacon)->responders();
}

} // namespace

Result<QStringList> hostsOutsideMesh(const Query &query)
{
    QD_TRY_ASSIGN(state, mesh::loadState(query.paths.state));
    QStringList hosts = mesh::readHints(query.paths.state);
    for (const mesh::Member &peer : state->peers) {
        if (std::ranges::count(query.wanted, peer.machineId, &control::Member::nodeId) == 0)
            continue;
        hosts += peer.outside;
        for (const QString &local : peer.local)
            hosts.append(local.section(u'/', 0, 0));
    }
    return hosts;
}

Task<QList<Sighting>> findVoters(Query query)
{
    Result<QStringList> found;
    if (mesh::isOnMesh(query.paths.state))
        found = hostsOutsideMesh(query);
    else
        found = co_await queryLan(query);
    if (!found)
        qCWarning(lcNode).noquote() << "cannot look for voters:" << found.error().text();
    QStringList hosts = found.value_or(QStringList()) + loadHints(query.paths);
    QSet<quint16> ports;
    for (const control::Member &member : std::as_const(query.wanted)) {
        ports.insert(member.controlPort);
        if (member.worker) // a voter's known address is being dialled anyway
            hosts.append(member.address);
    }
    hosts.removeDuplicates();
    hosts.removeAll(query.address);
    std::vector<Task<Sighting>> probes;
    for (const QString &host : std::as_const(hosts)) {
        for (const quint16 port : std::as_const(ports))
            probes.push_back(probeAgent({host, port}, query.credentials));
    }
    auto all = runAll(std::move(probes));
    QD_CO_TRY_ASSIGN(results, co_await all);
    QList<Sighting> sightings;
    for (const Result<Sighting> &each : *results) {
        if (each && each->isVoter &&
            std::ranges::count(query.wanted, each->machineId, &control::Member::nodeId) > 0)
            sightings.append(*each);
    }
    co_return sightings;
}

Search::Search(Callbacks callbacks)
    : m_callbacks(std::move(callbacks))
{
}

void Search::setLost(bool isLost)
{
    m_isLost = isLost;
    if (!isLost) {
        m_rounds = 0;
        m_pause.stop();
    } else if (!m_round.isRunning() && !m_pause.isActive()) {
        m_pause.start(kQuickPauseMs);
    }
}

void Search::searchNow()
{
    m_round = findVoters(m_callbacks.query()).spawn(this, [this](const auto &sightings) {
        if (m_isLost)
            m_pause.start(++m_rounds < kQuickRounds ? kQuickPauseMs : kSlowPauseMs);
        for (const Sighting &each : sightings.value_or(QList<Sighting>()))
            m_callbacks.found(each);
    });
}

void Search::stayFindable()
{
    if (!m_beacon && m_closeBeacon.isActive()) // it could not be opened within the last minute
        return;
    m_closeBeacon.start();
    if (m_beacon)
        return;
    const Query query = m_callbacks.query();
    auto opened = LanBeacon::open(query.clusterName, query.address);
    if (!opened) {
        qCWarning(lcNode).noquote() << "lost nodes cannot find this one:" << opened.error().text();
    } else if (*opened) {
        m_beacon = std::move(*opened);
        m_beacon->respondToQueries();
    }
}

} // namespace qd::reconnect
