// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/store/client/mirror.h"
#include "agent/update/server/engine/records.h"
#include "shared/async/task.h"

namespace qd::update::server {

inline const QString kRootKey = QStringLiteral("/_qd/update/server");
inline const QString kCatalogKey = kRootKey + "/catalog";
inline const QString kHistoryKey = kRootKey + "/history";
QString ledgerKey(Origin origin, const QString &group);
QString instanceKey(Origin origin, const QString &machineId);
/// Whether a swap failed because of another writer, or has an unknown outcome.
bool shouldRetrySwap(const Error &error);

/// This node's copy of the server's keys. It follows a mirror, and runs ahead of it for the keys
/// that it reads or writes. No key ever goes back to an older value.
class StoredState : public QObject {
    Q_OBJECT
public:
    /// The key's next value: nothing leaves it as it is, and an empty one deletes it.
    using Change = std::optional<QByteArray>;

    explicit StoredState(store::StoreClient &store);

    const State &state() const { return m_state; }
    const Catalog &catalog() const { return m_state.catalog; }
    Result<void> checkReadable(const QString &key) const;
    /// Reads the key with a quorum. Fails if its value cannot be decoded.
    Task<> refresh(QString key);
    /// Compare-and-swap against the value in state().
    Task<> swap(QString key, QByteArray value, qint64 ttl = 0);
    /// Refreshes the key and the catalog, computes the change from state() and swaps it in.
    /// Starts again if another writer was faster.
    Task<> edit(QString key, std::function<Result<Change>()> compute);
    Task<> editCatalog(std::function<Result<void>(Catalog &)> change);

Q_SIGNALS:
    void changed();

private:
    struct Entry {
        quint64 modifiedIndex = 0; ///< 0: the key does not exist
        quint64 asOfIndex = 0;
        Result<void> decoded;
    };
    void reset(const store::Node *root);
    void applyEvent(const store::Event &event);
    bool apply(const QString &key, const QByteArray &value, quint64 modifiedIndex, quint64 asOf);
    Result<void> decode(const QString &key, const QByteArray &value);

    store::StoreClient &m_store;
    State m_state;
    QHash<QString, Entry> m_entries;
    store::Mirror m_mirror;
};

} // namespace qd::update::server
