// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/automations/engine/lifecycle.h"
#include "agent/store/client/key_mirror.h"
#include "shared/async/task.h"

namespace qd::automations {

/// The part of an automation that is encrypted at rest.
struct Payload {
    QString script;
    QString key;
    QString certificate;
    QD_FIELDS(script, key, certificate)
};

/// The keys of automations in the store, on a voter.
class Ledger {
public:
    struct Entry {
        Result<Record> record;
        quint64 index = 0;
    };
    /// Receives the automations whose record, history or lease has changed. The renewal of a lease
    /// is no change.
    using Changed = std::function<void(const QSet<QString> &names)>;

    Ledger(store::StoreClient &store, const Changed &changed);

    void start() { m_mirror.start(); }

    /// These come from the local copy.
    const QMap<QString, Entry> &entries() const { return m_entries; }
    Result<Record> find(const QString &name) const;
    QString lease(const QString &name) const { return m_leases.value(name); }
    /// The finished runs, then the current and the queued ones.
    QList<AutomationRun> runs(const QString &name) const;
    bool isArchived(const AutomationRun &run) const;

    /// Waits until the local copy has every acknowledged write.
    Task<> sync();
    /// Fails if the record has changed since `index`. 0: it must not exist.
    Task<> save(const Record &record, quint64 index);
    /// An atomic read-modify-write. `change` may run several times.
    Task<> edit(const QString &name, const std::function<Result<void>(Record &)> &change);
    /// Adds a finished run to the history, and drops the oldest ones.
    Task<> archive(AutomationRun run);
    Task<> clearHistory(const QString &name);
    /// Resolves the alerts that the script has reported.
    Task<> clearAlerts(const QString &name);
    Task<> remove(QString name);

    Task<Payload> payload(QString name, QString revision);
    Task<> savePayload(const QString &name, const QString &revision, const Payload &payload);
    Task<> removePayload(const QString &name, const QString &revision);

    Task<> acquire(const QString &name, const QString &token);
    Task<> renew(const QString &name, const QString &token);
    Task<> release(const QString &name, const QString &token);

private:
    void load(const store::Node &node);
    void unload(const QString &key);
    Task<> write(store::WriteRequest request);

    store::StoreClient &m_store;
    QMap<QString, Entry> m_entries;
    QMap<QString, QString> m_leases;
    QMap<QString, QMap<qint64, AutomationRun>> m_history;
    QSet<QString> m_changed; ///< not reported yet
    store::KeyMirror m_mirror;
};

} // namespace qd::automations
