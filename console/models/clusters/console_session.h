// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "connector.h"
#include "console/models/common/log_window.h"
#include "console/models/fleet/fleet.h"
#include "console/models/journal/journal_model.h"
#include "console/models/raft/join_invitation.h"
#include "console/models/raft/raft_history.h"
#include "console/models/script/script_console.h"
#include "console/models/services/service_board.h"
#include "console/models/store/store_draft.h"
#include "console/models/store/store_events.h"
#include "console/models/store/store_transfer.h"
#include "console/models/store/store_tree.h"
#include "console/models/units/node_engine.h"
#include "console/models/units/unit_draft.h"

#include "console/client/api/rolling_restart.h"
#include "console/models/common/cluster_session.h"

namespace qd::capture {
class Recorder;
} // namespace qd::capture

namespace qd::models {

/// One cluster in the window: its connection and the models that its views show. Views act through
/// it and hold nothing themselves.
class ConsoleSession : public qd::models::ClusterSession {
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("made by the program")
    /// The session shows a kubeconfig context; `nodeName` is then its server. Models call
    /// kubeclient::openContextOf().
    Q_PROPERTY(bool kubernetesOnly READ isKubernetesOnly NOTIFY linkChanged)
    /// The recording has seen a container outside a pod, which costs no further subscription.
    Q_PROPERTY(bool hasHadContainers MEMBER m_hasHadContainers NOTIFY hasHadContainersChanged)
    Q_PROPERTY(int colorIndex READ colorIndex WRITE setColorIndex NOTIFY colorChanged)
    Q_PROPERTY(bool restarting READ restarting NOTIFY restartingChanged)
    Q_PROPERTY(QString notice READ notice NOTIFY noticeChanged)
    Q_PROPERTY(QVariantList profiles READ profiles NOTIFY profilesChanged)
    Q_PROPERTY(Pairing pairing READ pairing NOTIFY pairingChanged)
    Q_PROPERTY(bool needsSignIn READ needsSignIn NOTIFY linkChanged)
    Q_PROPERTY(QString fingerprint READ fingerprint NOTIFY pairingChanged)
    Q_PROPERTY(QString pairingTrouble READ pairingTrouble NOTIFY pairingChanged)
    Q_PROPERTY(qd::models::Fleet *fleet READ fleet CONSTANT)
    Q_PROPERTY(qd::models::RaftHistory *raftHistory READ raftHistory CONSTANT)
    Q_PROPERTY(qd::models::StoreTree *store READ store CONSTANT)
    Q_PROPERTY(qd::models::StoreDraft *storeDraft READ storeDraft CONSTANT)
    Q_PROPERTY(qd::models::StoreEvents *keyHistory READ keyHistory CONSTANT)
    Q_PROPERTY(qd::models::StoreEvents *keyWatch READ keyWatch CONSTANT)
    Q_PROPERTY(qd::models::ServiceBoard *services READ services CONSTANT)
    Q_PROPERTY(qd::models::StoreTransfer *storeTransfer READ storeTransfer CONSTANT)
    Q_PROPERTY(qd::models::JoinInvitation *invitation READ invitation CONSTANT)
    Q_PROPERTY(qd::models::LogWindow *log READ log CONSTANT)
    Q_PROPERTY(qd::models::JournalModel *journal READ journal CONSTANT)
    Q_PROPERTY(qd::models::NodeEngine *engine READ engine CONSTANT)
    Q_PROPERTY(qd::models::UnitDraft *draft READ draft CONSTANT)
    Q_PROPERTY(qd::models::ScriptConsole *script READ script CONSTANT)
public:
    enum Pairing { Unpaired, Asking, Confirm, Confirming, SigningIn };
    Q_ENUM(Pairing)
    static constexpr int kColorCount = 8;

    ConsoleSession(Connector &connector, const Clock &clock, QObject *parent = nullptr);
    ~ConsoleSession() override;

    bool isKubernetesOnly() const;
    void setReadOnly(bool readOnly) override;
    /// Takes effect at the next connection.
    void lockReadOnly() { m_readOnlyLocked = true; }
    /// An index into Theme.clusterColors, remembered per profile; -1 if none has been chosen.
    int colorIndex() const { return m_colorIndex; }
    void setColorIndex(int index);
    /// Null unless the session shows a live cluster.
    capture::Recorder *recorder() const { return m_recorder.get(); }
    void openRecording(const QString &name, std::unique_ptr<capture::ReplayClient> client);
    /// Takes a kubeclient::contextClient(). notice() is then what its credential plug-in prints.
    void openContext(const QString &name, std::unique_ptr<session::Client> client);
    /// Members are being restarted by this console.
    bool restarting() const { return m_restarting; }
    /// What the program does before there is a cluster to connect to, or why it could not.
    QString notice() const { return m_notice; }
    void setNotice(const QString &notice);
    /// {name, clusterName, address, via} each.
    QVariantList profiles() const;
    bool needsSignIn() const { return m_link != Live && m_connector.needsSignIn(m_profile); }
    Pairing pairing() const { return m_pairing; }
    QString fingerprint() const { return m_fingerprint; }
    QString pairingTrouble() const { return m_pairingTrouble; }

    Fleet *fleet() { return &m_fleet; }
    RaftHistory *raftHistory() { return &m_raftHistory; }
    StoreTree *store() { return &m_store; }
    StoreDraft *storeDraft() { return &m_storeDraft; }
    StoreEvents *keyHistory() { return &m_keyHistory; }
    StoreEvents *keyWatch() { return &m_keyWatch; }
    ServiceBoard *services() { return &m_services; }
    StoreTransfer *storeTransfer() { return &m_storeTransfer; }
    JoinInvitation *invitation() { return &m_invitation; }
    LogWindow *log() { return &m_log; }
    JournalModel *journal() { return &m_journal; }
    NodeEngine *engine() { return &m_engine; }
    UnitDraft *draft() { return &m_draft; }
    ScriptConsole *script() { return &m_script; }

    Q_INVOKABLE void connectTo(const QString &profile);
    Q_INVOKABLE void disconnectFrom();
    Q_INVOKABLE void forget(const QString &profile);
    Q_INVOKABLE void
    beginPairing(const QString &token, const QString &address, const QString &via = {});
    Q_INVOKABLE void confirmPairing(const QString &profileName);
    Q_INVOKABLE void cancelPairing();
    /// load, start, stop, unload, destroy.
    Q_INVOKABLE void act(const QString &verb, const QString &unit);
    /// cordon, uncordon.
    Q_INVOKABLE void actOnNode(const QString &verb, const QString &nodeId, const QString &name);
    /// Cordons them all, and drains those whose drain needs no consent.
    Q_INVOKABLE void drainNodes(const QStringList &nodeIds);
    Q_INVOKABLE void transferLeadership(const QString &nodeId, const QString &name);
    /// The agents of these members start anew, one after the other; done() tells of each step.
    Q_INVOKABLE void restartMembers(const QStringList &nodeIds);
    Q_INVOKABLE void restartAllMembers();
    /// A learner votes.
    Q_INVOKABLE void promote(const QString &nodeId, const QString &name);
    /// Issues a token for a machine that joins; see invitation().
    Q_INVOKABLE void inviteMember();
    /// For good.
    Q_INVOKABLE void removeNode(const QString &nodeId, const QString &name);

Q_SIGNALS:
    void aboutToConnect(const QString &profile);
    void colorChanged();
    void hasHadContainersChanged();
    void noticeChanged();
    void restartingChanged();
    void profilesChanged();
    void pairingChanged();

private:
    void openProfile(const QString &profile, const Result<void> &prepared);
    void adopt(const QString &name, std::unique_ptr<session::Client> client);
    QString preferenceKey(const char *name) const;
    void applyReadOnly(bool readOnly);
    std::unique_ptr<session::Subscription> subscribeRecorded(const QString &collection);
    void takeState(session::Client::State state);
    void setRestarting(bool restarting);
    void restart(const session::RestartScope &scope);
    void restartInOrder(const QList<session::RestartStep> &plan);
    /// Those of the place that the draft is for.
    QStringList knownUnits() const;
    void markStaleRows();
    void attachModels();
    void detachModels();
    void setPairing(Pairing pairing, const QString &trouble = {});

    Connector &m_connector;
    const Clock &m_clock;
    std::unique_ptr<capture::Recorder> m_recorder;
    int m_colorIndex = -1;
    bool m_hasHadContainers = false;
    bool m_wasLive = false;
    bool m_restarting = false;
    QString m_notice;
    Pairing m_pairing = Unpaired;
    QString m_fingerprint;
    QString m_pairingTrouble;
    Fleet m_fleet;
    RaftHistory m_raftHistory;
    StoreTree m_store;
    StoreDraft m_storeDraft;
    StoreEvents m_keyHistory;
    StoreEvents m_keyWatch;
    ServiceBoard m_services;
    StoreTransfer m_storeTransfer;
    JoinInvitation m_invitation;
    LogWindow m_log;
    JournalModel m_journal;
    NodeEngine m_engine;
    UnitDraft m_draft;
    ScriptConsole m_script;
};

} // namespace qd::models
