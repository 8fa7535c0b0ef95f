// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/feature.h"
#include "agent/containers/images/interfaces.h"
#include "shared/protocol/api/methods/image_replication.h"
#include "shared/protocol/api/methods/node_deployments.h"

namespace qd::images {

/// The image store of a node. Serves the image methods and collections for both runtimes.
class ImageService : public QObject, public NativeImages {
    Q_OBJECT
public:
    /// `docker` may be null; otherwise it must outlive this object.
    ImageService(const control::FeatureContext &context, DockerImages *docker);
    ~ImageService() override;

    Task<UnpackedImage> prepare(QString name, PullPolicy policy) override;
    /// A pull tries the matching `auths` in turn, and then the cluster's credentials. With a
    /// `pin`, it is that image or code::notFound.
    Task<UnpackedImage>
    prepareWith(QString name, PullPolicy policy, RegistryAuths auths, QString pin = QString());
    /// Gets an image for a deployment, and tells its pin.
    Task<api::PinReply> resolve(api::PinRequest request);
    /// The image with this digest, if it is on this node. It needs no store.
    Result<UnpackedImage> findUnpacked(const QString &digest);
    /// Lets Docker finish its start with the images that it has, although the catalog is unknown.
    void proceedWithoutCatalog();
    /// Removes the pulled images that no container uses. False if there were none.
    Task<bool> pruneUnused();
    /// What that would free on a file system, at most.
    qint64 unusedBytes(quint64 device) const;
    /// Selects the imported images that `image prune` removes. Without it, all are kept.
    using ObsoleteFilter = std::function<Task<QStringList>(QList<api::ImportedImage>)>;
    void setObsoleteFilter(ObsoleteFilter filter);
    /// Lists the images that the cluster's workloads are pinned to, by the digests of their
    /// configurations. Those stay in the cluster when their names are imported again.
    using DeployedDigests = std::function<Task<QSet<QString>>()>;
    void setDeployedDigests(DeployedDigests list);
    void setUsage(std::function<QMap<QString, int>()> usage) override;
    void usageChanged() override;
    /// Also lists and removes these images. They must outlive this object.
    void addRktImages(RktImages &rkt);

private:
    class Private;
    std::unique_ptr<Private> d;
};

} // namespace qd::images
