// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/ingress/engine/table.h"
#include "tests/simulation/operations/world.h"

/// Web sites behind the ingress, and a model of HAProxy.
namespace qd::opsim {

/// The agent with the latest copy of the store. Unlike the log, it can decrypt secrets.
const Agent &latestAgent();
/// From a public CA, whose clock is right.
security::WebCertificate certificateFor(const QStringList &hosts);
Task<>
createTlsSecret(const QString &ns, const QString &name, const security::WebCertificate &content);
/// With its namespace. Its host is NAME.test, and its Secret has the same name.
Task<> createSite(const QString &ns, const QString &name, const QString &path = "/");
/// The data files that HAProxy has loaded; nothing if it is not running.
std::optional<QByteArray> servedOn(const Machine &machine);
/// The number of nodes that have this text in servedOn().
int nodesServing(const QByteArray &text);

/// Checks the invariants of the published tables.
class SiteWorkflow : public Workflow {
    /// The routes name a Service that does not exist.
    QStringList leftovers() const override { return {"ingress.route"}; }

protected:
    void extend(Agent &agent) override;
    void check() override;

private:
    size_t m_checkedEntries = 0;
};

} // namespace qd::opsim
