// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/stats/engine/pages.h"

#include "agent/kube/stats/engine/exposition.h"
#include "shared/formats/kube/json.h"

namespace qd::kube::stats {
namespace {

using Labels = Exposition::Labels;

constexpr double kCpuPeriodUs = 100'000;
constexpr qsizetype kFirstTransmitColumn = 8;

struct CgroupMetric {
    const char *name;
    const char *help;
    qint64 Figures::*figure;
    double divisor = 1;
};
constexpr CgroupMetric kCpuMetric{
    "_cpu_usage_seconds_total", "CPU time used.", &Figures::cpuUs, 1e6};
constexpr CgroupMetric kMemoryMetric{
    "_memory_working_set_bytes", "Memory in use, without the inactive page cache.",
    &Figures::workingSetBytes};
constexpr CgroupMetric kOtherMetrics[] = {
    kMemoryMetric,
    {"_cpu_cfs_periods_total", "Periods of the CPU limit.", &Figures::periods},
    {"_cpu_cfs_throttled_periods_total", "Periods at the limit.", &Figures::throttledPeriods},
    {"_cpu_cfs_throttled_seconds_total", "Time spent throttled.", &Figures::throttledUs, 1e6},
    {"_memory_usage_bytes", "Memory in use, with the page cache.", &Figures::usageBytes},
    {"_memory_rss", "Anonymous memory, in bytes.", &Figures::rssBytes},
    {"_memory_cache", "Page cache, in bytes.", &Figures::cacheBytes},
    {"_oom_events_total", "Processes killed for lack of memory.", &Figures::oomKills},
    {"_threads", "Threads.", &Figures::threads}};

void addFigure(
    Exposition &page, const QByteArray &prefix, const CgroupMetric &metric, const Figures &figures,
    const Labels &labels)
{
    if (const qint64 value = figures.*metric.figure; value >= 0)
        page.add(prefix + metric.name, metric.help, double(value) / metric.divisor, labels);
}

void addCgroup(Exposition &page, const Figures &figures, Labels labels)
{
    for (const CgroupMetric &metric : kOtherMetrics)
        addFigure(page, "container", metric, figures, labels);
    labels.insert("cpu", "total");
    addFigure(page, "container", kCpuMetric, figures, labels);
}

void addInterfaces(Exposition &page, const Interfaces &interfaces, Labels labels)
{
    const QByteArrayList names{
        "bytes_total", "packets_total", "errors_total", "packets_dropped_total"};
    for (const auto &[name, columns] : interfaces.asKeyValueRange()) {
        labels.insert("interface", name);
        for (qsizetype i = 0; i < names.size(); ++i) {
            page.add(
                "container_network_receive_" + names[i], "Of the pod's incoming traffic.",
                double(columns.value(i)), labels);
            page.add(
                "container_network_transmit_" + names[i], "Of the pod's outgoing traffic.",
                double(columns.value(kFirstTransmitColumn + i)), labels);
        }
    }
}

Labels podLabels(const PodStats &pod)
{
    return {
        {"namespace", stringAt(pod.pod, "metadata.namespace")},
        {"pod", stringAt(pod.pod, "metadata.name")}};
}

/// A pod has no cgroup of its own.
Figures sumOfContainers(const PodStats &pod)
{
    Figures sum;
    for (const auto figure :
         {&Figures::cpuUs, &Figures::nanocores, &Figures::usageBytes, &Figures::workingSetBytes,
          &Figures::rssBytes}) {
        for (const ContainerStats &container : pod.containers) {
            if (container.figures.*figure >= 0)
                sum.*figure = std::max<qint64>(sum.*figure, 0) + container.figures.*figure;
        }
    }
    return sum;
}

QJsonValue ifKnown(qint64 value)
{
    return value < 0 ? QJsonValue(QJsonValue::Undefined) : QJsonValue(value);
}

QJsonObject
summaryOf(const Figures &figures, const QString &time, const QString &startTime, qint64 limitBytes)
{
    const QJsonObject cpu{
        {"time", time},
        {"usageNanoCores", ifKnown(figures.nanocores)},
        {"usageCoreNanoSeconds", ifKnown(figures.cpuUs * 1000)}};
    QJsonObject memory{
        {"time", time},
        {"usageBytes", ifKnown(figures.usageBytes)},
        {"workingSetBytes", ifKnown(figures.workingSetBytes)},
        {"rssBytes", ifKnown(figures.rssBytes)}};
    if (limitBytes > 0 && figures.workingSetBytes >= 0)
        memory.insert(u"availableBytes", std::max<qint64>(limitBytes - figures.workingSetBytes, 0));
    return {{"startTime", startTime}, {"cpu", cpu}, {"memory", memory}};
}

QJsonObject podSummary(const PodStats &pod, const QString &time)
{
    QJsonObject summary = summaryOf(
        sumOfContainers(pod), time, valueAt(pod.pod, "status.startTime").toString(time), 0);
    for (const char *field : {"name", "namespace", "uid"})
        setEntry(summary, "podRef", field, valueAt(objectAt(pod.pod, "metadata"), field));
    QJsonArray containers;
    for (const ContainerStats &each : pod.containers) {
        QJsonObject entry =
            summaryOf(each.figures, time, formatTime(each.startedMs), each.memoryLimitBytes);
        entry.insert(u"name", each.name);
        containers.append(entry);
    }
    summary.insert(u"containers", containers);
    if (const QList<qint64> columns = pod.interfaces.value("eth0"); !columns.isEmpty()) {
        QJsonObject network{
            {"name", "eth0"},
            {"rxBytes", columns.value(0)},
            {"rxErrors", columns.value(2)},
            {"txBytes", columns.value(kFirstTransmitColumn)},
            {"txErrors", columns.value(kFirstTransmitColumn + 2)}};
        network.insert(u"interfaces", QJsonArray{network});
        network.insert(u"time", time);
        summary.insert(u"network", network);
    }
    return summary;
}

void addStartTime(Exposition &page, const ContainerStats &container, const Labels &labels)
{
    page.add(
        "container_start_time_seconds", "When it started.", double(container.startedMs) / 1000,
        labels);
}

} // namespace

QByteArray cadvisorPage(const NodeStats &node)
{
    Exposition page;
    page.add("machine_cpu_cores", "Logical CPUs.", double(node.cores));
    if (node.memoryBytes >= 0)
        page.add("machine_memory_bytes", "Total memory.", double(node.memoryBytes));
    addCgroup(page, node.figures, {{"id", "/"}});
    for (const PodStats &pod : node.pods) {
        addInterfaces(page, pod.interfaces, podLabels(pod));
        for (const ContainerStats &each : pod.containers) {
            Labels labels{
                {"container", each.name},
                {"id", each.cgroup},
                {"image", each.image},
                {"name", each.id}};
            labels.insert(podLabels(pod));
            addCgroup(page, each.figures, labels);
            addStartTime(page, each, labels);
            page.add("container_last_seen", "When it was read.", double(node.nowMs) / 1000, labels);
            page.add(
                "container_spec_memory_limit_bytes", "0 without a limit.",
                double(each.memoryLimitBytes), labels);
            page.add("container_spec_cpu_period", "In microseconds.", kCpuPeriodUs, labels);
            if (each.cpuLimitMillicores > 0)
                page.add(
                    "container_spec_cpu_quota", "Microseconds of CPU time in a period.",
                    double(each.cpuLimitMillicores) * kCpuPeriodUs / 1000, labels);
        }
    }
    return page.text();
}

QByteArray resourcePage(const NodeStats &node)
{
    Exposition page;
    const auto add = [&page](const char *prefix, const Figures &figures, const Labels &labels) {
        addFigure(page, prefix, kCpuMetric, figures, labels);
        addFigure(page, prefix, kMemoryMetric, figures, labels);
    };
    add("node", node.figures, {});
    for (const PodStats &pod : node.pods) {
        Labels labels = podLabels(pod);
        add("pod", sumOfContainers(pod), labels);
        for (const ContainerStats &each : pod.containers) {
            labels.insert("container", each.name);
            add("container", each.figures, labels);
            addStartTime(page, each, labels);
        }
    }
    // metrics-server computes its rates from the samples' own timestamps.
    QByteArrayList lines = page.text().split('\n');
    for (QByteArray &line : lines) {
        if (!line.isEmpty() && !line.startsWith('#'))
            line += ' ' + QByteArray::number(node.nowMs);
    }
    return lines.join('\n');
}

QByteArray summaryPage(const NodeStats &node)
{
    const QString time = formatTime(node.nowMs);
    QJsonObject own = summaryOf(node.figures, time, formatTime(node.bootMs), node.memoryBytes);
    own.insert(u"nodeName", node.name);
    own.insert(
        u"fs", QJsonObject{
                   {"time", time},
                   {"capacityBytes", ifKnown(node.diskBytes)},
                   {"usedBytes", ifKnown(node.diskUsedBytes)},
                   {"availableBytes", ifKnown(node.diskAvailableBytes)}});
    QJsonArray pods;
    for (const PodStats &pod : node.pods)
        pods.append(podSummary(pod, time));
    return toCompactJson({{"node", own}, {"pods", pods}});
}

} // namespace qd::kube::stats
