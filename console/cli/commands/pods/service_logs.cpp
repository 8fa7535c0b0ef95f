// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/commands/pods/service_logs.h"

#include "console/cli/commands/pods/deploy_output.h"
#include "console/cli/core/container_options.h"
#include "console/cli/core/pod_streams.h"
#include "console/cli/core/workload_output.h"
#include "console/client/app_methods/log_tail.h"
#include "console/client/logs/log_times.h"
#include "shared/async/run_all.h"
#include "shared/base/invalid.h"
#include "shared/formats/kube/pod.h"
#include "shared/formats/kube/pod_output.h"
#include "shared/net/rpc/unknown_method.h"
#include "shared/protocol/api/methods/pod_logs.h"

#include <QDeadlineTimer>
#include <QTimeZone>

namespace qd::cli {
namespace {

using LogLines = QList<api::PodLogLine>;

constexpr std::chrono::milliseconds kLogPollInterval{500};
/// Following ends after so long without a pod. An update has none for a moment.
constexpr std::chrono::seconds kLogEndDelay{2};
constexpr int kLogPageDeadlineMs = 60'000;
constexpr qsizetype kMaxJoinedLineBytes = 1 << 20;

/// Takes Docker's "42m" and seconds since 1970, besides the forms of `qdctl logs`. 0 if not given.
Result<qint64> logTimeOption(const Values &values, const QString &name)
{
    QString text = values.text(name);
    if (text.isEmpty())
        return 0;
    if (matchesWhole(text, R"([\d.]+)"))
        text.prepend(u'@');
    else if (matchesWhole(text, R"(([\d.]+[a-z]+)+)"))
        text.prepend(u'-');
    return logs::parseLogTime(text, QDateTime::currentMSecsSinceEpoch() * 1000);
}

bool lacksLogHistory(const Error &error)
{
    return error.code == code::unsupported || rpc::isUnknownMethod(error);
}

/// Merges the nodes' journals. It holds one page of each, or else the tail.
struct LogMerger {
    struct Source {
        api::LogNode node;
        api::PodLogPage page = {};
        bool isFailing = false;
    };

    Invocation *run;
    api::PodLogQuery query;
    std::map<QString, Source> sources = {};           ///< by node
    QMap<QString, api::PodLogLine> partialLines = {}; ///< by pod
    Result<void> outcome = {}; ///< an error if the lines of a current pod may be missing
    bool namesServices = hasPlainOutput(*run);
    LoggedServices services = {};

    /// A terminal gets "web" for "web-58b9c7d4f-w2n6l", or "web-w2n6l" if there are replicas.
    QString labelOf(const QString &pod) const
    {
        if (!namesServices)
            return pod;
        const QString service = applications::serviceOfPod(pod);
        return services.value(service).size() > 1 ? service + u'-' + pod.section(u'-', -1)
                                                  : service;
    }

    void write(const api::PodLogLine &line) const
    {
        QString prefix = run->values().has("no-log-prefix") ? QString() : labelOf(line.pod) + " | ";
        if (run->values().has("timestamps"))
            prefix += QDateTime::fromMSecsSinceEpoch(line.timeUs / 1000, QTimeZone::utc())
                          .toString(u"yyyy-MM-ddTHH:mm:ss.zzz") +
                      QString::asprintf("%03lld000Z ", line.timeUs % 1000);
        run->out().bytes(prefix.toUtf8() + line.text + (line.text.endsWith('\n') ? "" : "\n"));
        finishIfOutputFailed(*run);
    }

    void print(api::PodLogLine line)
    {
        line.text.prepend(partialLines.take(line.pod).text);
        if (line.text.endsWith('\n') || line.text.size() > kMaxJoinedLineBytes)
            write(line);
        else
            partialLines.insert(line.pod, line);
    }

    Task<> findNodes()
    {
        const api::LogNodesRequest request{query.ns};
        QD_CO_TRY_ASSIGN(nodes, co_await fromFuture(run->call(api::kPodLogNodes, request)));
        for (const api::LogNode &node : nodes->items) {
            api::LogNode &known = sources[node.id].node;
            // A node whose last pod has just gone may still have new lines.
            known = {node.id, known.hasPods || node.hasPods, node.isDown};
        }
        co_return {};
    }

    /// A node that fails gives an empty page, so that the others are still printed.
    Task<api::PodLogPage> read(Source *source, api::PodLogQuery request)
    {
        request.node = source->node.id;
        Result<api::PodLogPage> page =
            fail(code::nodeUnreachable, "The node " + shortId(request.node) + " is down");
        const session::CallOptions options{.deadlineMs = kLogPageDeadlineMs};
        if (!source->node.isDown)
            page = co_await fromFuture(run->call(api::kPodLogs, request, options));
        if (!std::exchange(source->isFailing, !page) && !page) {
            if (!lacksLogHistory(page.error()))
                run->out().error("Warning: Lines may be missing: " + visible(page.error().text()));
            if (source->node.hasPods)
                outcome = fail(page.error());
        }
        co_return page.value_or(api::PodLogPage{{}, request.cursor});
    }

    Task<> turnPage(Source *source, api::PodLogQuery request)
    {
        request.cursor = source->page.cursor;
        QD_CO_TRY_ASSIGN(page, co_await read(source, request));
        source->page = *page;
        co_return {};
    }

    Task<> turnPages(const api::PodLogQuery &request, bool includesIdleNodes)
    {
        std::vector<Task<>> reads;
        for (auto &[id, source] : sources) {
            if (includesIdleNodes || source.node.hasPods)
                reads.push_back(turnPage(&source, request));
        }
        return runAllOrFail(std::move(reads));
    }

    /// Prints the loaded pages and those after them.
    Task<> printToEnd()
    {
        while (!run->isOver()) {
            Source *oldest = nullptr;
            for (auto &[id, source] : sources) {
                const LogLines &lines = source.page.lines;
                if (!lines.isEmpty() && (!oldest || lines[0].timeUs < oldest->page.lines[0].timeUs))
                    oldest = &source;
            }
            if (!oldest)
                break;
            print(oldest->page.lines.takeFirst());
            if (oldest->page.lines.isEmpty() && !oldest->page.isLast)
                QD_CO_TRY(co_await turnPage(oldest, query));
        }
        co_return {};
    }

    /// The last lines up to each source's cursor, where following continues. Oldest first.
    Task<LogLines> readTail(api::PodLogQuery part, qint64 count)
    {
        LogLines tail;
        part.newestFirst = true;
        for (auto &[id, source] : sources) {
            part.cursor = source.page.cursor;
            for (qint64 left = count; left > 0 && !part.cursor.isEmpty();) {
                part.includesCursor = left == count;
                part.limit = int(std::min<qint64>(left, api::kMaxLogPageLines));
                QD_CO_TRY_ASSIGN(page, co_await read(&source, part));
                std::ranges::copy(page->lines, std::front_inserter(tail));
                left = page->isLast ? 0 : left - page->lines.size();
                part.cursor = page->cursor;
            }
        }
        std::ranges::stable_sort(tail, {}, &api::PodLogLine::timeUs);
        co_return tail.last(std::min<qint64>(count, tail.size()));
    }

    Task<> printTails(QList<api::PodLogQuery> parts, qint64 count)
    {
        LogLines lines;
        for (const api::PodLogQuery &part : std::as_const(parts)) {
            QD_CO_TRY_ASSIGN(tail, co_await readTail(part, count));
            lines += *tail;
        }
        std::ranges::stable_sort(lines, {}, &api::PodLogLine::timeUs);
        for (const api::PodLogLine &line : std::as_const(lines))
            print(line);
        for (auto &[id, source] : sources)
            source.page.lines.clear();
        co_return {};
    }

    Task<> follow()
    {
        const kubeclient::Client client(kubeclient::sessionTransport(run->client()));
        const kubeclient::Query inNamespace{query.ns};
        const auto mayPrint = [this](const QJsonObject &pod) {
            return !kube::isPodTerminal(pod) &&
                   (query.workloads.contains(kube::workloadNameOf(pod)) ||
                    query.pods.contains(kube::stringAt(pod, "metadata.name")));
        };
        for (QDeadlineTimer end(kLogEndDelay); !run->isOver();) {
            co_await sleepFor(kLogPollInterval);
            QD_CO_TRY_ASSIGN(
                pods, co_await client.list(kube::resourceOf(kube::Kind::Pod), inNamespace));
            const bool isPast =
                query.untilUs > 0 && query.untilUs / 1000 < QDateTime::currentMSecsSinceEpoch();
            if (!isPast && std::ranges::any_of(pods->items, mayPrint))
                end.setRemainingTime(kLogEndDelay);
            const bool isLast = end.hasExpired();
            QD_CO_TRY(co_await findNodes());
            QD_CO_TRY(co_await turnPages(query, false));
            QD_CO_TRY(co_await printToEnd());
            if (isLast)
                break;
        }
        co_return {};
    }
};

/// For another Kubernetes, which has only the logs of current pods.
Task<> printCurrentRuns(
    Invocation *run, api::PodLogQuery query, LoggedServices services, int tail, Values values)
{
    QD_CO_TRY(require(
        !values.has("until") && !values.has("no-log-prefix"),
        "This cluster does not support --until and --no-log-prefix"));
    kubeclient::LogOptions options{
        .follow = values.has("follow"), .timestamps = values.has("timestamps"), .tailLines = tail};
    if (query.sinceUs > 0)
        options.sinceSeconds = int(std::clamp<qint64>(
            QDateTime::currentSecsSinceEpoch() - query.sinceUs / 1'000'000, 1, INT_MAX));
    std::vector<Task<>> logs;
    for (const QList<LoggedPod> &pods : std::as_const(services)) {
        for (const LoggedPod &pod : pods) {
            options.container = pod.container;
            if (!matchesWhole(pod.status, "Pending|.*(Creating|Init|Pull).*"))
                logs.push_back(printPodLogs(run, query.ns, {pod.name}, options));
        }
    }
    QD_CO_TRY(require(!logs.empty(), "No pod is running"));
    const auto all = runAllOrFail(std::move(logs));
    co_return co_await all;
}

/// Adds a service to `all`, and returns its parts that have a tail of their own: as under Docker,
/// each of several replicas.
QList<api::PodLogQuery> selectLogs(
    api::PodLogQuery &all, const QString &service, const QList<LoggedPod> &pods,
    bool includesPastPods)
{
    api::PodLogQuery part{.ns = all.ns, .sinceUs = all.sinceUs, .untilUs = all.untilUs};
    QList<api::PodLogQuery> replicas;
    for (const LoggedPod &pod : pods) {
        part.pods = QStringList(pod.name);
        all.pods += part.pods;
        replicas += part;
    }
    if (includesPastPods)
        part.workloads += service;
    all.workloads += part.workloads;
    return replicas.size() > 1 ? replicas : QList{part};
}

} // namespace

QList<Option> serviceLogOptions()
{
    return {
        {"follow", {}, "keep printing new lines", u'f'},
        {"tail", "N", "start with the last N lines of each service, or all", u'n'},
        {"timestamps", {}, "print each line's time", u't'},
        {"since", "TIME", "start at a time such as 2026-12-18T19:30:00Z, or 42m ago as 42m"},
        {"until", "TIME", "end at such a time"},
        {"current", {}, "leave out the pods that have been replaced"},
        {"no-log-prefix", {}, "do not print the pods' names"}};
}

Task<> printServiceLogs(Invocation *run, QString ns, LoggedServices services, Values values)
{
    const bool hasTail = values.has("tail") && values.text("tail") != u"all";
    if (hasTail && !matchesWhole(values.text("tail"), R"(\d{1,18})")) {
        run->wrongUsage("Invalid --tail; expected an integer or all");
        co_return {};
    }
    const int tail = hasTail ? int(qMin<qint64>(values.number("tail", 0), INT_MAX)) : -1;
    QD_CO_TRY_ASSIGN(since, logTimeOption(values, "since"));
    QD_CO_TRY_ASSIGN(until, logTimeOption(values, "until"));
    LogMerger logs{run, {.ns = ns, .sinceUs = *since, .untilUs = *until}};
    logs.services = services;
    QList<api::PodLogQuery> parts;
    for (const auto &[service, pods] : services.asKeyValueRange())
        parts += selectLogs(logs.query, service, pods, !values.has("current"));

    api::PodLogQuery first = logs.query;
    if (hasTail) { // only finds each node's last line
        first.newestFirst = true;
        first.limit = 1;
    }
    logs.outcome = co_await logs.findNodes();
    QD_CO_TRY(co_await logs.turnPages(first, true));
    if (!logs.outcome && lacksLogHistory(logs.outcome.error()))
        co_return co_await printCurrentRuns(run, logs.query, services, tail, values);
    if (hasTail)
        QD_CO_TRY(co_await logs.printTails(parts, tail));
    QD_CO_TRY(co_await logs.printToEnd());
    if (values.has("follow"))
        QD_CO_TRY(co_await logs.follow());
    for (const api::PodLogLine &line : std::as_const(logs.partialLines))
        logs.write(line);
    co_return logs.outcome;
}

} // namespace qd::cli
