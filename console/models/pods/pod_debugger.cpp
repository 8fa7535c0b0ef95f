// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/pods/pod_debugger.h"

namespace qd::models {
namespace {

constexpr int kNonRootUser = 65532;
constexpr const char *kDebugStatuses = "status.ephemeralContainerStatuses";

QJsonObject namedItem(const QJsonObject &pod, const char *list, const QJsonValue &name)
{
    for (const QJsonObject &item : kube::objectsAt(pod, list)) {
        if (item["name"] == name)
            return item;
    }
    return {};
}

} // namespace

QJsonObject debugContainerFor(const QJsonObject &pod, const QString &target, const QString &image)
{
    const QJsonObject status = namedItem(pod, "status.containerStatuses", target);
    // A crashed container has no processes to share.
    const QString shared = status["state"]["running"].isObject() ? target : QString();
    const QList<QJsonObject> earlier = kube::objectsAt(pod, "spec.ephemeralContainers");
    for (const QJsonObject &each : earlier) {
        const QJsonObject state = namedItem(pod, kDebugStatuses, each["name"]);
        if (each["image"] == image && each["targetContainerName"].toString() == shared &&
            !state["state"]["terminated"].isObject())
            return each;
    }
    QJsonObject security =
        kube::objectAt(namedItem(pod, "spec.containers", target), "securityContext");
    const QJsonValue common = pod["spec"]["securityContext"];
    if (security.value("runAsNonRoot").toBool(common["runAsNonRoot"].toBool()) &&
        common["runAsUser"].isUndefined())
        kube::setIfAbsent(
            security, "runAsUser", kube::integerAt(status, "user.linux.uid", kNonRootUser));
    return {
        {"name", QStringLiteral("qd-debug-%1").arg(earlier.size() + 1)},
        {"image", image},
        {"imagePullPolicy", "IfNotPresent"},
        {"command", QJsonArray{"sh", "-c", "trap exit TERM; sleep 2147483647 & wait"}},
        {"targetContainerName", shared},
        {"securityContext", security}};
}

void PodDebugger::setDetails(ObjectDetails *details)
{
    m_details = details;
    if (details)
        connect(details, &ObjectDetails::updated, this, &PodDebugger::update);
}

void PodDebugger::start(const QString &target, const QString &image)
{
    if (m_pod.isEmpty() || !m_details->model()->client())
        return reportFailure(tr("No pod is running."));
    const QJsonObject container = debugContainerFor(m_pod, target, image);
    m_starting = container["name"].toString();
    if (!namedItem(m_pod, "spec.ephemeralContainers", m_starting).isEmpty())
        return update();
    QJsonObject patch;
    kube::setAt(patch, "spec.ephemeralContainers", QJsonArray{container});
    const kubeclient::Request request{
        .method = "PATCH",
        .path = kubeclient::podPath(
            kube::stringAt(m_pod, "metadata.namespace"), kube::stringAt(m_pod, "metadata.name"),
            "ephemeralcontainers"),
        .contentType = kube::contentTypeOf(kube::PatchType::Strategic),
        .body = kube::toCompactJson(patch)};
    m_details->model()->client()->send(request).spawn(this, [this](const auto &written) {
        if (!written)
            reportFailure(written.error().text());
    });
    Q_EMIT changed();
}

void PodDebugger::update()
{
    const QString uid = kube::stringAt(std::exchange(m_pod, {}), "metadata.uid");
    const QVariant name = m_details->property("object").toMap().value("shellPod");
    for (const QJsonObject &pod : m_details->pods()) {
        if (name == kube::stringAt(pod, "metadata.name"))
            m_pod = pod;
    }
    if (uid != kube::stringAt(m_pod, "metadata.uid"))
        m_starting.clear();
    m_running.clear();
    for (const QJsonObject &status : kube::objectsAt(m_pod, kDebugStatuses)) {
        if (status["state"]["running"].isObject())
            m_running.append(status["name"].toString());
    }
    const QJsonValue state = namedItem(m_pod, kDebugStatuses, m_starting).value("state");
    const QJsonValue cause = state["waiting"].toObject(state["terminated"].toObject());
    const QString reason = cause["reason"].toString();
    if (!reason.isEmpty() && reason != u"ContainerCreating" && reason != u"PodInitializing")
        return reportFailure(cause["message"].toString(reason));
    const QString ready = state["running"].isObject() ? std::exchange(m_starting, {}) : QString();
    Q_EMIT changed();
    if (!ready.isEmpty())
        Q_EMIT started(ready);
}

void PodDebugger::reportFailure(const QString &why)
{
    m_starting.clear();
    Q_EMIT changed();
    Q_EMIT m_details->model()->failed(tr("Cannot start the debug container"), why);
}

} // namespace qd::models
