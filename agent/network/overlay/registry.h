// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/overlay/engine/lease.h"
#include "agent/store/client/key_mirror.h"
#include "shared/async/task.h"
#include "shared/base/clock.h"

#include <QMap>

namespace qd::network {

/// The overlay's keys in the store, kept current: flannel's configuration and leases, and the
/// records that link cluster members to leases.
class Registry : public QObject {
public:
    struct StoredRecord {
        NodeRecord record;
        quint64 modifiedIndex = 0;
    };

    /// `changed` must not destroy the registry.
    Registry(
        store::StoreClient &store, const Clock &clock, QString prefix,
        std::function<void()> changed);

    /// Reads the keys and starts to follow them; may be repeated after a failure. Without
    /// `quorum`, a member that has just started may report an old or empty state.
    Task<> load(bool quorum);
    bool isLoaded() const { return m_networkMirror.isReady() && m_recordMirror.isReady(); }
    /// Whether the result of this write has arrived.
    bool includes(const store::Event &write) const;

    const QString &prefix() const { return m_prefix; }
    const std::optional<QByteArray> &config() const { return m_config; }
    QList<Lease> leases() const { return m_leases.values(); }
    /// By machine ID.
    const QMap<QString, StoredRecord> &records() const { return m_records; }
    /// The lease that the node holds now.
    std::optional<Lease> leaseOf(const QString &nodeId) const;

    QString configKey() const;
    QString leaseKey(const Subnet &subnet) const;
    static QString recordKey(const QString &nodeId);

private:
    store::KeyMirror::Handlers handlers();
    void put(const store::Node &node);
    void removeBelow(const QString &key);

    store::StoreClient &m_store;
    const Clock &m_clock;
    QString m_prefix;
    std::function<void()> m_changed;
    std::optional<QByteArray> m_config;
    QMap<Subnet, Lease> m_leases;
    QMap<QString, StoredRecord> m_records;
    store::KeyMirror m_networkMirror;
    store::KeyMirror m_recordMirror;
};

} // namespace qd::network
