// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/pods/pod_diagnosis.h"

#include "shared/formats/kube/pod.h"
#include "shared/formats/kube/pod_fault.h"

namespace qd::models {
namespace {

QString joinSentences(QStringList sentences)
{
    sentences.removeAll(QString());
    return sentences.join(u'\n');
}

QString terminationText(const kube::ContainerView &container)
{
    const auto end = container.lastEnd();
    if (!end)
        return container.waitingMessage;
    QString text =
        end->reason == QLatin1String("OOMKilled")
            ? PodDiagnosis::tr("Out of memory (OOMKilled), exit code %1.").arg(end->exitCode)
            : PodDiagnosis::tr("Exit code %1.").arg(end->exitCode);
    if (container.restarts == 1)
        text += u' ' + PodDiagnosis::tr("Restarted once.");
    else if (container.restarts > 1)
        text += u' ' + PodDiagnosis::tr("Restarted %1 times.").arg(container.restarts);
    return joinSentences({text, end->message.trimmed()});
}

PodDiagnosis describeFault(const kube::PodFault &fault)
{
    using kube::PodFault;
    const kube::ContainerView &container = fault.container;
    const QString &name = container.name;
    if (fault.kind == PodFault::Unschedulable)
        return {PodDiagnosis::tr("The pod cannot be scheduled"), fault.message};
    if (fault.kind == PodFault::Stopped)
        return {
            PodDiagnosis::tr("The pod stopped: %1")
                .arg(fault.reason.isEmpty() ? QStringLiteral("Failed") : fault.reason),
            fault.message, Tone::Bad};
    if (fault.kind == PodFault::Image)
        return {
            PodDiagnosis::tr("Cannot get the image %1").arg(container.image), fault.message,
            Tone::Bad};
    if (fault.kind == PodFault::CannotStart)
        return {
            PodDiagnosis::tr("Container %1 cannot start: %2").arg(name, fault.reason),
            fault.message, Tone::Bad};
    if (!fault.isCurrent)
        return {
            PodDiagnosis::tr("Container %1 was restarted after a failure").arg(name),
            terminationText(container), Tone::Neutral, name, true};
    const QString title = container.isBackingOff() ? PodDiagnosis::tr("Container %1 keeps exiting")
                                                   : PodDiagnosis::tr("Container %1 failed");
    return {title.arg(name), terminationText(container), Tone::Bad, name, container.isBackingOff()};
}

} // namespace

PodDiagnosis PodDiagnosis::of(const QJsonObject &pod, const QList<QJsonObject> &events)
{
    const QString phase = kube::stringAt(pod, "status.phase");
    if (phase == QLatin1String("Succeeded") ||
        !kube::stringAt(pod, "metadata.deletionTimestamp").isEmpty())
        return {};
    // A ready pod may be between two crashes, so the last one stays visible.
    const kube::PodFault fault = kube::faultOf(pod);
    if (fault.isCurrent || kube::isPodReady(pod))
        return fault.kind == kube::PodFault::None ? PodDiagnosis() : describeFault(fault);

    const auto warning = std::ranges::find(events, QLatin1String("Warning"), [](const auto &event) {
        return kube::stringAt(event, "type");
    });
    const QString lastWarning = warning == events.end() ? "" : kube::stringAt(*warning, "message");
    if (kube::stringAt(pod, "spec.nodeName").isEmpty()) {
        const QString why = kube::stringAt(kube::findCondition(pod, "PodScheduled"), "message");
        return why.isEmpty()
                   ? PodDiagnosis{tr("Waiting for the scheduler"), lastWarning, Tone::Busy}
                   : PodDiagnosis{tr("The pod cannot be scheduled"), why};
    }
    for (const kube::ContainerView &container : kube::containerViewsOf(pod)) {
        if (container.isRunning && !container.isReady)
            return {
                tr("Container %1 is running but not ready").arg(container.name),
                joinSentences({lastWarning, terminationText(container)}), Tone::Warn,
                container.name};
    }
    if (phase == QLatin1String("Pending"))
        return {
            tr("The pod is starting"), lastWarning,
            lastWarning.isEmpty() ? Tone::Busy : Tone::Warn};
    return {
        tr("The pod is not ready"),
        joinSentences({kube::stringAt(kube::findCondition(pod, "Ready"), "message"), lastWarning})};
}

} // namespace qd::models
