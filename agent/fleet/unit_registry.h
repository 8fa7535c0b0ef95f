// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/store_mirror.h"

namespace qd::fleet {

/// What an operator wants of a unit (ch4-6-fleet-cases.md 2.6.1).
enum class Verb { Load, Start, Stop, Unload, Restart };

/// The desired state that the verb leads to from this one; code::conflict when it does not apply.
Result<Unit::Target> targetAfter(Verb verb, Unit::Target now, const QString &unit);

/// The error for a unit that does not exist.
tl::unexpected<Error> noUnit(const QString &unit);

/// The units that the store keeps: where an operator's word becomes keys. Decisions rest on what
/// the cluster has agreed on, not on this node's copy; writes are guarded against others' at the
/// same time. `done` comes when this node's mirror shows the outcome.
class UnitRegistry : public QObject {
    Q_OBJECT
public:
    UnitRegistry(store::StoreClient &store, StoreMirror &mirror, QObject *parent = nullptr);
    using Done = std::function<void(const Result<void> &)>;

    /// What a submitted text may take the place of.
    struct Replaces {
        bool launched = false;        ///< also of a unit that is launched
        std::optional<QString> known; ///< only of the text with this hash; empty: of none
    };
    /// Stores a unit, desired inactive. One that is there with another text is replaced while it is
    /// not launched, or as `replaces` says; else code::conflict (F50; 2.6.4). code::badInput with
    /// the line.
    void submit(const QString &unit, const QString &text, const Replaces &replaces, Done done);
    /// Stores a text alone, for whatever is to have it later; the answer is its hash.
    /// code::badInput as with a unit.
    using Kept = std::function<void(const Result<QString> &)>;
    void keepText(const QString &unit, const QString &text, const Kept &done);
    /// code::notFound, code::badInput for a template. An instance that is not stored is made from
    /// its template (F41). Start, Stop and Restart act on the unit's real state, also when its
    /// desired state does not change.
    void apply(Verb verb, const QString &unit, Done done);
    /// The same without asking whether the step may be taken: what fleet's API does.
    /// code::notFound, code::badInput for a template that is to be more than inactive.
    void desire(const QString &unit, Unit::Target target, Done done);
    /// code::notFound.
    void destroy(const QString &unit, Done done);

private:
    /// A unit as the cluster agrees on it.
    struct Stored {
        QString hash;
        quint64 objectIndex = 0;
        std::optional<Unit::Target> desired;
    };
    using Read = std::function<void(const Result<std::optional<Stored>> &)>;
    void read(const QString &unit, Read done);
    void write(const store::WriteRequest &request, std::function<void(Result<quint64>)> done);
    void create(const QString &unit, const QString &hash, const Replaces &replaces, Done done);
    void
    replaceIfMay(const QString &unit, const QString &hash, const Replaces &replaces, Done done);
    void instantiate(Verb verb, const QString &unit, Done done);
    void setTarget(
        const QString &unit, Unit::Target target, std::optional<Unit::Target> before, Done done);
    void carryOut(
        Verb verb, const QString &unit, Unit::Target target, std::optional<Unit::Target> before,
        const Done &done);
    void request(const QString &unit, RunRequest::Action action, const Done &done);
    void runAgain(const QString &unit, const Done &done);
    void remove(const QString &key, const Done &done);
    void forgetRun(const QString &unit);
    void settle(quint64 index, Done done);
    const Keys &keys() const { return m_mirror.state().keys(); }

    store::StoreClient &m_store;
    StoreMirror &m_mirror;
};

} // namespace qd::fleet
