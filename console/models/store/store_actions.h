// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/feature_model.h"
#include "console/models/store/store_events.h"
#include "shared/async/task.h"

namespace qd::models {

/// Deletes and restores keys, and puts these changes and saved edits on the undo stack. An undo
/// never overwrites a key that has been written since.
class StoreActions : public qd::models::FeatureModel {
    Q_OBJECT
    QML_ELEMENT

public:
    static constexpr qsizetype kMaxUndoKeys = 2'000;
    static constexpr qsizetype kMaxUndoBytes = 900'000; ///< a restoring write fits in one call

    using FeatureModel::FeatureModel;

    /// Finds out whether a deletion could be undone, and emits deletePrepared().
    Q_INVOKABLE void prepareDelete(const QString &key);
    /// A key is deleted only at `index`. With `undoable`, nothing is deleted without a backup.
    Q_INVOKABLE void remove(const QString &key, bool isDir, double index, bool undoable);
    /// Writes back the old or the new value of a row of `events`.
    Q_INVOKABLE void restore(qd::models::StoreEvents *events, int row, bool old);

Q_SIGNALS:
    /// `count` is the number of entries below a directory, if `undoable`.
    void deletePrepared(const QString &key, bool undoable, int count);

private:
    using Backup = QList<StoreEntry>; ///< parents before their children
    using Done = std::function<void(bool finished)>;

    void setClient(session::Client *client) override;
    void readBackup(const QString &key, const std::function<void(const Result<Backup> &)> &then);
    void deleteKey(const session::StoreWrite &request, const Backup &backup);
    void recreate(const Backup &backup, const Done &finish);
    void offerUndo(const QString &label, const StoreEntry &before, const QByteArray &written);
    Task<std::optional<StoreEntry>> writeBack(StoreEntry entry, std::optional<QByteArray> expected);

    session::Client *m_client = nullptr;
    std::unique_ptr<QObject> m_calls; ///< the context of calls; replaced with the client
};

} // namespace qd::models
