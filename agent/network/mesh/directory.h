// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/feature.h"
#include "agent/network/mesh/tunnel.h"
#include "agent/store/client/key_mirror.h"

namespace qd::mesh {

/// Keeps the tunnel and the members' records in the store in step. On a voter, it also revokes the
/// keys of removed nodes.
class Directory : public QObject {
public:
    /// The tunnel must outlive it.
    Directory(const control::FeatureContext &context, Tunnel &tunnel);
    ~Directory() override;

    /// It has been enrolled, and has not joined yet.
    bool isPending(const QString &machineId) const;
    /// A record that cannot be read or written; empty if there is none.
    QString problem() const { return m_readError.isEmpty() ? m_writeError : m_readError; }

private:
    Task<> run();
    void applyRecords();
    Task<> publish();
    Task<> sweep();

    control::FeatureContext m_context;
    Tunnel &m_tunnel;
    QMap<QString, store::Node> m_records; ///< by key
    QMap<QString, int> m_absences;        ///< sweeps in a row in which its node was no member
    QString m_readError;
    QString m_writeError;
    store::KeyMirror m_mirror;
    TaskHandle m_running;
};

} // namespace qd::mesh
