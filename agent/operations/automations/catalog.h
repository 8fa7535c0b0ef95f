// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/automations/engine/keys.h"
#include "agent/operations/automations/engine/lifecycle.h"
#include "agent/operations/core/records.h"

namespace qd::automations {

/// The part of an automation that is encrypted at rest.
struct Payload {
    QString script;
    QString key;
    QString certificate;
    QD_FIELDS(script, key, certificate)
};

Task<Payload> readPayload(store::StoreClient &store, QString name, QString revision);

/// The keys of automations in the store, on a voter.
struct Catalog {
    /// Sorted, and including those whose record cannot be read.
    QStringList names() const;
    Result<Record> find(const QString &name) const;
    /// It is never older than the record.
    QString lease(const QString &name) const;
    /// By number.
    QMap<qint64, AutomationRun> archived(const QString &name) const;
    /// The finished runs, then the current and the queued ones.
    QList<AutomationRun> runs(const QString &name) const;

    /// As Records::edit(), but the automation must exist.
    Task<> edit(const QString &name, const std::function<Result<void>(Record &)> &change) const;
    /// Adds a finished run to the history, and drops the oldest ones.
    Task<> archive(AutomationRun run) const;
    /// Resolves the alerts that the script has reported.
    Task<> clearAlerts(const QString &name) const;
    Task<> remove(QString name) const;

    Task<> acquire(const QString &name, const QString &token) const;
    Task<> renew(const QString &name, const QString &token) const;
    Task<> release(const QString &name, const QString &token) const;

    store::StoreClient &store;
    operations::Records<QByteArray> leases{store, kLeases.chopped(1)};
    operations::Records<AutomationRun> history{store, kHistory.chopped(1), kFormat}; ///< by run ID
    operations::Records<Record> records{store, kRecords.chopped(1), kFormat};
};

} // namespace qd::automations
