// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/applets.h"
#include "console/cli/core/container_options.h"
#include "console/cli/core/workload_output.h"
#include "console/client/kube/client.h"
#include "shared/formats/kube/labels.h"
#include "shared/protocol/api/methods/health.h"

#include <climits>

namespace qd::cli {
namespace {

/// Runs another command in place of this one.
void delegateLogs(Invocation &run, const QStringList &words)
{
    const CommandLine line = parse(words, applets());
    if (line.kind != CommandLine::Kind::Run)
        return run.wrongUsage(line.complaint.isEmpty() ? "Invalid name" : line.complaint);
    Invocation *const other =
        run.keep(std::make_unique<Invocation>(line, run.out(), &run.client()));
    QObject::connect(other, &Invocation::finished, &run, &Invocation::finish);
    run.onInterrupt([other] { other->interrupt(); });
    line.applet->run(*other);
}

void printPodLog(Invocation &run, const QString &pod)
{
    const Values &values = run.values();
    const QString ns = values.has("namespace") ? values.text("namespace") : "default";
    if (!kube::isDnsLabel(ns) || !kube::isDnsSubdomain(pod))
        return run.wrongUsage(QStringLiteral("Invalid pod name \"%1/%2\"").arg(ns, pod));
    const kubeclient::Client client(kubeclient::sessionTransport(run.client()));
    const kubeclient::Stream *const stream = run.keep(client.logs(
        ns, pod,
        {.container = values.text("container"),
         .follow = values.has("follow"),
         .previous = values.has("previous"),
         .tailLines = int(qMin<qint64>(values.number("lines", -1), INT_MAX))}));
    QObject::connect(stream, &kubeclient::Stream::received, &run, [&run](const QByteArray &bytes) {
        run.out().bytes(bytes);
        finishIfOutputFailed(run);
    });
    QObject::connect(stream, &kubeclient::Stream::ended, &run, [&run](const Error &error) {
        error.code.isEmpty() ? run.finish() : run.fail(error);
    });
    if (values.has("follow"))
        run.onInterrupt([&run] { run.finish(); });
}

void printLogOf(Invocation &run, const QString &kind, const QString &name)
{
    const Values &values = run.values();
    const QStringList foreign = kind == u"pod" ? QStringList{"node"}
                                : kind == u"app"
                                    ? QStringList{"node", "container", "previous"}
                                    : QStringList{"namespace", "container", "previous"};
    for (const QString &option : foreign) {
        if (values.has(option))
            return run.wrongUsage(QStringLiteral("--%1 does not apply to a %2").arg(option, kind));
    }
    if (kind == u"pod")
        return printPodLog(run, name);
    const bool isUnit = kind == u"unit";
    QStringList words = isUnit ? QStringList{"journal"} : QStringList{kind, "logs"};
    if (values.has("namespace"))
        words.append("--namespace=" + values.text("namespace"));
    if (values.has("follow"))
        words.append("--follow");
    if (values.has("lines"))
        words.append((isUnit ? "--lines=" : "--tail=") + values.text("lines"));
    if (values.has("node"))
        words.append("--node=" + values.text("node"));
    delegateLogs(run, words + (isUnit ? QStringList{"--unit=" + name} : QStringList{"--", name}));
}

/// A name without a type is that of an application if there is one, and no fleet unit has it.
void printWorkloadLog(Invocation &run)
{
    const QString target = run.values().text("TARGET");
    const qsizetype slash = target.indexOf(u'/');
    const QString kind = slash < 0 ? "unit" : target.first(slash);
    const QString name = target.mid(slash + 1);
    if (name.isEmpty() || !QStringList{"unit", "app", "pod", "container"}.contains(kind))
        return run.wrongUsage(
            QStringLiteral("Invalid target \"%1\"; expected UNIT, APP, pod/NAME or container/NAME")
                .arg(target));
    const auto isGiven = [&run](const char *option) { return run.values().has(option); };
    if (slash >= 0 || !kube::isDnsLabel(name) ||
        std::ranges::any_of(std::array{"node", "container", "previous"}, isGiven))
        return printLogOf(run, kind, name);

    run.settle(
        run.call(api::kClusterStates, {}, {15'000, {}}),
        [&run, name](const Result<api::Items<ObjectState>> &reply) {
            const QList<ObjectState> rows = reply ? reply->items : QList<ObjectState>();
            const auto has = [&rows](const char *type, const QString &wanted) {
                return std::ranges::any_of(rows, [&](const ObjectState &row) {
                    return row.kind == QLatin1String(type) && row.name == wanted;
                });
            };
            const bool isApplication = has("application", name) && !has("unit", name + ".service");
            printLogOf(run, isApplication ? "app" : "unit", name);
        });
}

} // namespace

QD_COMMAND(710)
Applet logsApplet()
{
    return {
        .words = {"logs"},
        .summary = "Print the log of a unit, application, pod or container.",
        .details = "For more options on a unit's log, use `qdctl journal`.",
        .arguments = {{"TARGET", "UNIT, APP, app/NAME, pod/NAME or container/NAME"}},
        .options =
            {{"follow", {}, "keep printing new lines", u'f'},
             {"lines", "N", "start with the last N lines", u'n', {}, true},
             singleOption("node", "NAME", "unit or container: only on this node"),
             singleOption("namespace", "NAME", "of an application, or of a pod (default: default)"),
             singleOption("container", "NAME", "pod: one of its containers", u'c'),
             {"previous", {}, "pod: the log from before the last restart", u'p'}},
        .examples =
            {"qdctl logs -f hello.service", "qdctl logs shop", "qdctl logs pod/web-1 --previous",
             "qdctl logs container/db -n 20"},
        .exits = {"0 success, or --follow was interrupted by Ctrl+C"},
        .json = false,
        .run = printWorkloadLog};
}

} // namespace qd::cli
