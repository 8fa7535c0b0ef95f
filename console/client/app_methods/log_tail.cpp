// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/app_methods/log_tail.h"

#include "console/client/app_methods/target.h"

#include <QRegularExpression>

namespace qd::applications {

QString serviceOfPod(QString pod)
{
    // What controllers add to a workload's name. Their random parts have no vowels.
    static const QRegularExpression suffix(R"((-[^aeiou-]{8,10})?-([^aeiou-]{5}|\d+)$)");
    return pod.remove(suffix);
}

Task<LogTail> readLogTail(session::Client *client, api::PodLogQuery query)
{
    const session::CallOptions options{.deadlineMs = 10'000};
    auto listing = fromFuture(session::call(*client, api::kPodLogNodes, {query.ns}, options));
    QD_CO_TRY_ASSIGN(nodes, co_await listing);
    LogTail tail;
    QList<QFuture<Result<api::PodLogPage>>> replies;
    query.newestFirst = true;
    for (const api::LogNode &node : nodes->items) {
        query.node = node.id;
        if (node.isDown)
            tail.warnings = QStringList(QObject::tr("Lines may be missing: a node is down"));
        else
            replies += session::call(*client, api::kPodLogs, query, options);
    }
    for (const auto &reply : std::as_const(replies)) {
        const auto page = co_await fromFuture(reply);
        if (page)
            std::ranges::copy(page->lines, std::front_inserter(tail.lines));
        else
            tail.warnings += QObject::tr("Lines may be missing: %1").arg(page.error().text());
    }
    std::ranges::stable_sort(tail.lines, {}, &api::PodLogLine::timeUs);
    tail.lines = tail.lines.last(qMin(tail.lines.size(), query.limit));
    for (api::PodLogLine &line : tail.lines)
        line.text.chop(line.text.endsWith("\r\n") ? 2 : line.text.endsWith('\n'));
    co_return tail;
}

Response lastLines(Target *target, LogsRequest request)
{
    QD_CO_TRY_ASSIGN(services, target->services());
    api::PodLogQuery query{.ns = target->ns, .limit = request.tail};
    QD_CO_TRY(require(query.limit <= api::kMaxLogPageLines, "Invalid tail; the maximum is 5000"));
    std::ranges::transform(*services, std::back_inserter(query.workloads), serviceNameOf);
    QD_CO_TRY_ASSIGN(tail, co_await readLogTail(&target->session, query));
    target->warnings += tail->warnings;
    QJsonArray items;
    for (const auto &[timeUs, pod, text] : tail->lines)
        items += QJsonObject{
            {"time", kube::formatTime(timeUs / 1000)},
            {"pod", pod},
            {"text", QString::fromUtf8(text)}};
    co_return QJsonObject{{"items", items}};
}

} // namespace qd::applications
