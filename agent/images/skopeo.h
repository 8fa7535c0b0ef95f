// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/images/engine/reference.h"
#include "agent/images/image_store.h"
#include "agent/images/interfaces.h"
#include "agent/images/tool.h"
#include "agent/images/transfers.h"
#include "agent/store/store_client.h"

namespace qd::images {

/// Runs skopeo in a staging directory. It reads its own configuration files for mirrors, insecure
/// registries and the signature policy.
class Skopeo {
public:
    explicit Skopeo(ImageStore::Staging staging);

    /// Adds the cluster's credentials, and then `own`, to those of skopeo's auth.json.
    Task<> useCredentials(store::StoreClient *store, RegistryAuths own);
    /// The manifest for this machine. Empty if it is in a format that has to be converted.
    Task<std::optional<Manifest>> inspect(Reference reference);
    /// Both put an image into the staging directory, and verify it.
    Task<VerifiedImage> download(
        const Reference &reference, const std::optional<Manifest> &manifest, Transfer *transfer);
    /// `source` is relative to the staging directory. `uploadedBytes` is the archive's size before
    /// it was decompressed.
    Task<VerifiedImage> extract(const QString &source, qint64 uploadedBytes, Transfer *transfer);

private:
    struct Source {
        QStringList arguments;
        qint64 downloadBytes = 0; ///< 0: unknown
        qint64 uploadedBytes = 0; ///< 0: the source is a registry
    };

    Task<VerifiedImage> copy(Source source, Transfer *transfer);
    ToolCall call(const QStringList &arguments) const;

    ImageStore::Staging m_staging;
    QProcessEnvironment m_environment = QProcessEnvironment::systemEnvironment();
    int m_copies = 0;
};

/// Stores or, with an empty password, removes the cluster's credentials for a registry.
Task<> setCredentials(store::StoreClient *store, api::RegistryLogin login);

} // namespace qd::images
