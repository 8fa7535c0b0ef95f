// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/images/engine/records.h"
#include "agent/store/client/mirror.h"
#include "shared/async/notifier.h"

namespace qd::images {

/// Computes a key's new value from its current one, which is empty if the key does not exist.
using ValueEdit = std::function<Result<QByteArray>(const QByteArray &)>;

/// Compare-and-swap, repeated while other writers interfere.
Task<> editKey(store::StoreClient *store, const QString &key, ValueEdit edit);

/// The cluster's list of imported images, as this node last saw it.
class Catalog : public QObject {
    Q_OBJECT
public:
    explicit Catalog(store::StoreClient &store);
    void start() { m_mirror.start(); }

    const QList<ImportedImage> &images() const { return m_record.images; }
    /// With those that have lost their names, and that workloads still need.
    QList<ImportedImage> keptImages() const { return m_record.images + m_record.replaced; }
    std::optional<ImportedImage> find(const QString &name) const { return m_record.find(name); }
    bool isLoaded() const { return m_isLoaded; }
    /// Waits for the first listing. Fails if the stored catalog cannot be decoded.
    Task<> loaded();
    /// Reads the catalog with a quorum.
    Task<> refresh();
    /// Does a refresh unless there has been one. Before that, the catalog may be arbitrarily old,
    /// so nothing may be deleted for being absent from it.
    Task<> confirm();
    Task<> edit(std::function<Result<void>(CatalogRecord &)> change);
    /// See ImageService.
    void setDeployedDigests(std::function<Task<QSet<QString>>()> list)
    {
        m_deployed = std::move(list);
    }
    /// Empty until that is set.
    Task<QSet<QString>> deployedDigests() const;
    /// Drops the replaced images that no workload needs any more.
    Task<> dropUndeployed();

Q_SIGNALS:
    void changed();
    /// The stored catalog is damaged or too new. images() keeps the last one that could be read.
    void unreadable(const qd::Error &error);

private:
    void apply(const QByteArray &value, quint64 index);

    store::StoreClient &m_store;
    CatalogRecord m_record;
    Result<void> m_state;
    quint64 m_index = 0;
    bool m_isLoaded = false;
    bool m_isConfirmed = false;
    std::function<Task<QSet<QString>>()> m_deployed;
    Notifier m_firstListing;
    store::Mirror m_mirror;
};

} // namespace qd::images
