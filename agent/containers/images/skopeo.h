// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/images/engine/reference.h"
#include "agent/containers/images/image_store.h"
#include "agent/containers/images/interfaces.h"
#include "agent/containers/images/tool.h"
#include "agent/containers/images/transfers.h"
#include "agent/store/client/store_client.h"

namespace qd::images {

/// Runs skopeo in a staging directory. It reads its own configuration files for mirrors, insecure
/// registries and the signature policy.
class Skopeo {
public:
    explicit Skopeo(ImageStore::Staging staging);

    /// Adds the cluster's credentials, and then `own`, to those of skopeo's auth.json. They replace
    /// a credential helper for the same registry. Gives the resulting file.
    Task<QJsonObject> useCredentials(store::StoreClient *store, QMap<QString, QString> own);
    /// The manifest for this machine. Empty if it is in a format that has to be converted.
    Task<std::optional<Manifest>> inspect(Reference reference);
    /// Copies the unchanged manifest, and the blobs of which the OCI layout has no file, into that
    /// layout. A blob appears once it is complete. Gives the manifest's digest. `totalBytes` gives
    /// 0 while the size of the download is unknown.
    Task<QString> downloadBlobs(
        const Reference *reference, const QString *layout, std::function<qint64()> totalBytes,
        Transfer *transfer);
    /// Both put a whole image into the staging directory, and verify it.
    Task<VerifiedImage> downloadConverted(const Reference &reference, Transfer *transfer);
    /// `source` is relative to the staging directory. `uploadedBytes` is the archive's size before
    /// it was decompressed.
    Task<VerifiedImage> extract(const QString &source, qint64 uploadedBytes, Transfer *transfer);
    /// Set if the last run failed on status 429: the seconds to wait, or 0 if none were named.
    std::optional<qint64> retryAfter() const { return m_retryAfter; }

private:
    struct Source {
        QStringList arguments;
        qint64 uploadedBytes = 0;     ///< 0: the source is a registry
        QStringList directories = {}; ///< that receive the files
        std::function<qint64()> totalBytes = {};
    };

    Task<QByteArray> runWithRegistry(ToolCall tool);
    Task<> copy(const Source *source, Transfer *transfer);
    Task<VerifiedImage> copyAndVerify(Source source, Transfer *transfer);
    ToolCall call(const QStringList &arguments) const;

    ImageStore::Staging m_staging;
    QProcessEnvironment m_environment = QProcessEnvironment::systemEnvironment();
    int m_copies = 0;
    int m_logs = 0;
    std::optional<qint64> m_retryAfter;
};

/// Stores or, with an empty password, removes the cluster's credentials for a registry.
Task<> setCredentials(store::StoreClient *store, api::RegistryLogin login);

} // namespace qd::images
