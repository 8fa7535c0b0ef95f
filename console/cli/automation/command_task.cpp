// SPDX-License-Identifier: GPL-3.0-or-later
// One run of a task that runs a command in a service.
#include "console/cli/automation/task_run.h"
#include "console/client/kube/exec.h"
#include "shared/base/invalid.h"
#include "shared/formats/kube/json.h"

#include <QDeadlineTimer>

namespace qd::cli {
namespace {

/// A deployment may be replacing the pods.
constexpr std::chrono::minutes kReadyPodWait{2};
constexpr std::chrono::seconds kReadyPodInterval{2};
constexpr qsizetype kMaxCommandLineBytes = 16 << 10;

/// A row of the operation `show`.
Task<QJsonObject> awaitReadyPod(const TaskRun *run)
{
    const QString name = run->task.services.value(0);
    for (const QDeadlineTimer deadline(kReadyPodWait); !deadline.hasExpired();) {
        QD_CO_TRY_ASSIGN(services, co_await run->services());
        QD_CO_TRY(require(services->contains(name), "The application no longer has " + name));
        const QJsonObject service = services->value(name);
        if (kube::boolAt(service, "stopped"))
            co_return fail(kTaskSkipped, "Skipped: " + name + " is stopped");
        for (const QJsonObject &pod : kube::objectsAt(service, "pods")) {
            if (kube::boolAt(pod, "ready") && kube::stringAt(pod, "status") == u"Running")
                co_return pod;
        }
        co_await sleepFor(kReadyPodInterval);
    }
    co_return fail(code::deadline, "No pod of " + name + " is ready");
}

} // namespace

Task<> runInService(const TaskRun *run)
{
    // Unlike a script, a command is not written to be repeated.
    QD_CO_TRY(require(
        run->job.run.attempt == 1, "Interrupted, and not repeated: " + run->job.run.message));
    QD_CO_TRY_ASSIGN(pod, co_await awaitReadyPod(run));
    QByteArray partial;
    QString lastLine;
    const auto take = [&](const QByteArray &bytes) {
        QByteArrayList lines = (partial + bytes).split('\n');
        partial = lines.last().size() > kMaxCommandLineBytes ? QByteArray() : lines.takeLast();
        for (const QByteArray &line : std::as_const(lines)) {
            lastLine = QString::fromUtf8(line);
            run->log(lastLine);
        }
    };
    const kubeclient::Exec exec(
        run->server, run->task.ns, kube::stringAt(*pod, "name"),
        {kube::stringsAt(*pod, "containers").value(0), run->task.command});
    QObject::connect(&exec, &kubeclient::Exec::output, take);
    auto finished = fromCallback<int>(
        [&exec](const auto &done) { QObject::connect(&exec, &kubeclient::Exec::finished, done); });
    const auto status = co_await finished;
    if (!partial.isEmpty())
        take("\n");
    QD_CO_TRY(status);
    co_return require(
        *status == 0, QStringLiteral("The command exited with status %1").arg(*status) +
                          (lastLine.isEmpty() ? "" : ": " + lastLine));
}

} // namespace qd::cli
