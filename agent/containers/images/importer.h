// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/progress_stream.h"
#include "agent/containers/images/replicator.h"

namespace qd::images {

/// Imports an archive on the node that receives it: verifies and unpacks the images, has the other
/// nodes copy them, and only then adds their names to the catalog, all in one write.
class Importer {
public:
    /// Waits until the names are available on this node.
    using SyncHere = std::function<Task<>(const api::ImageNames &)>;

    Importer(
        ImageStore &store, Catalog &catalog, Transfers &transfers, control::NodeLookup nodes,
        SyncHere syncHere);

    /// What can be checked before any data arrives. Normalizes the name.
    Result<api::ImageImport> check(api::ImageImport request) const;
    Task<api::ImageProgress> run(api::ImageImport request, control::ProgressStream *stream);

private:
    struct Job;

    Task<> store(Job *job);
    Task<> replicate(Job *job);
    Task<> publish(Job *job);

    ImageStore &m_store;
    Catalog &m_catalog;
    Transfers &m_transfers;
    control::NodeLookup m_nodes;
    SyncHere m_syncHere;
};

} // namespace qd::images
