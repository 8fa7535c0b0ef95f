// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/host/systemd/client.h"
#include "agent/operations/automations/catalog.h"
#include "agent/operations/core/context.h"
#include "shared/net/security/identity.h"

namespace qd::automations {

/// The subject of an automation's certificate.
security::Identity identityOf(const Definition &definition);
/// The path of qdctl, which hosts the scripts; empty if this node has none.
QString hostProgram();

/// Starts runs on this voter, each as a transient unit.
class Launcher {
public:
    Launcher(const operations::Context &context, Catalog &catalog);

    /// Starts the record's current run. code::badInput and code::denied mean that no other node
    /// could start it either.
    Task<> launch(Record record);

private:
    Task<Job> prepare(Record record);
    Task<> startUnit(Job job);
    Result<QMap<QString, QString>> secretsOf(const Definition &definition) const;
    QStringList voterAddresses() const;

    const operations::Context &m_context;
    Catalog &m_catalog;
    systemd::Client m_engine;
};

} // namespace qd::automations
