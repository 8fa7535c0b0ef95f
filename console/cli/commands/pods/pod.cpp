// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/formats/kube/pod.h"
#include "console/cli/commands/pods/pod_table.h"
#include "console/cli/core/stale_output.h"
#include "console/cli/core/workload_output.h"
#include "console/cli/engine/rolling_update.h"
#include "console/client/api/quorum_watch.h"
#include "console/client/kube/client.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/status.h"
#include "shared/formats/kube/yaml.h"
#include "shared/formats/unitfile/time_span.h"
#include "shared/os/text_file.h"

#include <QDeadlineTimer>

namespace qd::cli {
namespace {

using std::chrono::milliseconds;

/// Empty if it is invalid, which ends the run.
QString namespaceOption(Invocation &run, const QString &fallback)
{
    QString ns = run.values().has("namespace") ? run.values().text("namespace") : fallback;
    if (kube::isDnsLabel(ns))
        return ns;
    run.wrongUsage(QStringLiteral("Invalid namespace \"%1\"").arg(ns));
    return {};
}

void listPods(Invocation &run)
{
    const bool isAll = run.values().has("all-namespaces");
    if (isAll && run.values().has("namespace"))
        return run.wrongUsage("--namespace and --all-namespaces cannot be combined");
    const QString ns = isAll ? QString() : namespaceOption(run, "default");
    if (run.isOver())
        return;
    const kubeclient::Client client(kubeclient::sessionTransport(run.client()));
    client.list(kube::resourceOf(kube::Kind::Pod), {ns, run.values().text("selector")})
        .spawn(&run, [&run](const Result<kubeclient::Listing> &listing) {
            if (!listing)
                return run.fail(listing.error());
            QJsonArray items;
            for (const QJsonObject &pod : listing->items)
                items.append(pod);
            if (run.json())
                run.out().json(
                    {{"revision", listing->resourceVersion.toLongLong()}, {"items", items}});
            else
                printPods(run, listing->items);
            run.finish();
        });
}

struct UpdateJob {
    RollingUpdate update;
    kubeclient::WriteOptions options;
    milliseconds period;
    milliseconds pollInterval;
    milliseconds timeout;
};

Task<kubeclient::Written> writeUpdateStep(
    const kubeclient::Client &client, const UpdateStep &step,
    const kubeclient::WriteOptions &options)
{
    if (step.action == UpdateStep::Action::Create)
        return client.create(step.controller, options);
    if (step.action == UpdateStep::Action::Replace)
        return client.replace(step.controller, options);
    const QJsonObject metadata = kube::objectAt(step.controller, "metadata");
    const QJsonObject body{
        {"propagationPolicy", step.action == UpdateStep::Action::Delete ? "Background" : "Orphan"},
        {"preconditions", QJsonObject{{"resourceVersion", metadata.value(u"resourceVersion")}}}};
    return client.send(
        {.method = "DELETE",
         .path = kube::resourceOf(kube::Kind::ReplicationController)
                     .path(options.ns, kube::stringAt(metadata, "name")),
         .contentType = "application/json",
         .body = kube::toCompactJson(body)});
}

Task<> runRollingUpdate(Invocation *run, UpdateJob job)
{
    const kubeclient::Client client(kubeclient::sessionTransport(run->client()));
    const kubeclient::Query query{job.options.ns};
    QDeadlineTimer deadline(job.timeout);
    bool periodHasPassed = false;
    for (bool isFirst = true; !run->isOver(); isFirst = false) {
        const auto listing =
            co_await client.list(kube::resourceOf(kube::Kind::ReplicationController), query);
        QD_CO_TRY(listing);
        const QString partner = updateInProgress(job.update.oldName, listing->items);
        if (!isFirst && partner.isEmpty())
            co_return fail(code::conflict, "Another client has ended the update");
        QD_CO_TRY_ASSIGN(step, nextUpdateStep(job.update, listing->items));
        if (job.options.dryRun && !partner.isEmpty())
            co_return fail(code::conflict, "--dry-run cannot preview an update in progress");
        if (isFirst && !partner.isEmpty() && !job.update.rollback)
            run->out().line("Continuing update with existing controller " + partner + u'.');
        if (step->action == UpdateStep::Action::Wait) {
            if (deadline.hasExpired())
                co_return fail(
                    code::conflict,
                    "Timed out: " + step->message + ". Repeat the command to continue");
            co_await sleepFor(job.pollInterval);
            continue;
        }
        if (step->afterPeriod && !std::exchange(periodHasPassed, true)) {
            co_await sleepFor(job.period);
            deadline.setRemainingTime(job.timeout);
            continue; // the new pods may have failed in the meantime
        }
        const auto written = co_await writeUpdateStep(client, *step, job.options);
        if (!written && kube::hasReason(written.error(), "Conflict") && !partner.isEmpty())
            continue;
        QD_CO_TRY(written);
        if (step->action == UpdateStep::Action::Create)
            printWarnings(run->out(), written->warnings);
        if (job.options.dryRun) {
            run->out().bytes(kube::toYaml(step->controller).toUtf8());
            break;
        }
        for (const QString &line : {step->message, step->resultName}) {
            if (!line.isEmpty())
                run->out().line(line);
        }
        if (!step->resultName.isEmpty())
            break;
        periodHasPassed = false;
        deadline.setRemainingTime(job.timeout);
    }
    co_return {};
}

/// An invalid value ends the run.
milliseconds durationOption(Invocation &run, const QString &option, const QString &fallback)
{
    constexpr quint64 maxDuration = 86'400 * unitfile::kSecond;
    const QString text = run.values().has(option) ? run.values().text(option) : fallback;
    const auto span = unitfile::parseTimeSpan(text);
    if (!span || *span > maxDuration)
        run.wrongUsage(QStringLiteral("Invalid --%1 \"%2\"; expected a time such as 10s, up to 24h")
                           .arg(option, text));
    return milliseconds(span.value_or(0) / 1000);
}

Result<QJsonObject> readControllerFile(const QString &path)
{
    QD_TRY_ASSIGN(text, readTextFileOrStdin(path, kube::kMaxManifestBytes));
    const auto documents = kube::parseYamlDocuments(*text);
    if (!documents)
        return fail(documents.error().during("Cannot read " + path));
    if (documents->size() != 1)
        return fail(code::badInput, path + " must contain exactly one object");
    return documents->first();
}

/// Empty if the options fit together.
QString updateUsageProblem(const Values &values)
{
    const bool hasFile = values.has("filename");
    const bool hasImage = values.has("image");
    if (hasFile && hasImage)
        return "--filename and --image can not both be specified";
    if (!hasFile && !hasImage && !values.has("rollback"))
        return "Must specify --filename or --image for new controller";
    if (!hasImage && (values.has("NEW") || values.has("deployment-label-key")))
        return "NEW and --deployment-label-key need --image";
    return values.has("rollback") && values.has("dry-run")
               ? "--rollback and --dry-run cannot be combined"
               : "";
}

void rollingUpdate(Invocation &run)
{
    const Values &values = run.values();
    if (const QString problem = updateUsageProblem(values); !problem.isEmpty())
        return run.wrongUsage(problem);
    UpdateJob job{
        .period = durationOption(run, "update-period", "1m"),
        .pollInterval = std::max(durationOption(run, "poll-interval", "1s"), milliseconds(10)),
        .timeout = durationOption(run, "timeout", "5m")};
    job.update.oldName = values.text("OLD");
    job.update.newName = values.text("NEW");
    job.update.image = values.text("image");
    job.update.rollback = values.has("rollback");
    job.update.waitsForReadiness = !values.has("ignore-readiness");
    if (values.has("deployment-label-key"))
        job.update.labelKey = values.text("deployment-label-key");
    if (values.has("filename")) {
        const auto manifest = readControllerFile(values.text("filename"));
        if (!manifest)
            return run.fail(manifest.error());
        job.update.manifest = *manifest;
    }
    const QString declared = kube::stringAt(job.update.manifest, "metadata.namespace");
    job.options.ns = namespaceOption(run, declared.isEmpty() ? "default" : declared);
    job.options.dryRun = values.has("dry-run");
    if (!declared.isEmpty() && declared != job.options.ns)
        run.wrongUsage("The file's namespace, " + declared + ", differs from --namespace");
    if (run.isOver())
        return;
    runRollingUpdate(&run, job).spawn(
        &run, [&run](const Result<void> &done) { done ? run.finish() : run.fail(done.error()); });
}

} // namespace

void printPods(Invocation &run, const QList<QJsonObject> &pods)
{
    const qsizetype firstColumn = run.values().has("all-namespaces") ? 0 : 1;
    Table table(
        QStringList{"NAMESPACE", "NAME", "READY", "STATUS", "RESTARTS", "AGE", "IP", "NODE"}.mid(
            firstColumn));
    const qint64 now = QDateTime::currentMSecsSinceEpoch();
    for (const QJsonObject &pod : pods) {
        const kube::PodSummary summary = kube::summarizePod(pod);
        const bool isHealthy = summary.status == u"Running" && kube::isPodReady(pod);
        const auto created = kube::parseTime(kube::stringAt(pod, "metadata.creationTimestamp"));
        const QList<Cell> row{
            kube::stringAt(pod, "metadata.namespace"),
            kube::stringAt(pod, "metadata.name"),
            QStringLiteral("%1/%2").arg(summary.readyContainers).arg(summary.containers),
            stateCell(
                summary.status, isHealthy ? Tone::Good : Tone::Plain, {},
                session::stalenessOf(run.client())),
            summary.restarts,
            kube::formatAge(now - created.value_or(now)),
            kube::stringAt(pod, "status.podIP"),
            kube::stringAt(pod, "spec.nodeName")};
        table.add(row.mid(firstColumn));
    }
    table.print(run.out());
}

QD_COMMAND(650)
QList<Applet> podApplets()
{
    const Option ns = singleOption("namespace", "NAME", "the namespace (default: default)", u'n');
    Applet list;
    list.words = QStringList{"pod", "list"};
    list.summary = "List pods.";
    list.options = {
        ns,
        {"all-namespaces", {}, "list the pods of all namespaces", u'A'},
        singleOption("selector", "LABELS", "only pods with these labels, e.g. app=web", u'l')};
    list.examples = QStringList{"qdctl pod list -A", "qdctl pod list -l app=web"};
    list.run = listPods;

    Applet update;
    update.words = QStringList{"pod", "rolling-update"};
    update.summary = "Replace the pods of a ReplicationController one at a time.";
    update.details =
        "Adds a pod to a new controller, waits until it is ready and the update period has\n"
        "passed, then removes a pod from the old one. The update stops if this command is\n"
        "interrupted: repeat the command to continue, or use --rollback.";
    update.arguments = {
        {"OLD", "the existing controller"},
        {"NEW", "with --image, a new name for the controller", Argument::Count::Optional}};
    update.options = {
        singleOption("filename", "FILE", "the new controller as YAML or JSON; - for stdin", u'f'),
        singleOption("image", "IMAGE", "change only the image"),
        ns,
        singleOption("update-period", "TIME", "wait before removing each old pod (default: 1m)"),
        singleOption("timeout", "TIME", "maximum wait for the pods of each step (default: 5m)"),
        singleOption("poll-interval", "TIME", "time between status checks (default: 1s)"),
        singleOption(
            "deployment-label-key", "KEY", "label that --image adds (default: deployment)"),
        {"ignore-readiness", {}, "wait only until pods exist, not until they are ready"},
        {"rollback", {}, "reverse an update in progress"},
        {"dry-run", {}, "only validate and print the new controller"}};
    update.examples = QStringList{
        "qdctl pod rolling-update web-v1 -f web-v2.yaml --update-period 10s",
        "qdctl pod rolling-update web --image nginx:1.27",
        "qdctl pod rolling-update web --rollback"};
    update.exits = QStringList{"1 the update was refused or timed out"};
    update.json = false;
    update.run = rollingUpdate;
    return {list, update};
}

} // namespace qd::cli
