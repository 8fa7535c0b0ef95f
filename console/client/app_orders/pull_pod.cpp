// SPDX-License-Identifier: GPL-3.0-or-later
// How a client pulls an image on any Kubernetes: with a pod whose command does not exist.
#include "console/client/app_orders/client_target.h"
#include "shared/formats/kube/pod.h"

namespace qd::deploy {
namespace {

constexpr std::chrono::seconds kMaxPullTime{1'800};

QJsonObject pullPodSpec(const ImageNeed &need)
{
    const QJsonObject model = podOf(need.workload);
    QJsonObject container{
        {"name", "pull"},
        {"image", need.image},
        {"imagePullPolicy", need.policy},
        {"command", QJsonArray{"/quarterdeck-only-pulls"}}};
    kube::setAt(container, "securityContext", containersOf(model).last().value("securityContext"));
    QJsonObject spec{
        {"containers", QJsonArray{container}},
        {"nodeName", need.nodes.first()},
        {"restartPolicy", "Never"},
        {"activeDeadlineSeconds", qint64(kMaxPullTime.count())}};
    for (const char *field :
         {"imagePullSecrets", "serviceAccountName", "securityContext", "tolerations"})
        kube::setAt(spec, field, kube::valueAt(kube::objectAt(model, "spec"), field));
    return spec;
}

} // namespace

Task<ImagePins> ClientTarget::pull(ImageNeed need)
{
    if (!m_pullObstacle.isEmpty())
        co_return fail(code::unsupported, m_pullObstacle);
    need.nodes.removeAll(QString());
    if (!need.restarts || need.nodes.isEmpty() || !need.previous.isEmpty())
        co_return ImagePins(); // nothing stops, or the node has the image
    QJsonObject manifest = referenceTo("Pod", namespaceOf(need.workload));
    kube::setAt(manifest, "metadata.generateName", "quarterdeck-pull-");
    manifest.insert(u"spec", pullPodSpec(need));
    const auto created = co_await write(Create, manifest);
    if (!created)
        co_return fail(code::unsupported, created.error().text());
    std::optional<Result<ImagePins>> outcome;
    for (const QDeadlineTimer deadline(kMaxPullTime); !outcome;) {
        co_await sleepFor(std::chrono::milliseconds(400));
        const auto found = co_await find(*created);
        const QJsonObject pod = found.value_or(*created);
        const QJsonObject state = kube::objectAt(containerStatusesOf(pod).value(0), "state");
        const QString reason = kube::stringAt(state, "waiting.reason");
        if (reason.contains(u"Image"))
            outcome = fail(kUnhealthy, statusOf(pod).text);
        else if (!state.isEmpty() && reason != u"ContainerCreating")
            outcome = ImagePins();
        else if (pod.isEmpty() || kube::isPodTerminal(pod) || deadline.hasExpired())
            outcome = fail(code::unsupported, nameOf(*created) + " did not start");
    }
    QD_CO_TRY(co_await erase(*created));
    co_return *outcome;
}

} // namespace qd::deploy
