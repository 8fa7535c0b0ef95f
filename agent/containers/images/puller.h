// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/images/engine/reference.h"
#include "agent/containers/images/image_store.h"
#include "agent/containers/images/transfers.h"
#include "agent/store/client/store_client.h"
#include "shared/base/single_shot_timer.h"

#include <QDeadlineTimer>

namespace qd::images {

/// Gets images from registries into the store, with as few requests as skopeo allows.
class Puller {
public:
    struct Request {
        Reference reference;
        RegistryAuths secrets;
        std::optional<PulledImage> present; ///< what the node has under this name
        Transfer *transfer = nullptr;
        QList<ImageStore::Pin> pins = {}; ///< keep the result until the caller has recorded it
    };

    Puller(ImageStore &store, store::StoreClient &clusterStore);

    Task<PulledImage> pull(Request *request);
    /// The digest that the registry now gives for the name, with the cluster's credentials.
    Task<QString> currentManifest(Reference reference);
    /// Deletes the layers that failed pulls have left for the next attempt.
    void discardPartial() { m_partial.clear(); }
    void discardPartial(const QString &name) { m_partial.remove(name); }

private:
    struct Job;
    /// A registry's request to wait.
    struct Hold {
        QDeadlineTimer end;
        Error error;
    };

    Task<PulledImage> pullAs(Request *request, const QMap<QString, QString> *auths);
    Task<PulledImage> pullWith(Job *job, const QJsonObject *authFile);
    Task<VerifiedImage> download(Job *job);
    Task<QString> downloadBlobs(Job *job);
    static Task<> findSize(Job *job);
    SkippedLayers checkPlaceholders(Job *job, const ImageParts &parts);
    void keepPartial(const Job &job);

    ImageStore &m_store;
    store::StoreClient &m_clusterStore;
    QHash<QString, ImageStore::Staging> m_partial; ///< by name
    QHash<QString, Hold> m_holds;                  ///< by name and the digest of the credentials
    SingleShotTimer m_expiry{[this] { discardPartial(); }};
};

} // namespace qd::images
