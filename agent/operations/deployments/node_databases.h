// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/core/context.h"
#include "shared/protocol/api/methods/node_databases.h"

#include <QSet>

namespace qd::deployments {

/// Serves `nodedatabase.*`. A workload controls its volume, so no link in one leads outside it.
class NodeDatabases : public QObject {
public:
    explicit NodeDatabases(const operations::Context &context);

private:
    Task<api::ImageTraits> describeImage(api::PinnedImage request);
    Task<api::DatabaseVersions> readVersions(api::DataDirectories request);
    Task<> checkRoom(api::UpgradedVolume request);
    Task<> install(api::UpgradedVolume request);
    Task<> merge(api::PartialCopy request);
    Result<QString> directoryOfVolume(const QString &name) const;

    operations::Context m_context;
    /// The volumes that merge() is working on. Its tasks can outlast these members.
    std::shared_ptr<QSet<QString>> m_merging = std::make_shared<QSet<QString>>();
};

} // namespace qd::deployments
