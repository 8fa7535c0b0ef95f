// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/kinds/storage.h"

/// The stored state of a replicated volume. agent/operations/volumes/README.md has the protocol.
namespace qd::kube::kinds {

inline const QString kReplicatedClass = QStringLiteral("replicated");
inline const QString kReplicatedProvisioner = QStringLiteral("replicated.quarterdeck");
/// On a claim, "true" or "false" overrides its class. As a Node's label, "false" keeps copies away.
inline const QString kReplicatedMark = QStringLiteral("quarterdeck/replicated");

/// A disk image on two nodes. The primary is the volume's own node.
struct Replication {
    /// Which copies have every acknowledged write. Only such a copy may become the primary.
    enum class Newest {
        Primary,  ///< the peer is outdated, or there is none
        Both,     ///< the primary acknowledges no write without the peer
        Declared, ///< the primary, by a user's word: it may be outdated. Ends when it is mounted.
        Either,   ///< the store may have lost writes, so only DRBD can tell, when the two meet
        Unconfirmed, ///< as Either, but no peer can be the newer one
    };
    enum class Phase {
        Creating,  ///< no pod has written, so the volume can begin again on other nodes
        Formatted, ///< as Creating, but mounted. It lost its peer, and never starts with one copy.
        Offline,   ///< in use, but not mounted on the primary; its pods wait
        Serving,
    };
    /// How the primary got its role, which sets how long it waits for the peer to unmount.
    enum class Handover { Orderly, Takeover };

    QString id;    ///< of the copy
    int slot = -1; ///< selects the device and the port
    qint64 bytes = 0;
    /// Counts the changes of roles, of the peer and of its state. A report is valid in one epoch.
    qint64 epoch = 0;
    QString address = {};
    QString peer = {};
    QString peerMachineId = {};
    QString peerAddress = {};
    Newest newest = Newest::Primary;
    Phase phase = Phase::Offline;
    Handover handover = Handover::Orderly;
    QString grant = {};  ///< the primary's request to write alone, once the peer is outdated
    QString former = {}; ///< a replaced peer; it keeps its copy until the new one is current
    QString formerMachineId = {};
    QString problem = {};
    /// Of its pods, for a peer that is a worker and cannot read those.
    std::optional<QStringList> images = {};

    /// The peer may have writes that must not be lost, so the primary needs a grant to write alone.
    bool isPeerCurrent() const { return newest == Newest::Both || newest == Newest::Either; }
    bool isUncertain() const { return newest == Newest::Either || newest == Newest::Unconfirmed; }
    bool isNew() const { return phase == Phase::Creating || phase == Phase::Formatted; }
    bool isMounted() const { return phase == Phase::Formatted || phase == Phase::Serving; }
    void setMounted(bool isMounted);
    /// For a record from a backup or a recovered store: either copy may be the outdated one.
    void markUncertain();

    /// Its stored form, which spells the states out as flags.
    QJsonObject toJson() const;
    static Result<Replication> fromJson(const QJsonObject &json);
};

/// Whether the directory of this copy holds a disk image in place of the volume's files.
inline bool isImageId(const QString &copyId)
{
    return copyId.startsWith(u'r');
}

bool isReplicated(const Object &volume);
/// What its claim and class ask for.
bool shouldBeReplicated(const State &state, const Object &volume);
/// One of the built-in classes.
QJsonObject storageClassFor(const QString &name, const QString &provisioner);

} // namespace qd::kube::kinds
