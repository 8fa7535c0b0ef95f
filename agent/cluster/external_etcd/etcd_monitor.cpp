// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/external_etcd/etcd_monitor.h"

namespace qd::externalstore {
namespace {

constexpr int kSampleMs = 2'000;

QString stateOf(const kv::StatusResponse &status)
{
    if (status.leader == 0)
        return QStringLiteral("leaderless");
    if (status.isLearner)
        return QStringLiteral("learner");
    return QLatin1String(status.leader == status.header.memberId ? "leader" : "follower");
}

} // namespace

EtcdMonitor::EtcdMonitor(EtcdClient &client)
    : m_client(client)
    , m_probes(size_t(client.endpoints().size()))
{
    connect(&m_timer, &QTimer::timeout, this, &EtcdMonitor::sample);
    m_timer.start(kSampleMs);
    sample();
}

void EtcdMonitor::sample()
{
    for (size_t i = 0; i < m_probes.size(); ++i) {
        if (!m_probes[i].task.isRunning())
            m_probes[i].task = probe(qsizetype(i)).spawn(&m_tasks, [](const Result<void> &) {});
    }
}

Task<> EtcdMonitor::probe(qsizetype endpoint)
{
    auto ask =
        m_client.callAt<kv::StatusResponse>(endpoint, kv::path::kStatus, kv::StatusRequest());
    const auto status = co_await ask;
    Probe &probe = m_probes[size_t(endpoint)];
    if (status)
        probe = {*status, true, {}, probe.task};
    else if (status.error().message.endsWith(u"permission denied"))
        ignore(co_await probeByReading(endpoint));
    else
        probe.isReachable = false;
    if (!probe.isReachable)
        co_return {};
    if (std::ranges::any_of(m_probes.begin(), m_probes.begin() + endpoint, &Probe::isReachable))
        co_return {};
    auto list = m_client.callAt<kv::MemberListResponse>(
        endpoint, kv::path::kMemberList, kv::MemberListRequest());
    const auto listed = co_await list;
    if (listed)
        m_members = listed->members;
    co_return {};
}

/// Some versions of etcd reserve Status for root. A local read shows that the member responds and
/// has a leader.
Task<> EtcdMonitor::probeByReading(qsizetype endpoint)
{
    kv::RangeRequest request;
    request.key = m_client.prefix();
    request.serializable = true;
    auto read = m_client.callAt<kv::RangeResponse>(endpoint, kv::path::kRange, request, true);
    const auto response = co_await read;
    const bool isLeaderless = !response && response.error().message.endsWith(u"no leader");
    Probe &probe = m_probes[size_t(endpoint)];
    probe.isReachable = response || isLeaderless;
    probe.limitedState = QLatin1String(isLeaderless ? "leaderless" : "reachable");
    if (response)
        probe.status.header = response->header;
    co_return {};
}

QList<EtcdMember> EtcdMonitor::members() const
{
    QList<EtcdMember> rows;
    for (const kv::Member &member : m_members) {
        EtcdMember &row = rows.emplaceBack();
        row.id = QString::number(member.id, 16);
        row.name = QString::fromUtf8(member.name);
        row.url = member.clientUrls.empty() ? QString() : QString::fromUtf8(member.clientUrls[0]);
        row.state = QStringLiteral("unknown");
    }
    for (size_t i = 0; i < m_probes.size(); ++i) {
        const Probe &probe = m_probes[i];
        const QString url = m_client.endpoints()[qsizetype(i)].url();
        const quint64 id = probe.status.header.memberId;
        const QString idText = id == 0 ? QString() : QString::number(id, 16);
        const auto found = std::ranges::find_if(rows, [&](const EtcdMember &row) {
            return id == 0 ? row.url == url : row.id == idText;
        });
        EtcdMember &row = found == rows.end() ? rows.emplaceBack() : *found;
        row.url = url;
        row.state = probe.isReachable ? stateOf(probe.status) : QStringLiteral("unreachable");
        if (!probe.isReachable)
            continue;
        if (id != 0)
            row.id = idText;
        if (!probe.limitedState.isEmpty()) {
            row.state = probe.limitedState;
            continue;
        }
        row.version = QString::fromUtf8(probe.status.version);
        row.term = qint64(probe.status.raftTerm);
        row.index = qint64(probe.status.raftIndex);
        row.dbBytes = probe.status.dbSize;
    }
    std::ranges::sort(rows, {}, [](const EtcdMember &row) { return std::pair(row.name, row.url); });
    return rows;
}

} // namespace qd::externalstore
