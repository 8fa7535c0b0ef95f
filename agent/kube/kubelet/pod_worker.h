// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/images/image_service.h"
#include "agent/containers/native/instance.h"
#include "agent/containers/native/native_runtime.h"
#include "agent/kube/core/context.h"
#include "agent/kube/kubelet/csi_volumes.h"
#include "agent/kube/kubelet/docker_socket.h"
#include "agent/kube/kubelet/engine/pod_machine.h"
#include "agent/kube/kubelet/image_volumes.h"
#include "agent/kube/kubelet/node_pods.h"
#include "agent/kube/kubelet/pod_pauses.h"
#include "agent/kube/kubelet/token_source.h"
#include "shared/async/shared_tasks.h"
#include "shared/base/single_shot_timer.h"

namespace qd::kube::kubelet {

/// Holds the PID namespace for shareProcessNamespace. No container of a spec can have this name.
inline const QString kPauseContainer = QStringLiteral("POD");

class DeviceManager;
class PodWorker;

/// By UID.
using PodWorkers = std::map<QString, std::unique_ptr<PodWorker>>;

/// What the workers of a node share. It outlives them.
struct NodeServices {
    Context context;
    nativeruntime::NativeRuntime &runtime;
    images::ImageService &images;
    /// Why no pod may start; usually empty.
    std::function<QString()> hold;
    TokenSource tokens;
    DockerHandler dockerView;
    /// The cache has been current once since the agent started.
    bool isSynced = false;
    const PodWorkers *workers = nullptr;
    DeviceManager *devices = nullptr;
    Autonomy autonomy = {};
    std::shared_ptr<CsiVolumes> csiVolumes = CsiVolumes::create(context, runtime, tokens);
    std::shared_ptr<PodPauses> pauses = std::make_shared<PodPauses>(runtime);
};

/// Drives the PodMachine of one pod: performs its actions, and stores and reports its status.
class PodWorker : public QObject {
    Q_OBJECT
public:
    /// Takes over whatever exists of the pod on this node.
    PodWorker(NodeServices &node, const QJsonObject &pod);

    const Key &key() const { return m_key; }
    const PodMachine &machine() const { return m_machine; }
    /// Null if the pod has none.
    const nativeruntime::NetworkSandbox *sandbox() const
    {
        return m_sandboxId.isEmpty() ? nullptr : m_sandbox.get();
    }
    /// What this agent has learned, over what the checkpoint has.
    SavedPod savedPod() const;

    void update(const QJsonObject &pod);
    /// The pod's object is gone: stops it and removes everything.
    void orphan();
    void evict(const QString &message);
    /// A ConfigMap or Secret that the pod refers to has changed, or the hold has ended.
    void noteInputChange();
    /// A Service or EndpointSlice of its namespace has changed.
    void noteServiceChange();
    /// The CA has been replaced, which has invalidated the tokens.
    void noteAuthorityChange();
    /// Another pod has finished, or the devices have changed.
    void noteFreeResources();
    /// Takes a step soon.
    void schedule();

Q_SIGNALS:
    /// Its status or its tokens have changed.
    void changed();
    /// PodMachine::isFinished() has become true.
    void finished();
    /// Nothing is left of an orphan.
    void removed();

private:
    void advance();
    std::optional<Observation> observe();
    void maintainVolumes();
    void startOnce(TaskHandle &handle, Task<> task);
    Result<void> admit();
    Result<void> checkConfinement(const QJsonObject &container) const;
    Task<> perform(Action action);
    Task<ClaimedVolumes> awaitClaims();
    Task<> createSandbox();
    Task<> createSlice();
    Task<> weighAdoptedRuns();
    bool waitsForDiskSpace() const;
    Task<> releaseSandbox(bool keepsData);
    Task<> trashEmptyDirs();
    Task<> pull(QJsonObject container);
    Task<> pullPinned(QString container, QString image, QString pin, bool mayPull);
    Task<> start(Action action);
    Task<> fillVolumes(QString imageRoot, QList<VolumeMount> mounts, VolumeDirectories kept);
    Task<> prepareImageVolumes(QString imageRoot, Action start, ContainerPlan *plan);
    Task<> useOwnClaim(bool isRunning);
    Task<> useOwnClaimWhileRunning();
    Task<> reportEmptyNodePaths();
    Task<> startPause();
    Task<> removePause();
    Task<QString> pidNamespaceOf(QString container);
    Task<> removeRun(QString id);
    Task<> readMessage(QString runId, bool fallsBackToLog);
    Task<> fetchTokens(bool withMissing);
    Task<> renewTokens();
    Task<> refreshVolumes();
    Task<> save();
    Task<> report();
    Task<> removeAll();
    Task<> shortenDrain();
    Task<> releaseNetwork();
    Task<> releaseRemainingNetwork();
    Task<> awaitNoClients(QString namespacePath);

    // pod_compose.cpp
    Task<> addDockerResolver();
    Task<> applyFixedAddresses();
    Task<> followFixedAddresses();
    Result<void> applyComposeOptions(ContainerPlan &plan) const;
    Task<> addNamedGroups(QString imageRoot, ContainerPlan *plan);
    void applyComposeAppArmor(nativeruntime::Launch &launch) const;
    Result<nativeruntime::SandboxAccess> networkAccess() const;
    void followSharedNetwork();
    void serveDockerSocket();

    const nativeruntime::Instance *runningInstance(const QString &container) const;
    bool usesCheckpoint() const;
    const State &objects() const;
    bool useSavedImage(const QString &container, const QString &image);
    bool needsReport() const;
    bool needsDeletion() const;
    bool isNodeLost() const;
    QJsonObject storedForm() const;
    PodInputs inputs() const;
    QString lastApiAddress(const QString &container) const;
    Result<void> project(Projections &projections) const;
    std::unique_ptr<nativeruntime::NetworkSandbox> makeSandbox() const;
    void record(const PodEvent &event) const;
    void recordStart(const nativeruntime::Record &run) const;
    void reportFailedRuns(const Observation &observation) const;

    NodeServices &m_node;
    nativeruntime::Services &m_services;
    const QString m_uid;
    const Key m_key;
    const PodPaths m_paths;
    const bool m_usesHostNetwork;
    PodMachine m_machine;
    TokenSchedule m_tokens;
    std::unique_ptr<nativeruntime::NetworkSandbox> m_sandbox;
    QString m_sandboxId;
    const qint64 m_firstReportMs;                  ///< for the phase Pending; monotonic
    QMap<QString, images::UnpackedImage> m_pulled; ///< by container, from Pull to Start
    /// The termination messages by run; without a value while one is being read.
    QMap<QString, std::optional<QString>> m_messages;
    QJsonObject m_saved;
    bool m_areVolumesStale = true;
    bool m_areAddressesStale = true;
    bool m_isAdmitted = false;
    bool m_hasFailedAdmission = false;
    bool m_needsClaim = false;
    bool m_hasTriedSavedAddress = false;
    bool m_isDeletionSent = false;
    bool m_hasSharedNetwork = true;
    QString m_disconnectedRun;
    DockerSocket m_dockerSocket;
    QByteArray m_addressRules; ///< as installed in the sandbox; empty if unknown
    SingleShotTimer m_networkTimer{[this] { followSharedNetwork(); }};
    SingleShotTimer m_timer{[this] { advance(); }};
    SingleShotTimer m_renewalTimer{[this] { advance(); }};
    SharedTasks<void> m_pauseStarts;
    TaskHandle m_addressing;
    TaskHandle m_renewing;
    TaskHandle m_refreshing;
    TaskHandle m_saving;
    TaskHandle m_reporting;
    TaskHandle m_removing;
    QObject m_tasks; ///< last, so that the tasks are cancelled first
};

} // namespace qd::kube::kubelet
