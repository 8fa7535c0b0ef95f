// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/access/policy.h"
#include "agent/store/client/key_mirror.h"
#include "shared/async/task.h"

#include <QObject>
#include <functional>
#include <optional>

namespace qd::access {

/// Mirrors the records under /_qd/access and the roster into a State, and writes the records.
class Registry : public QObject {
    Q_OBJECT
public:
    Registry(store::StoreClient &store, std::function<Roster()> roster);

    void start() { m_mirror.start(); }
    bool isReady() const { return m_mirror.isReady(); }
    const State &state() const { return m_state; }
    /// The newer of the stored CA and this node's own. The history is never empty.
    const CaRecord &ca() const { return m_ca; }

    /// Call it before start(), and whenever the node's certificate or CA has changed.
    void setCredentials(const security::Credentials &credentials);
    void refreshRoster();

    /// Completes when the state includes every change that was committed before the call.
    Task<> sync();

    /// Gets the stored record, or a default one with an empty `kind`. It may run several times.
    using Edit = std::function<Result<void>(KeyRecord &)>;
    /// An atomic read-modify-write. Writes nothing if `edit` changes nothing.
    Task<> update(const QString &key, Edit edit);
    Task<> remove(QString key);
    /// Fails with code::conflict if the stored CA has changed since ca() was read.
    Task<> replaceCa(CaRecord record);

Q_SIGNALS:
    void changed();

private:
    void load(const store::Node &node);
    void unload(const QString &key);
    void selectCa();

    store::StoreClient &m_store;
    std::function<Roster()> m_roster;
    State m_state;
    CaRecord m_ca;
    CaRecord m_ownCa;
    std::optional<CaRecord> m_storedCa;
    quint64 m_storedCaIndex = 0;
    store::KeyMirror m_mirror;
};

} // namespace qd::access
