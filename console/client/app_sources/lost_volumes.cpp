// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/app_sources/lost_volumes.h"

#include "console/client/app_orders/client_target.h"
#include "shared/formats/kube/status.h"

namespace qd::definition {
namespace {

constexpr QLatin1String kBuiltInDriver("local.quarterdeck");

bool isErasedByDriver(const QJsonObject &volume)
{
    const QString driver = kube::stringAt(volume, "spec.csi.driver");
    const QString provisioner = kube::annotationOf(volume, "pv.kubernetes.io/provisioned-by");
    return kube::stringAt(volume, "spec.persistentVolumeReclaimPolicy") == u"Delete" &&
           driver != kBuiltInDriver && !(driver.isEmpty() && provisioner.isEmpty());
}

Task<bool> losesDataWith(deploy::Target *cluster, QJsonObject claim)
{
    const QString name = kube::stringAt(claim, "spec.volumeName");
    if (name.isEmpty())
        co_return false;

    const QJsonObject reference = deploy::referenceTo("PersistentVolume", {}, name);
    const auto volume = co_await cluster->find(reference);
    // A confined user cannot read the policy. Only an external provisioner is named on the claim.
    if (!volume && kube::hasReason(volume.error(), "Forbidden"))
        co_return !kube::annotationOf(claim, "volume.kubernetes.io/storage-provisioner").isEmpty();
    co_return volume.map(isErasedByDriver);
}

} // namespace

Task<QStringList> claimsLostBy(kubeclient::Client client, deploy::Plan removal)
{
    deploy::ClientTarget cluster(client, removal.application.ns);
    QStringList names;
    for (const deploy::Change &change : std::as_const(removal.changes)) {
        if (change.action != deploy::Change::Delete ||
            kube::stringAt(change.object, "kind") != u"PersistentVolumeClaim")
            continue;
        QD_CO_TRY_ASSIGN(isLost, co_await losesDataWith(&cluster, change.object));
        if (*isLost)
            names += kube::stringAt(change.object, "metadata.name");
    }
    co_return names;
}

Task<session::Losses> lossesOfRemoval(kubeclient::Client client, deploy::Plan removal)
{
    QD_CO_TRY_ASSIGN(claims, co_await claimsLostBy(client, removal));
    if (claims->isEmpty())
        co_return session::Losses();
    co_return session::Losses(
        "The data in " + claims->join(", ") +
        " will be deleted permanently, because the trash does not keep a storage driver's "
        "volumes.");
}

} // namespace qd::definition
