// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/stats/node_pages.h"

#include "agent/cluster/control/node_links.h"
#include "agent/containers/native/instance.h"
#include "agent/containers/native/native_runtime.h"
#include "agent/kube/kubelet/node_pods.h"
#include "agent/kube/stats/engine/pages.h"
#include "agent/store/etcd_api/process_figures.h"
#include "shared/async/file_worker.h"
#include "shared/formats/kube/status.h"
#include "shared/net/rpc/serve.h"
#include "shared/os/files.h"
#include "shared/os/mounts.h"

namespace qd::kube::stats {
namespace {

constexpr int kPageDeadlineMs = 10'000;
constexpr qsizetype kMaxKernelFileBytes = 1 << 20;
constexpr std::chrono::milliseconds kRateWindow{1000};

/// Blocks.
Result<NodeStats> withLiveFigures(NodeStats node, const QString &stateDirectory)
{
    readFigures(node, [](const QString &path) { return readOrEmpty(path, kMaxKernelFileBytes); });
    if (const auto disk = os::fileSystemUsage(stateDirectory)) {
        node.diskBytes = disk->totalBytes;
        node.diskUsedBytes = disk->usedBytes;
        node.diskAvailableBytes = disk->availableBytes;
    }
    return node;
}

/// By container ID, which is empty for the node.
std::map<QString, Figures *> figuresById(NodeStats &node)
{
    std::map<QString, Figures *> all{{QString(), &node.figures}};
    for (PodStats &pod : node.pods) {
        for (ContainerStats &container : pod.containers)
            all[container.id] = &container.figures;
    }
    return all;
}

QByteArray podListPage(const QList<QJsonObject> &pods)
{
    QByteArrayList items;
    std::ranges::transform(pods, std::back_inserter(items), toCompactJson);
    return R"({"kind":"PodList","apiVersion":"v1","metadata":{},"items":[)" + items.join(',') +
           "]}";
}

} // namespace

void addProcessMetrics(Exposition &page)
{
    const auto process = etcd::ProcessFigures::now();
    page.add("process_cpu_seconds_total", "CPU time of the agent.", process.cpuSeconds);
    page.add("process_open_fds", "Open files of the agent.", double(process.openFiles));
    page.add("process_max_fds", "Limit on open files.", double(process.maxFiles));
    page.add(
        "process_resident_memory_bytes", "Memory of the agent.", double(process.residentBytes));
    page.add(
        "process_start_time_seconds", "When the agent started.",
        std::round(process.startedSeconds));
    page.add(
        "kubernetes_build_info", "The version of the API.", 1,
        {{"major", "1"}, {"minor", "34"}, {"git_version", "v1.34.0+quarterdeck"}});
}

NodePages::NodePages(
    Context context, const control::FeatureContext &agent,
    const nativeruntime::NativeRuntime &runtime, const kubelet::NodePods &pods)
    : m_context(std::move(context))
    , m_links(agent.links)
    , m_runtime(runtime)
    , m_pods(pods)
    , m_stateDirectory(agent.workloads.stateDirectory)
    , m_unavailable(agent.workloads.unavailable)
{
    rpc::serveTask(agent.methods, api::kPodKubeletPage, this, &NodePages::local, this);
}

Task<http::Response> NodePages::get(QString nodeName, QString path)
{
    const api::KubeletPageRequest request{std::move(path)};
    auto reading = nodeName == m_context.nodeName ? local(request) : remote(nodeName, request);
    QD_CO_TRY_ASSIGN(page, co_await reading);
    // A worker must not choose the headers of a response from the API's origin.
    const bool isKnown = page->contentType == u"application/json" ||
                         page->contentType == QLatin1String(Exposition::kContentType);
    const QByteArray type = isKnown ? page->contentType.toLatin1() : QByteArray("text/plain");
    co_return http::Response{200, "Content-Type: " + type + "\r\n", page->body};
}

Task<api::KubeletPage> NodePages::remote(QString nodeName, api::KubeletPageRequest request)
{
    const Key key{Kind::Node, {}, nodeName};
    const ObjectPtr node = m_context.state().find(key);
    if (!node)
        co_return fail(notFoundError(key));
    auto calling = fromCallback<QCborMap>([&](const auto &done) {
        m_links.call(
            stringAt(node->json, "status.nodeInfo.machineID"), api::kPodKubeletPage.name,
            api::toMap(request), kPageDeadlineMs, done);
    });
    const auto reply = co_await calling;
    if (reply)
        co_return api::fromCbor<api::KubeletPage>(*reply);
    if (reply.error().code.startsWith(u"kube."))
        co_return fail(reply.error());
    co_return fail(statusError(
        503, "ServiceUnavailable",
        "error trying to reach node " + nodeName + ": " + reply.error().text()));
}

Task<api::KubeletPage> NodePages::local(api::KubeletPageRequest request)
{
    const QString &path = request.path;
    if (path == u"/healthz" && !m_unavailable.isEmpty())
        co_return fail(statusError(500, "InternalError", m_unavailable));
    if (path == u"/healthz")
        co_return api::KubeletPage{"text/plain", "ok"};
    if (path == u"/pods")
        co_return api::KubeletPage{"application/json", podListPage(m_pods.currentPods())};
    if (path == u"/metrics")
        co_return api::KubeletPage{Exposition::kContentType, ownMetrics()};
    if (path == u"/metrics/probes")
        co_return api::KubeletPage{Exposition::kContentType, probeMetrics()};
    if (path == u"/stats/summary") {
        QD_CO_TRY_ASSIGN(node, co_await measureWithRates());
        co_return api::KubeletPage{"application/json", summaryPage(*node)};
    }
    if (path != u"/metrics/cadvisor" && path != u"/metrics/resource")
        co_return fail(statusError(404, "NotFound", "the kubelet does not serve " + path));
    QD_CO_TRY_ASSIGN(node, co_await measure());
    const auto render = path == u"/metrics/cadvisor" ? cadvisorPage : resourcePage;
    co_return api::KubeletPage{Exposition::kContentType, render(*node)};
}

NodeStats NodePages::runningPods() const
{
    NodeStats node{m_context.nodeName, m_context.nowMs()};
    for (const QJsonObject &json : m_pods.currentPods()) {
        PodStats pod{json};
        for (const nativeruntime::Instance *each :
             m_runtime.podContainers(stringAt(json, "metadata.uid"))) {
            const nativeruntime::Record &record = each->record();
            if (each->status().pid != 0)
                pod.containers.append(
                    {record.pod->container, record.id, record.image, each->status().pid,
                     each->status().startedMs, record.launch.limits.memoryBytes,
                     record.launch.limits.cpuMillicores});
        }
        if (!pod.containers.isEmpty())
            node.pods.append(pod);
    }
    return node;
}

Task<NodeStats> NodePages::measure()
{
    auto reading = inWorker(fileWorkers(), withLiveFigures, runningPods(), m_stateDirectory);
    co_return co_await reading;
}

Task<NodeStats> NodePages::measureWithRates()
{
    auto first = co_await measure();
    QD_CO_TRY(first);
    const qint64 startMs = m_context.clock.monotonicMs();
    co_await sleepFor(kRateWindow);
    auto second = co_await measure();
    QD_CO_TRY(second);
    const qint64 windowMs = std::max<qint64>(m_context.clock.monotonicMs() - startMs, 1);
    const auto earlier = figuresById(*first);
    for (const auto &entry : figuresById(*second)) {
        if (const auto before = earlier.find(entry.first); before != earlier.end())
            entry.second->nanocores =
                (entry.second->cpuUs - before->second->cpuUs) * 1'000'000 / windowMs;
    }
    co_return second;
}

QByteArray NodePages::ownMetrics() const
{
    const NodeStats node = runningPods();
    qsizetype containers = 0;
    for (const PodStats &pod : node.pods)
        containers += pod.containers.size();
    Exposition page;
    addProcessMetrics(page);
    page.add("kubelet_node_name", "The name of the Node.", 1, {{"node", node.name}});
    page.add("kubelet_running_pods", "Pods with a running container.", double(node.pods.size()));
    page.add(
        "kubelet_running_containers", "Containers of pods.", double(containers),
        {{"container_state", "running"}});
    return page.text();
}

QByteArray NodePages::probeMetrics() const
{
    Exposition page;
    for (const QJsonObject &pod : m_pods.currentPods()) {
        const Key key = keyOf(Kind::Pod, pod);
        const QString uid = stringAt(pod, "metadata.uid");
        for (const auto &[probe, count] : m_pods.probeCounts(uid)) {
            const auto &[container, type, result] = probe;
            page.add(
                "prober_probe_total", "Probes that have ended.", double(count),
                {{"namespace", key.ns},
                 {"pod", key.name},
                 {"pod_uid", uid},
                 {"container", container},
                 {"probe_type", type},
                 {"result", result}});
        }
    }
    return page.text();
}

} // namespace qd::kube::stats
