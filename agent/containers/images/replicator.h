// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/node_lookup.h"
#include "agent/containers/images/catalog.h"
#include "agent/containers/images/image_store.h"
#include "agent/containers/images/transfers.h"
#include "shared/async/shared_tasks.h"

namespace qd::images {

/// Keeps the content of every imported image on this node, by copying it from other nodes.
class Replicator {
public:
    Replicator(
        ImageStore &store, Catalog &catalog, Transfers &transfers, control::NodeLookup nodes);

    /// Tries the node `source` first, then the others.
    Task<> ensure(ImportedImage image, QString source = {});
    /// Copies images that are not in the catalog yet, and keeps them until release().
    Task<> prefetch(api::ImageFetch request);
    void release(const QStringList &names);
    Task<api::ImageBlobChunk> read(api::ImageBlobRange range);

private:
    Task<> fetchMissing();
    Task<> fetch(ImportedImage image, QString source);
    Task<> fetchFrom(QString node, const ImportedImage *image, Transfer *transfer);
    Task<> fetchBlob(
        QString node, api::ImageBlobRange range, QString path, qint64 maxBytes,
        std::function<void(qint64)> progress);

    ImageStore &m_store;
    Catalog &m_catalog;
    Transfers &m_transfers;
    control::NodeLookup m_nodes;
    QHash<QString, ImageStore::Pin> m_prefetched; ///< by name
    SharedTasks<void> m_fetches;
    TaskHandle m_background;
    QObject m_tasks;
};

} // namespace qd::images
