// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/service/runtime.h"
#include "agent/kube/policy/enforcer.h"
#include "agent/kube/policy/engine/calicoctl.h"
#include "shared/net/http/access.h"
#include "shared/net/http/change_reporter.h"
#include "shared/net/http/server.h"

namespace qd::policy {

struct CalicoSetup {
    QList<containers::Runtime *> runtimes; ///< they outlive the server
    http::AccessPolicy access;
    std::function<void(const http::Change &)> audit;
};

/// Runs calicoctl's commands. The program posts {"arguments": [...], "input": "..."} to
/// calico.sock in the run directory, and prints the response's text.
class CalicoServer : public QObject {
public:
    CalicoServer(
        const control::FeatureContext &agent, Enforcer &enforcer, const QString &nodeName,
        CalicoSetup setup);

private:
    void handle(const http::Request &request, const http::Answer &plain);
    /// `denial` is the message for a caller who may only read. `audit` precedes a change.
    Task<QString> run(CalicoCommand command, QString denial, std::function<void()> audit);
    Task<> carryOut(CalicoPlan plan);
    /// Appends the request that reverses the write to `undo`, and returns the write's index.
    Task<quint64> write(store::WriteRequest request, QList<store::WriteRequest> *undo);
    std::optional<Container> findContainer(const QString &word) const;

    store::StoreClient &m_store;
    Enforcer &m_enforcer;
    CalicoSetup m_setup;
    CalicoCommand m_template;
    QString m_unavailable;
    bool m_isWorker;
    http::ChangeReporter m_changes;
    http::Server m_server;
};

} // namespace qd::policy
