// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/access/grants.h"
#include "agent/cluster/control/admission.h"
#include "agent/operations/backup/jobs.h"

namespace qd::backup {

/// Copies each revocation to the target, so that no earlier backup brings that access back. A
/// restore applies them: see rebuildStore().
///
/// A revoked console keeps its record. A worker token or a namespace user is just deleted, so the
/// leader notes which exist, and copies those that have disappeared.
class Revocations {
public:
    explicit Revocations(const Job &job);

private:
    struct Noted {
        QString target;
        QStringList revokedKeys; ///< which that target has
        QStringList grants;      ///< the IDs of those that existed
        QD_FIELDS(target, revokedKeys, grants)
        bool operator==(const Noted &) const = default;
    };

    void decide(operations::Step &step);
    Task<> copy(QStringList ended, Noted next, quint64 index);

    Job m_job;
    store::StoreClient &m_store = m_job.context.agent.store;
    operations::Records<Noted> m_noted{m_store, kRootKey + "/revocations", kFormat};
    operations::Records<QByteArray> m_keys{m_store, access::kKeyRecords};
    operations::Records<QByteArray> m_workerTokens{m_store, control::kWorkerTokens};
    operations::Records<QByteArray> m_accounts{m_store, access::kAccounts};
    operations::Controller m_controller;
};

} // namespace qd::backup
