// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/store/encryption/engine/record.h"
#include "agent/store/encryption/key_directory.h"
#include "shared/async/task.h"
#include "shared/base/clock.h"

namespace qd::encryption {

/// Encrypts secrets on their way into another store, and decrypts them on their way out. A read or
/// watch that includes a value that cannot be decrypted fails with code::corrupt.
class EncryptedStore final : public store::StoreClient {
public:
    struct Setup {
        QString stateDirectory;
        quint64 memberId = 0;
        /// Deletes the log entries and snapshots that the current state supersedes.
        std::function<Task<>()> purge;
    };
    /// `raw` and `clock` must outlive it. Call useCa() before the first request.
    EncryptedStore(Setup setup, store::StoreClient &raw, const Clock &clock);

    void get(const store::GetRequest &request, store::EventHandler done) override;
    void write(const store::WriteRequest &request, store::EventHandler done) override;
    std::unique_ptr<store::Watch>
    watch(const store::WatchRequest &request, store::WatchHandler handler) override;
    Result<store::Event> getLocal(const store::GetRequest &request) const override;
    Result<quint64>
    walkLocal(const store::GetRequest &request, store::NodeVisitor &visitor) const override;
    Result<store::History> history(const QString &key, bool recursive) const override;
    bool isLeader() const override { return m_raw.isLeader(); }

    const Setup &setup() const { return m_setup; }
    store::StoreClient &raw() const { return m_raw; }
    const Keyring &keys() const { return *m_keys; }
    const KeyDirectory &directory() const { return m_directory; }

    /// Derives new keys from this CA. It must succeed before the previous CA's key is deleted.
    Result<void> useCa(const QByteArray &caKeyPem);
    bool isOfCurrentCa(const QByteArray &keyId) const { return keyId.startsWith(rootIdOf(m_root)); }
    /// Takes over the root keys from before this voter joined.
    Result<void> adoptRoots(const Record &record);
    /// A record with a new key. It is not stored yet.
    Result<Record> nextRecord() const;
    /// Turns encryption on if this node has just founded the cluster.
    Task<> recordNewCluster();

private:
    Task<QByteArray> keyForWriting();
    Task<> createFirstKey(quint64 recordIndex);
    Task<store::Event> writeSecret(store::WriteRequest request);
    Task<store::Event> compareAndWrite(store::WriteRequest request, QByteArray expected);

    Setup m_setup;
    store::StoreClient &m_raw;
    const Clock &m_clock;
    KeyDirectory m_directory;
    std::shared_ptr<Keyring> m_keys; ///< shared with the handlers that `m_raw` holds
    QByteArray m_root;
    QObject m_tasks; ///< declared last, so that the tasks are cancelled first
};

} // namespace qd::encryption
