// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/applets.h"
#include "console/cli/core/container_options.h"
#include "console/cli/core/workload_output.h"
#include "console/client/kube/client.h"
#include "shared/formats/kube/labels.h"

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

void printWorkloadLog(Invocation &run)
{
    const Values &values = run.values();
    const QString target = values.text("TARGET");
    const qsizetype slash = target.indexOf(u'/');
    const QString kind = slash < 0 ? "unit" : target.first(slash);
    const QString name = target.mid(slash + 1);
    if (name.isEmpty() || !QStringList{"unit", "pod", "container"}.contains(kind))
        return run.wrongUsage(
            QStringLiteral("Invalid target \"%1\"; expected UNIT, pod/NAME or container/NAME")
                .arg(target));
    const QStringList foreign =
        kind == u"pod" ? QStringList{"node"} : QStringList{"namespace", "container", "previous"};
    for (const QString &option : foreign) {
        if (values.has(option))
            return run.wrongUsage(QStringLiteral("--%1 does not apply to a %2").arg(option, kind));
    }
    if (kind == u"pod")
        return printPodLog(run, name);
    const bool isUnit = kind == u"unit";
    QStringList words = isUnit ? QStringList{"journal"} : QStringList{"container", "logs"};
    if (values.has("follow"))
        words.append("--follow");
    if (values.has("lines"))
        words.append((isUnit ? "--lines=" : "--tail=") + values.text("lines"));
    if (values.has("node"))
        words.append("--node=" + values.text("node"));
    delegateLogs(run, words + (isUnit ? QStringList{"--unit=" + name} : QStringList{"--", name}));
}

} // namespace

QD_COMMAND(710)
Applet logsApplet()
{
    return {
        .words = {"logs"},
        .summary = "Print the log of a unit, pod or container.",
        .details = "For more options on a unit's log, use `qdctl journal`.",
        .arguments = {{"TARGET", "UNIT, pod/NAME or container/NAME"}},
        .options =
            {{"follow", {}, "keep printing new lines", u'f'},
             {"lines", "N", "start with the last N lines", u'n', {}, true},
             singleOption("node", "NAME", "unit or container: only on this node"),
             singleOption("namespace", "NAME", "pod: its namespace (default: default)"),
             singleOption("container", "NAME", "pod: one of its containers", u'c'),
             {"previous", {}, "pod: the log from before the last restart", u'p'}},
        .examples =
            {"qdctl logs -f hello.service", "qdctl logs pod/web-1 --previous",
             "qdctl logs container/db -n 20"},
        .exits = {"0 success, or --follow was interrupted by Ctrl+C"},
        .json = false,
        .run = printWorkloadLog};
}

} // namespace qd::cli
