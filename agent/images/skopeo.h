// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/images/engine/reference.h"
#include "agent/images/image_store.h"
#include "agent/images/tool.h"
#include "agent/images/transfers.h"
#include "agent/store/store_client.h"

namespace qd::images {

/// Runs skopeo in a staging directory. It reads its own configuration files for mirrors, insecure
/// registries and the signature policy.
class Skopeo {
public:
    explicit Skopeo(ImageStore::Staging staging);

    /// Adds the cluster's credentials to those of skopeo's auth.json.
    Task<> useCredentials(store::StoreClient *store);
    /// The manifest for this machine. Empty if it is in a format that has to be converted.
    Task<std::optional<Manifest>> inspect(Reference reference);
    /// Copies an image into the staging directory, and verifies it. `transfer` gets `message`.
    Task<VerifiedImage>
    copy(QStringList source, QString message, qint64 totalBytes, Transfer *transfer);

private:
    ToolCall call(const QStringList &arguments) const;

    ImageStore::Staging m_staging;
    QProcessEnvironment m_environment = QProcessEnvironment::systemEnvironment();
    int m_copies = 0;
};

/// Stores or, with an empty password, removes the cluster's credentials for a registry.
Task<> setCredentials(store::StoreClient *store, api::RegistryLogin login);

} // namespace qd::images
