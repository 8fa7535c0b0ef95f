// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/metrics/service.h"

#include "agent/cluster/control/node_links.h"
#include "agent/kube/kubelet/engine/launch_plan.h"
#include "agent/node/metrics/pod_groups.h"
#include "shared/async/async.h"
#include "shared/base/log.h"
#include "shared/formats/kube/pod_output.h"

#include <QFile>
#include <QHostAddress>

namespace qd::metrics {
namespace {

constexpr qint64 kSlotMs = kSlotSeconds * 1000LL;
/// How far into its slot a sample is taken. Timers may fire 5% early or late.
constexpr qint64 kSampleOffsetMs = 1000;
/// By then, every node has taken the slot's sample.
constexpr qint64 kSettledOffsetMs = 3000;
/// A larger cluster's sum has one value a minute.
constexpr qsizetype kMaxNodesAtFullResolution = 32;
/// They share the sampler's thread.
constexpr int kMaxArchiveReads = 64;

} // namespace

Service::Service(
    const control::FeatureContext &context, std::vector<containers::Runtime *> runtimes)
    : m_clock(context.clock)
    , m_nodes(context)
    , m_runtimes(std::move(runtimes))
    , m_stateDirectory(QFile::encodeName(context.workloads.stateDirectory))
    , m_archivePath(context.workloads.stateDirectory + "/usage-history")
    , m_isOnLoopback(QHostAddress(context.workloads.nodeIp).isLoopback())
    , m_usage(context.methods, m_nodes, api::kNodeUsage, api::kLocalUsage, &NodeUsage::node)
{
    m_worker.setMaxThreadCount(1);
    m_usage.serveListing(context.methods, api::kMetricsNodes);
    rpc::serve(context.methods, api::kMetricsHistory, this, &Service::history);
    rpc::serve(context.methods, api::kMetricsCluster, this, &Service::clusterHistory);
    rpc::serveEach(context.methods, api::kPodGroups, [this](const auto &scope, const auto &done) {
        openPodGroups(scope, done);
    });
    sampleForever().spawn(&m_tasks, ignore);
}

Service::~Service()
{
    m_worker.waitForDone();
    const qint64 open = m_recorder.openPeriod();
    for (qint64 period = std::max(m_unsavedPeriod, open - 1); period <= open + 1; ++period) {
        const QList<Mean> means = m_recorder.means(period);
        if (means.isEmpty())
            continue;
        if (const auto saved = savePeriod(m_archivePath, period, means); !saved)
            qCWarning(lcNode).noquote() << saved.error().text();
    }
}

void Service::followPods(const kube::Context &kubernetes)
{
    m_cache = &kubernetes.cache;
    m_kubeNodeName = kubernetes.nodeName;
}

Task<> Service::sampleForever()
{
    for (;;) {
        const qint64 slot = m_clock.wallUs() / 1000 / kSlotMs;
        const qint64 sampledMs = m_clock.monotonicMs();
        const CounterSource source{{}, m_stateDirectory, m_recorder.areWorkloadsDue(slot)};
        auto counters = co_await inWorker(m_worker, readKernelCounters, source);
        QD_CO_TRY(counters);
        // Such a node shares the host's interfaces, so their traffic is not its own.
        if (m_isOnLoopback && !counters->gauges.sharedHost.isEmpty())
            counters->receivedBytes = counters->sentBytes = -1;
        m_recorder.recordNode(slot, sampledMs, *counters);
        if (source.withCgroups)
            m_recorder.recordWorkloads(slot, sampledMs, counters->cgroups, cgroupOwners());
        m_usage.assignLocal({m_recorder.latest(listedPerNode(m_nodes.members().size()))});
        const auto saved = co_await saveClosedPeriods();
        m_archiveError = saved ? QString() : saved.error().text();
        const qint64 waitMs = (slot + 1) * kSlotMs + kSampleOffsetMs - m_clock.wallUs() / 1000;
        co_await sleepFor(std::chrono::milliseconds(std::clamp(waitMs, 500LL, 2 * kSlotMs)));
    }
}

/// After a failure, it catches up with what is still in memory.
Task<> Service::saveClosedPeriods()
{
    const qint64 open = m_recorder.openPeriod();
    m_unsavedPeriod = std::clamp(m_unsavedPeriod, open - kMaxSamples / kPeriodSlots, open);
    for (; m_unsavedPeriod < open; ++m_unsavedPeriod) {
        auto saving = inWorker(
            m_worker, savePeriod, m_archivePath, m_unsavedPeriod,
            m_recorder.means(m_unsavedPeriod));
        QD_CO_TRY(co_await saving);
    }
    co_return {};
}

Task<api::UsageHistory> Service::localHistory(api::UsageQuery query)
{
    auto recent = m_recorder.history(query);
    QD_CO_TRY(recent);
    Result<api::UsageHistory> whole =
        fail(code::limit, QStringLiteral("Too many requests for the saved usage history"));
    if (m_archiveReads < kMaxArchiveReads) {
        ++m_archiveReads;
        auto reading =
            inWorker(m_worker, readHistory, m_archivePath, *recent, m_recorder.recentSeries(query));
        whole = co_await reading;
        --m_archiveReads;
    }
    if (whole || query.rangeSeconds != kHourSeconds)
        co_return whole;
    recent->warnings.append(whole.error().text());
    co_return recent;
}

CgroupOwners Service::cgroupOwners() const
{
    CgroupOwners owners;
    for (const containers::Runtime *runtime : m_runtimes) {
        for (const Container &container : runtime->containers()) {
            const WorkloadKey key{QStringLiteral("container"), container.name};
            if (container.runtime == u"rkt") // a pod counts as part of the unit that runs it
                continue;
            if (container.runtime != u"docker") {
                owners.insert(container.unit, key);
                continue;
            }
            // Docker's cgroupfs and systemd drivers. The container is outside its unit's cgroup.
            const QString scope = QStringLiteral("docker-%1.scope").arg(container.id);
            for (const QString &cgroup : {container.id, scope}) {
                owners.insert(cgroup, key);
                if (!container.unit.isEmpty())
                    owners.insert(cgroup, {QStringLiteral("unit"), container.unit});
            }
        }
    }
    if (!m_cache)
        return owners;
    for (const kube::ObjectPtr &pod : m_cache->state().podsOnNode(m_kubeNodeName)) {
        const QString slice = kube::kubelet::podSlice(pod->uid);
        owners.insert(slice, {"pod", pod->key.ns + u'/' + pod->key.name});
        owners.insert(slice, {"workload", pod->key.ns + u'/' + kube::workloadNameOf(pod->json)});
    }
    return owners;
}

void Service::history(const rpc::CallOf<api::kMetricsHistory> &call)
{
    if (call->kind == u"workload" && call->node.isEmpty()) // its pods may have run anywhere
        return sumOverNodes(call.request(), [call](const auto &sum) { call.reply(sum); });
    QString node = call->node;
    if (m_cache && call->kind == u"pod") {
        const kube::ObjectPtr pod = m_cache->state().find(
            {kube::Kind::Pod, call->name.section(u'/', 0, 0), call->name.section(u'/', 1)});
        // A Node object's name can differ from the member's.
        const QString machineId =
            machineIdOf(m_cache->state(), node.isEmpty() && pod ? pod->nodeName : node);
        node = machineId.isEmpty() ? node : machineId;
    }
    if (m_nodes.runsHere(call.raw(), node))
        localHistory(call.request()).spawn(&m_tasks, call);
}

void Service::clusterHistory(const rpc::CallOf<api::kMetricsCluster> &call)
{
    sumOverNodes(
        {.rangeSeconds = call->rangeSeconds}, [call](const auto &sum) { call.reply(sum); });
}

void Service::sumOverNodes(
    api::UsageQuery query, const std::function<void(Result<api::UsageHistory>)> &done)
{
    const QList<control::Member> members = m_nodes.members();
    if (members.size() > kMaxNodesAtFullResolution)
        query.stepSeconds = std::max(query.stepSeconds, 60);
    const Result<int> step = stepOf(query);
    if (!step)
        return done(fail(step.error()));
    const qint64 settled = (m_clock.wallUs() / 1000 - kSettledOffsetMs) / 1000;
    const QDateTime end = QDateTime::fromSecsSinceEpoch(settled - settled % *step, Qt::UTC);
    const auto replies = std::make_shared<std::pair<QList<api::UsageHistory>, QStringList>>();
    const auto collect = [=, nodes = members.size()](
                             const control::Member &member,
                             const Result<api::UsageHistory> &history) {
        if (history)
            replies->first.append(*history);
        else
            replies->second.append(member.name + ": " + history.error().text());
        if (replies->first.size() + replies->second.size() < nodes)
            return;
        // A busy node samples its workloads only once a minute.
        QDateTime last = end;
        for (const api::UsageHistory &each : std::as_const(replies->first)) {
            if (!query.name.isEmpty() && each.end.secsTo(end) <= std::max(*step, 60))
                last = std::min(last, each.end);
        }
        api::UsageHistory total = sumHistories(replies->first, last, *step, query.rangeSeconds);
        if (!query.name.isEmpty())
            total.series.resize(2); // CPU and memory
        total.nodes = int(nodes);
        total.warnings = replies->second;
        done(total);
    };
    for (const control::Member &member : members) {
        if (!query.kind.isEmpty()) // or it would ask all nodes in turn
            query.node = member.nodeId;
        if (member.nodeId == m_nodes.self()) {
            localHistory(query).spawn(&m_tasks, std::bind_front(collect, member));
            continue;
        }
        m_nodes.links().call(
            member.nodeId, api::kMetricsHistory.name, api::toMap(query),
            control::MergedCollection::kMaxWaitMs,
            [collect, member](const Result<QCborMap> &reply) {
                collect(
                    member, reply ? api::fromCbor<api::UsageHistory>(*reply) : fail(reply.error()));
            });
    }
}

void Service::openPodGroups(const api::PodGroupScope &scope, const rpc::CollectionDone &done)
{
    if (!m_cache)
        return done(fail(code::unsupported, QStringLiteral("This node does not serve pods")));
    const QString node = scope.node.value_or(QString());
    std::shared_ptr<PodGroups> groups = node.isEmpty() ? m_allPodGroups.lock() : nullptr;
    if (!groups)
        groups = std::make_shared<PodGroups>(*m_cache, node);
    if (node.isEmpty())
        m_allPodGroups = groups;
    groups->whenComplete([groups, done] { done(groups); });
}

} // namespace qd::metrics
