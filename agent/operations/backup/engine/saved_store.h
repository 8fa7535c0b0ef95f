// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/backup/engine/survivors.h"
#include "agent/store/encryption/engine/keyring.h"
#include "agent/store/replica/store_image.h"

/// The store inside a backup. Pure.
namespace qd::backup {

/// An imported image or a release that the store refers to.
struct StoredFile {
    QString title;
    QString path; ///< relative to the state directory
    bool isRelease = false;
    qint64 sizeBytes = 0;
    QStringList holders = {}; ///< of a release: machine IDs
};

struct Inventory {
    int keys = 0;
    QList<StoredFile> files;
};

/// Fails unless both keyspaces can be loaded.
Result<Inventory> takeInventory(const store::StoreImage &image);

/// The decrypted values, by path, of a namespace's objects and of the cluster-wide kinds that they
/// need. It may include others.
Result<QMap<QString, QByteArray>>
valuesForNamespace(const QByteArray &v2, encryption::Keyring keys, const QString &ns);

struct RestoreOptions {
    api::BackupTarget target;
    QString id;
    int awaitedNodes = 1;
    bool holds = false;           ///< starts no workload and no scheduled backup
    QStringList revocations = {}; ///< of the backup's series; see Contents
};

/// The nodes at the time of the backup. The store has no port for a voter, which gets
/// `controlPort`.
Result<QList<FormerMachine>> formerMachines(const QByteArray &v2, int controlPort);
/// The values below a directory.
Result<QByteArrayList> savedValues(const QByteArray &v2, const QString &directory);

struct RebuiltStore {
    QByteArray snapshotState;
    std::vector<quint64> formerVoters; ///< sorted Raft IDs
    QStringList warnings;
};

/// The store for a new set of machines: without what described or was bound to the old ones.
/// `series` identifies the new cluster's backups. `survivors` has the former machines; the workers
/// among the responding ones stay members.
Result<RebuiltStore> rebuildStore(
    const store::StoreImage &image, const Manifest &manifest, const RestoreOptions &options,
    const QString &series, Survivors survivors);

} // namespace qd::backup
