// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/images/replicator.h"
#include "shared/net/http/server.h"

namespace qd::images {

/// A read-only registry on loopback that serves the imported images to Docker, as its mirror of
/// Docker Hub. This lets `docker pull NAME` succeed without a registry. Only root may use it.
class DockerMirror {
public:
    DockerMirror(ImageStore &store, Catalog &catalog, Replicator &replicator);

    /// Listens, and writes Docker's option to `directory`/docker.env. Prefers the port in that
    /// file.
    Result<void> start(const QString &directory);

private:
    void handle(const http::Request &request, const http::Answer &answer);
    QList<ImportedImage> imagesOf(const QString &repository) const;
    Task<> sendManifest(http::Answer answer, QString repository, QString version);
    Task<> sendBlob(http::Answer answer, QString repository, QString digest);

    ImageStore &m_store;
    Catalog &m_catalog;
    Replicator &m_replicator;
    http::Server m_server;
};

} // namespace qd::images
