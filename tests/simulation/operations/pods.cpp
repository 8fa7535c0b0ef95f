// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/simulation/operations/pods.h"

#include "agent/host/trash/item_files.h"
#include "agent/kube/kubelet/engine/claimed_volume.h"
#include "agent/kube/kubelet/engine/compose_plan.h"
#include "agent/operations/volumes/assignment.h"
#include "shared/async/retry.h"
#include "shared/formats/kube/pod.h"
#include "tests/simulation/operations/agent.h"
#include "tests/simulation/operations/disk.h"

namespace qd::opsim {
namespace {

void runProgram(const Container &container)
{
    const DurableWrites durable;
    g_containerProgram(container);
}

void runContainer(const QString &uid)
{
    if (!containers().contains(uid))
        return;
    runProgram(containers().value(uid));
    after(2'000, currentProcess(), [uid] { runContainer(uid); });
}

class ModelKubelet final : public kube::kubelet::NodePods {
public:
    explicit ModelKubelet(Agent &agent)
        : m_agent(agent)
    {
        retry(std::chrono::seconds(1), &kube::Cache::sync, &agent.cache)
            .spawn(this, [this](const Result<void> &) {
                m_isSynced = true;
                m_controller.wake();
            });
    }

    bool usesClaim(const kube::Key &claim) const override
    {
        return std::ranges::any_of(ownPods(), [&claim](const kube::ObjectPtr &pod) {
            return kube::kinds::claimsOf(pod->json).contains(claim);
        });
    }

private:
    /// By UID: those of the API, and those that have a container.
    QMap<QString, kube::ObjectPtr> ownPods() const
    {
        QMap<QString, kube::ObjectPtr> pods = m_starting;
        for (const Container &container : std::as_const(containers())) {
            if (container.kernel->node == m_agent.process.node)
                pods.insert(container.pod->uid, container.pod);
        }
        for (const kube::ObjectPtr &pod : m_agent.cache.state().podsOnNode(m_agent.base.nodeName))
            pods.insert(pod->uid, pod);
        return pods;
    }

    void decide(operations::Step &step)
    {
        for (const kube::ObjectPtr &pod : m_isSynced ? ownPods() : m_starting) {
            if (pod->deleting || m_agent.cache.state().find(pod->key) != pod)
                step.act(pod->uid, stop(pod));
            else if (!containers().contains(pod->uid) || !kube::isPodReady(pod->json))
                step.act(pod->uid, start(pod));
        }
    }

    Task<> mount(kube::ObjectPtr pod)
    {
        const kube::State &state = m_agent.cache.state();
        const QString &directory = m_agent.config.paths.state;
        QD_CO_TRY_ASSIGN(claims, kube::kubelet::resolveClaims(state, pod->json, directory));
        Container container{pod, currentMachine().kernel};
        for (const kube::Key &claim : kube::kinds::claimsOf(pod->json)) {
            const kube::ObjectPtr volume = kube::kinds::boundVolumeOf(state, *state.find(claim));
            container.mounts.append(
                {claim.ns + u'/' + claim.name, volume->key.name,
                 kube::kinds::VolumePlace::of(volume->json).current,
                 volumes::directoryOf(directory, *volume)});
        }
        m_starting.insert(pod->uid, pod);
        co_await sleepBetween(10, 1'000);
        m_starting.remove(pod->uid);
        for (const kube::kubelet::ClaimedVolume &claim : *claims) {
            if (claim.isNew ? !QDir().mkpath(claim.path) : !QFileInfo::exists(claim.path))
                co_return fail(code::notFound, claim.path + " is missing");
        }
        containers().insert(pod->uid, container);
        trace("started " + pod->key.name);
        after(0, *container.kernel, [uid = pod->uid] { runContainer(uid); });
        co_return {};
    }

    Task<> start(kube::ObjectPtr pod)
    {
        const auto isRunningHere = [this](const QString &uid) {
            return containers().contains(uid) &&
                   containers()[uid].kernel->node == m_agent.process.node;
        };
        if (!containers().contains(pod->uid) &&
            kube::kubelet::hasStoppingPredecessor(m_agent.cache.state(), pod->json, isRunningHere))
            co_return fail(code::conflict, "Its predecessor is still stopping");
        if (!containers().contains(pod->uid))
            QD_CO_TRY(co_await mount(pod));
        const kube::Mutation report = [this](QJsonObject &json) {
            kube::setAt(json, "status.phase", "Running");
            kube::setIfAbsent(
                json, "status.podIP",
                QStringLiteral("10.244.%1.%2").arg(m_agent.process.node).arg(between(2, 250)));
            kube::setCondition(
                json, {{"type", "Ready"}, {"status", "True"}}, m_agent.kubernetes.nowMs());
            return Result<void>();
        };
        QD_CO_TRY(co_await m_agent.api->mutate(pod->key, pod->uid, report));
        co_return {};
    }

    Task<> stop(kube::ObjectPtr pod)
    {
        if (containers().contains(pod->uid)) {
            co_await sleepBetween(100, 4'000);
            runProgram(containers().take(pod->uid));
            trace("stopped " + pod->key.name);
        }
        const kube::DeleteOptions options{.gracePeriodSeconds = 0, .uid = pod->uid};
        QD_CO_TRY(co_await m_agent.api->remove(pod->key, options));
        co_return {};
    }

    [[noreturn]] static void unsupported() { violated("the kubelet's model lacks this call"); }
    Task<AttachmentPtr> logs(QString, QString, kube::LogOptions) override { unsupported(); }
    Task<AttachmentPtr> exec(QString, QString, kube::ExecOptions) override { unsupported(); }
    Result<QString> networkNamespace(const QString &) const override { unsupported(); }
    Task<QMap<QString, qd::containers::Counters>> counters(QString) override { unsupported(); }
    QString logFileError() const override { unsupported(); }
    void setAutonomy(kube::kubelet::Autonomy) override { unsupported(); }
    kube::kubelet::SavedPods savedPods() const override { unsupported(); }
    QList<QJsonObject> currentPods() const override { unsupported(); }
    Task<qint64>
    whilePaused(QList<kube::Key>, qint64, std::function<Task<>(QDeadlineTimer)>) override
    {
        unsupported();
    }

    Agent &m_agent;
    bool m_isSynced = false;
    QMap<QString, kube::ObjectPtr> m_starting;
    operations::Controller m_controller{
        m_agent.runtime,
        {.name = "kubelet",
         .scope = operations::Scope::EveryNode,
         .kinds = {kube::Kind::Pod},
         .needsQuorum = false,
         .reportsFailures = false,
         .step = std::bind_front(&ModelKubelet::decide, this)}};
};

} // namespace

QString Mount::path() const
{
    if (kube::kinds::isImageId(copy.id) || QFileInfo::exists(source))
        return source;
    const QString fenced = source.section(u'/', 0, -2) + "/.fenced/" + source.section(u'/', -1);
    return QFileInfo::exists(fenced) ? fenced : QString();
}

QMap<QString, Container> &containers()
{
    static QMap<QString, Container> running;
    running.removeIf(
        [](const QMap<QString, Container>::iterator &each) { return !each->kernel->isAlive; });
    return running;
}

std::unique_ptr<kube::kubelet::NodePods> startKubelet(Agent &agent)
{
    return std::make_unique<ModelKubelet>(agent);
}

} // namespace qd::opsim

QByteArray qd::trash::mountTable()
{
    QByteArray table = "1 0 0:1 / /\n";
    for (const opsim::Container &container : std::as_const(opsim::containers())) {
        for (const opsim::Mount &mount : container.mounts)
            table += "2 1 0:1 " + mount.path().toUtf8() + " /pod\n";
    }
    return table;
}
