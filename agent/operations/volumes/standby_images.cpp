// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/volumes/standby_images.h"

#include "agent/containers/images/image_service.h"
#include "agent/kube/kubelet/engine/pod_inputs.h"
#include "agent/operations/volumes/engine/drbd_state.h"
#include "shared/formats/kube/image_pins.h"

namespace qd::volumes {

using namespace kube;

StandbyImages::StandbyImages(const operations::Context &context)
    : m_context(context)
    , m_controller(
          context.runtime, {.name = "images for failovers",
                            .scope = operations::Scope::EveryNode,
                            .kinds = {kinds::kVolume},
                            .isRelevant =
                                [this](const Change &change) {
                                    return m_isPeer && change.kind() == Kind::Pod &&
                                           !kinds::claimsOf(change.object().json).isEmpty();
                                },
                            .delayMs = 1'000,
                            .backoff = Backoff(std::chrono::seconds(30), std::chrono::minutes(30)),
                            .needsQuorum = false,
                            .step = std::bind_front(&StandbyImages::decide, this)})
{
}

struct StandbyImages::Use {
    ObjectPtr pod; ///< null on a worker
    images::PullPolicy policy = images::PullPolicy::Missing;

    /// It changes when a deployment follows a moved tag.
    QString versionOf(const QString &image) const
    {
        return image + (pod ? imagePinsOf(pod->json).value(image).toString() : QString());
    }
};

void StandbyImages::decide(operations::Step &step)
{
    if (!m_context.images || !m_context.pods)
        return;
    const State &state = m_context.kubernetes.state();
    const auto dueMs = std::exchange(m_dueMs, {});
    QMap<QString, Use> needed;
    m_isPeer = false;
    for (const auto &[key, volume] : state.all(kinds::kVolume)) {
        const auto own = Assignment::of(*volume, m_context.agent.machineId);
        if (!own || own->isPrimary)
            continue;
        m_isPeer = true;
        for (const QString &image : own->record.images.value_or(QStringList()))
            needed.insert(image, {nullptr, images::PullPolicy::Missing});
        for (const ObjectPtr &pod : kinds::podsOfVolume(state, *volume)) {
            for (const QJsonObject &container : objectsAt(pod->json, "spec.initContainers") +
                                                    objectsAt(pod->json, "spec.containers")) {
                const bool isLocal = stringAt(container, "imagePullPolicy") == u"Never";
                needed.insert(
                    stringAt(container, "image"),
                    {pod, isLocal ? images::PullPolicy::Never : images::PullPolicy::Missing});
            }
        }
    }
    for (const auto &[image, use] : needed.asKeyValueRange()) {
        const QString version = use.versionOf(image);
        m_dueMs[version] = dueMs.value(version);
        if (m_dueMs[version] > step.monotonicMs)
            step.repeatIn(m_dueMs[version] - step.monotonicMs);
        else
            step.sustain(version, prepare(image, use));
    }
}

Task<> StandbyImages::prepare(QString image, Use use)
{
    constexpr qint64 recheckMs = 3'600'000;
    const QJsonObject pod = use.pod ? use.pod->json : QJsonObject();
    const auto credentials = kubelet::pullCredentials({m_context.kubernetes.state(), pod, {}, {}});
    const QString pin = imagePinsOf(pod).value(image).toString();
    QD_CO_TRY(co_await m_context.images->prepareWith(image, use.policy, credentials, pin));
    m_dueMs[use.versionOf(image)] = m_context.agent.clock.monotonicMs() + recheckMs;
    co_return {};
}

} // namespace qd::volumes
