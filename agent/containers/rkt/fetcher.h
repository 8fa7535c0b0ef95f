// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/rkt/engine/discovery.h"
#include "agent/containers/rkt/store.h"

namespace qd::appc {

enum class StorePolicy { StoreFirst, StoreOnly, NoStore };

/// Finds, downloads and verifies images. The caller holds the store's lock.
///
/// Unless the settings skip signatures, it only returns images that were signed by a key that is
/// trusted for their name and valid now, also from the store.
class Fetcher {
public:
    Fetcher(Settings settings, StorePolicy policy);

    /// `reference` is an ID, a file, a URL or a name. `signature` is a file, or empty.
    Result<ImageTree> fetch(const QString &reference, const QString &signature = {}) const;
    /// Checks the trust of one stored image, without its dependencies.
    Result<StoredImage> findStored(const QString &id) const;

private:
    /// An archive in a private directory.
    struct Candidate {
        Scratch scratch;
        QString url;
        bool isLatest = false;
        std::optional<Dependency> wanted;

        QString archive() const { return *scratch + "/image.aci"; }
        QString signature() const { return *scratch + "/image.aci.asc"; }
    };

    Result<StoredImage> fetchOne(const QString &reference, const QString &signature) const;
    Result<StoredImage> fetchFile(const QString &path, const QString &signature) const;
    Result<StoredImage> fetchUrl(const QString &url, const QString &signature) const;
    Result<StoredImage> fetchDocker(const QString &url) const;
    Result<StoredImage> fetchName(const Dependency &wanted, const QString &signature) const;
    Result<ImageUrls> downloadByName(const Dependency &wanted, const QString &path) const;
    Result<void> trustDiscoveredKeys(const Dependency &wanted) const;
    Result<void>
    getSignature(const Candidate &candidate, const QString &file, const QString &url) const;
    Result<StoredImage> import(const Candidate &candidate) const;
    Result<StoredImage> accepted(const StoredImage &image) const;
    QList<StoredImage> usableImages() const;

    Settings m_settings;
    StorePolicy m_policy;
    Store m_store;
};

} // namespace qd::appc
