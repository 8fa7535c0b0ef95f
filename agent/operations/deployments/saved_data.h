// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/deployments/past_revisions.h"
#include "shared/protocol/api/methods/node_deployments.h"
#include "shared/protocol/planning/command.h"
#include "shared/protocol/planning/history.h"

namespace qd::deployments {

/// The kept states of applications' data, on a voter: backups, displaced copies and removals.
class SavedData {
public:
    /// An application, and how much of its past the user may reach.
    struct Scope {
        QString ns;
        QString name;
        /// Others reach neither displaced data, nor an earlier namespace of this name.
        bool isAdmin = false;
        QStringList workloads = {}; ///< the names of those that run afterwards
    };

    explicit SavedData(const operations::Context &context);

    QList<QJsonObject> revisions(const Scope &scope) const;
    QList<deploy::RemovedData> removals(const Scope &scope) const;
    /// Of a removal's last revision, or of displaced data. None if no revision is known for it.
    std::optional<deploy::Point>
    pointOf(const Scope &scope, const api::UndeleteOrder &request) const;
    /// What a point of displaced data covers. Empty for whole volumes.
    QStringList directoriesOf(const Scope &scope, const QString &id) const;
    /// As deploy::Target::checkData().
    Task<> check(Scope scope, deploy::DataPoint data);
    /// Of any data but a backup. It stores a restore of the trash, and waits for that.
    Task<deploy::DataCopy> restore(Scope scope, deploy::DataPoint data, QString id);

private:
    const kube::State &state() const { return m_context.kubernetes.state(); }
    /// The live ones first.
    QList<QJsonObject> allRevisions(const Scope &scope) const;
    /// Fails unless the node of a point that covers only directories can keep the other files.
    Task<> checkPartial(Scope scope, deploy::DataPoint data);
    QList<trash::Entry> removedParts(const Scope &scope) const;
    /// Those with a copy that this restore has fenced.
    QStringList fencedVolumes(const Scope &scope, const QString &restoreId) const;
    Result<trash::Restore> restoreOf(const Scope &scope, const deploy::DataPoint &data) const;

    operations::Context m_context;
    trash::Catalog m_trash{m_context.agent.store, m_context.agent.membership};
    backup::Catalog m_backups{m_context.agent.store};
    PastRevisions m_revisions{m_context, m_trash, m_backups};
};

} // namespace qd::deployments
