// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/pods/pod_diagnosis.h"

#include "shared/formats/kube/pod.h"

namespace qd::models {
namespace {

QString joinSentences(QStringList sentences)
{
    sentences.removeAll(QString());
    return sentences.join(u'\n');
}

QString terminationText(const QJsonObject &terminated, qint64 restarts)
{
    const qint64 code = kube::integerAt(terminated, "exitCode");
    QString text = kube::stringAt(terminated, "reason") == QLatin1String("OOMKilled")
                       ? PodDiagnosis::tr("Out of memory (OOMKilled), exit code %1.").arg(code)
                       : PodDiagnosis::tr("Exit code %1.").arg(code);
    if (restarts == 1)
        text += u' ' + PodDiagnosis::tr("Restarted once.");
    else if (restarts > 1)
        text += u' ' + PodDiagnosis::tr("Restarted %1 times.").arg(restarts);
    return joinSentences({text, kube::stringAt(terminated, "message").trimmed()});
}

PodDiagnosis diagnoseContainer(const QJsonObject &status, const QString &lastWarning)
{
    const QString name = kube::stringAt(status, "name");
    const QString reason = kube::stringAt(status, "state.waiting.reason");
    const QString message = kube::stringAt(status, "state.waiting.message");
    const qint64 restarts = kube::integerAt(status, "restartCount");
    const QJsonObject ended = kube::objectAt(status, "state.terminated");
    const QJsonObject endedBefore = kube::objectAt(status, "lastState.terminated");
    if (reason == QLatin1String("CrashLoopBackOff"))
        return {
            PodDiagnosis::tr("Container %1 keeps exiting").arg(name),
            endedBefore.isEmpty() ? message : terminationText(endedBefore, restarts), Tone::Bad,
            name, true};
    if (kube::integerAt(ended, "exitCode") != 0)
        return {
            PodDiagnosis::tr("Container %1 failed").arg(name), terminationText(ended, restarts),
            Tone::Bad, name};
    if (reason.contains(QLatin1String("Image")))
        return {
            PodDiagnosis::tr("Cannot get the image %1").arg(kube::stringAt(status, "image")),
            message, Tone::Bad};
    if (!reason.isEmpty() && reason != QLatin1String("ContainerCreating") &&
        reason != QLatin1String("PodInitializing"))
        return {
            PodDiagnosis::tr("Container %1 cannot start: %2").arg(name, reason), message,
            Tone::Bad};
    if (kube::valueAt(status, "state.running").isObject() && !kube::boolAt(status, "ready"))
        return {
            PodDiagnosis::tr("Container %1 is running but not ready").arg(name),
            joinSentences(
                {lastWarning,
                 endedBefore.isEmpty() ? QString() : terminationText(endedBefore, restarts)}),
            Tone::Warn, name};
    return {};
}

/// A ready pod may be between two crashes, so the last one stays visible.
PodDiagnosis earlierFailure(const QJsonObject &pod)
{
    for (const QJsonObject &status : kube::objectsAt(pod, "status.containerStatuses")) {
        const QJsonObject ended = kube::objectAt(status, "lastState.terminated");
        const QString name = kube::stringAt(status, "name");
        if (kube::integerAt(ended, "exitCode") != 0)
            return {
                PodDiagnosis::tr("Container %1 was restarted after a failure").arg(name),
                terminationText(ended, kube::integerAt(status, "restartCount")), Tone::Neutral,
                name, true};
    }
    return {};
}

} // namespace

PodDiagnosis PodDiagnosis::of(const QJsonObject &pod, const QList<QJsonObject> &events)
{
    const QString phase = kube::stringAt(pod, "status.phase");
    if (phase == QLatin1String("Succeeded") ||
        !kube::stringAt(pod, "metadata.deletionTimestamp").isEmpty())
        return {};
    if (kube::isPodReady(pod))
        return earlierFailure(pod);
    const auto warning = std::ranges::find(events, QLatin1String("Warning"), [](const auto &event) {
        return kube::stringAt(event, "type");
    });
    const QString lastWarning = warning == events.end() ? "" : kube::stringAt(*warning, "message");
    if (const QString reason = kube::stringAt(pod, "status.reason"); !reason.isEmpty())
        return {
            tr("The pod stopped: %1").arg(reason), kube::stringAt(pod, "status.message"),
            Tone::Bad};
    if (kube::stringAt(pod, "spec.nodeName").isEmpty()) {
        const QString why = kube::stringAt(kube::findCondition(pod, "PodScheduled"), "message");
        return why.isEmpty()
                   ? PodDiagnosis{tr("Waiting for the scheduler"), lastWarning, Tone::Busy}
                   : PodDiagnosis{tr("The pod cannot be scheduled"), why};
    }
    PodDiagnosis first;
    for (const QJsonObject &status : kube::objectsAt(pod, "status.initContainerStatuses") +
                                         kube::objectsAt(pod, "status.containerStatuses")) {
        PodDiagnosis found = diagnoseContainer(status, lastWarning);
        if (found.tone == Tone::Bad)
            return found;
        if (first.title.isEmpty())
            first = found;
    }
    if (!first.title.isEmpty())
        return first;
    if (phase == QLatin1String("Pending"))
        return {
            tr("The pod is starting"), lastWarning,
            lastWarning.isEmpty() ? Tone::Busy : Tone::Warn};
    return {
        tr("The pod is not ready"),
        joinSentences({kube::stringAt(kube::findCondition(pod, "Ready"), "message"), lastWarning})};
}

} // namespace qd::models
