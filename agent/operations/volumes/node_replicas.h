// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/core/context.h"
#include "agent/operations/volumes/drbd.h"

namespace qd::volumes {

/// The bytes that a node has for replicated copies, or why it cannot hold any.
Task<qint64> spaceForImages(control::NodeLinks &links, QString machineId);

/// Carries out planDevice() for this node's copies, and stores their reports.
class NodeReplicas : public QObject {
public:
    explicit NodeReplicas(const operations::Context &context);

private:
    using MemoryPtr = std::shared_ptr<DeviceMemory>; ///< shared with the running operations

    void decide(operations::Step &step);
    void guard(operations::Step &step) const;
    MemoryPtr recall(const DeviceInput &input) const;
    void drive(operations::Step &step, int slot, const DeviceInput &input, const MemoryPtr &memory);
    Task<> load();
    Task<> perform(Operation operation, int slot, DeviceInput input, MemoryPtr memory);
    QString address() const;

    operations::Context m_context;
    const Drbd m_drbd;
    operations::Records<ReplicaReport> m_reports;
    operations::Records<QByteArray> m_secrets;
    bool m_isLoaded = false;
    QString m_address;
    qint64 m_addressMs = 0;
    QMap<QString, MemoryPtr> m_memories; ///< by slot and name
    operations::Controller m_guard;
    operations::Controller m_controller;
};

} // namespace qd::volumes
