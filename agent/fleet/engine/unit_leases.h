// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>
#include <QMap>
#include <QStringList>
#include <optional>

/// The right to run a unit that must never run twice (SingleInstance=true). Pure.
///
/// A machine has it as long as a key in the store says so, which runs out unless it is renewed, and
/// which nobody else can write before. The machine counts from the moment when it sent what was
/// granted, which is earlier than the store's; by a clock that goes on while it sleeps; and it has
/// ended the unit long before the key is gone: what is left is for clocks that differ, and for
/// whoever has to end it and is slow.
namespace qd::fleet {

struct LeaseTerms {
    int ttl = 10; ///< of the key, in seconds
    // Parts of it, in percent, from the sending of the latest renewal on:
    int renewAt = 20;
    int stopAt = 60; ///< the unit is asked to end, and not started any more
    int killAt = 70; ///< what has not ended is killed

    qint64 part(int percent) const { return qint64(ttl) * 10 * percent; }
};

/// When a unit has to end, in milliseconds of the machine's clock. Zeros: at once, if it runs.
struct LeaseEnd {
    qint64 stopMs = 0;
    qint64 killMs = 0;

    bool operator==(const LeaseEnd &) const = default;
};
using LeaseEnds = QMap<QString, LeaseEnd>; ///< by unit

/// As JSON: {"web.service":[stop,kill]}.
QByteArray encode(const LeaseEnds &ends);
/// Nothing of what makes no sense.
LeaseEnds readLeaseEnds(const QByteArray &json);

/// The file of a service as its unit engine gets it: the engine asks `check`, a command, before
/// each start, whoever or whatever has ordered it, and skips the start when that fails.
QByteArray withLeaseCheck(const QByteArray &text, const QString &check);
/// The file as the cluster has it.
QByteArray withoutLeaseCheck(const QByteArray &text);

/// The leases that one machine has, or would like to have.
class UnitLeases {
public:
    explicit UnitLeases(const LeaseTerms &terms = {})
        : m_terms(terms)
    {
    }
    /// From now on it is asked for. `known`: what an agent before this one has had of it, with
    /// which the unit may run on, but not be started.
    void want(const QString &unit, const LeaseEnd &known = {});
    void drop(const QString &unit) { m_leases.remove(unit); }
    bool isEmpty() const { return m_leases.isEmpty(); }
    bool wants(const QString &unit) const { return m_leases.contains(unit); }
    /// The unit may be started.
    bool isGranted(const QString &unit, qint64 nowMs) const;
    /// What runs of it may go on.
    bool isHeld(const QString &unit) const { return m_leases.value(unit).held; }

    /// What is to be asked of the store now, first time or again; its answer is awaited.
    QStringList takeDue(qint64 nowMs);
    /// The answer to what was asked then still counts: the unit has not left meanwhile.
    bool awaits(const QString &unit, qint64 askedMs) const
    {
        const Lease lease = m_leases.value(unit);
        return lease.asks && lease.askedMs == askedMs;
    }
    /// How it stands, with the one that the store has just granted, if any. It must be known to
    /// whoever ends the units before granted() says so.
    LeaseEnds ends(const QString &renewed = {}) const;
    /// True: the unit may be started, as it could not before.
    bool granted(const QString &unit, qint64 nowMs);
    void refused(const QString &unit);
    /// The store has rejected a renewal for lack of space, and a linearizable read sent after
    /// that shows that the key still has `ttl` seconds (rounded up). Returns the extended end,
    /// or nothing if the key is running out. The guard must know it before extend() is called.
    std::optional<LeaseEnd> extension(const QString &unit, qint64 ttl, qint64 nowMs) const;
    /// True: the unit may be started, as it could not before.
    bool extend(const QString &unit, const LeaseEnd &end, qint64 nowMs);
    /// The machine has not had it any more, whatever its clock says: that stood still, perhaps,
    /// while the machine was paused. The unit ends at once.
    void lost(const QString &unit);
    /// Somebody else seems to have it: the store is asked again at once.
    void doubt(const QString &unit);
    /// Those that were held, and are so no longer: their units are ended.
    QStringList takeLapsed(qint64 nowMs);

private:
    struct Lease {
        LeaseEnd end;
        qint64 askedMs = 0;
        bool asks = false;    ///< an answer is awaited
        bool renewed = false; ///< the latest answer was yes
        bool held = false;    ///< the unit has not had to end since
        bool granted = false; ///< in the life of this agent
    };
    LeaseEnd endOf(qint64 sentMs) const
    {
        return {sentMs + m_terms.part(m_terms.stopAt), sentMs + m_terms.part(m_terms.killAt)};
    }

    LeaseTerms m_terms;
    QMap<QString, Lease> m_leases;
};

} // namespace qd::fleet
