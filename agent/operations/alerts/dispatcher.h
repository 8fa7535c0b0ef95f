// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/alerts/catalog.h"
#include "agent/operations/alerts/transport.h"
#include "agent/operations/core/controller.h"

#include <map>

namespace qd::alerts {

/// Keeps each receiver informed of a set of alerts. Every receiver has its own attempt in flight.
class Dispatcher {
public:
    using Deliveries = QMap<QString, Delivery>; ///< by receiver
    /// Makes deliveries() survive this object. The default is to keep them in the store.
    using Save = std::function<Task<>()>;

    /// `records` must outlive it.
    Dispatcher(const Catalog &records, Deliveries known, Save save = {});

    /// Call it in each step, and wake the controller every second. Alertmanager also gets the
    /// notified alerts of `keptAlive`, which belong to another dispatcher.
    void dispatch(operations::Step &step, const Alerts &firing, const Deliveries &keptAlive = {});
    /// In place of dispatch(): only saves what could not be saved before. False if that is nothing.
    bool flush(operations::Step &step);
    /// After a successful test: clears the error, and retries at once.
    void resume(const QString &receiver);

    /// No receiver awaits a resolution, and nothing is unsaved.
    bool isIdle() const;
    const Deliveries &deliveries() const { return m_deliveries; }
    QList<HealthProblem> problems() const;
    QList<operations::Sample> samples() const;

private:
    struct Channel {
        Schedule schedule;
        QByteArray settings; ///< of the last dispatch, encoded
        bool isUnsaved = false;
        QString saveError;
        Delivery own;     ///< the alerts that this dispatcher may have stored
        Delivery foreign; ///< those that another leader has added
        qint64 sent = 0;
        qint64 failed = 0;
    };

    Task<> dispatchTo(Receiver receiver, Alerts firing, Alerts keptAlive);
    Task<> attempt(api::SetAlertReceiver settings, Plan plan);
    /// A failure is remembered, not returned: a store that is full must not stop notifications.
    Task<> remember(QString name, Delivery delivery);
    Task<> saveInStore(QString name);
    void recordOutcome(const QString &name, const QString &error) const;

    const control::FeatureContext &m_agent;
    const Catalog &m_records;
    Deliveries m_deliveries;
    Save m_save;
    std::map<QString, Channel> m_channels;
};

} // namespace qd::alerts
