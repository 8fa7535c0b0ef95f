// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/engine/documents.h"
#include "agent/fleet/leases/lease_guard.h"
#include "agent/store/client/store_client.h"
#include "shared/base/clock.h"

#include <QObject>
#include <QTimer>

namespace qd::fleet {

/// Gets and renews this machine's leases in the store, for units that must never run twice.
class LeaseHolder : public QObject {
    Q_OBJECT
public:
    struct Setup {
        QString machineId;
        LeaseTerms terms;
    };
    /// Without a guard nothing is granted.
    LeaseHolder(
        const Setup &setup, store::StoreClient &store, const Keys &keys, LeaseGuard *guard,
        const Clock &clock, QObject *parent = nullptr);

    /// The unit's file as this machine's unit engine gets it.
    QByteArray guarded(const QByteArray &text) const
    {
        return m_guard != nullptr ? withLeaseCheck(text, m_guard->check()) : text;
    }
    /// The unit is on this machine now.
    void want(const QString &unit);
    /// It is not, and nothing of it runs: another machine may start it at once.
    void giveBack(const QString &unit);
    /// Whether it may be started: always, when it is none that takes a lease.
    bool allows(const QString &unit) const;
    /// Whether it has had to end since it was started, or will in a moment.
    bool hasLapsed(const QString &unit) const
    {
        return m_leases.wants(unit) && !m_leases.isHeld(unit);
    }
    /// While the store rejects writes, other machines extend their leases by reading them, and its
    /// clock can jump when a new leader resumes. Their leases are not taken for one TTL from now.
    void deferTakeovers();

Q_SIGNALS:
    /// The unit may be started.
    void gained(const QString &unit);
    /// The unit is ended.
    void lapsed(const QString &unit);

private:
    void look();
    QByteArray holderOf(const QString &unit) const;
    void ask(const QString &unit, qint64 nowMs);
    void answered(const QString &unit, const Result<store::Event> &event);
    void confirm(const QString &unit, qint64 askedMs);
    void confirmed(const QString &unit, const Result<store::Event> &event);
    bool arm(const LeaseEnds &ends) { return m_guard != nullptr && m_guard->arm(ends); }

    Setup m_setup;
    store::StoreClient &m_store;
    Keys m_keys;
    LeaseGuard *m_guard;
    const Clock &m_clock;
    LeaseEnds m_known; ///< of an agent before this one
    UnitLeases m_leases;
    QHash<QString, qint64> m_notBeforeMs; ///< by key
    QTimer m_timer;
};

} // namespace qd::fleet
