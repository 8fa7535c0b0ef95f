// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/core/static_pod.h"
#include "agent/kube/kinds/csi.h"

#include <QCryptographicHash>

namespace qd::kube::kinds {

std::optional<CsiVolumeId> CsiVolumeId::of(const Object &volume)
{
    const QString name = stringAt(volume.json, "spec.csi.driver");
    if (name.isEmpty() || name == kLocalDriver)
        return std::nullopt;
    return CsiVolumeId{name, stringAt(volume.json, "spec.csi.volumeHandle")};
}

Key CsiVolumeId::attachmentKey(const QString &node) const
{
    return {kVolumeAttachment, {}, "csi-" + csiDigest(handle + driver + node)};
}

QString csiDigest(const QString &text)
{
    return QString::fromLatin1(
        QCryptographicHash::hash(text.toUtf8(), QCryptographicHash::Sha256).toHex());
}

QJsonObject csiDriverSpec(const State &state, const QString &driver)
{
    const ObjectPtr object = state.find({kCsiDriver, {}, driver});
    return object ? objectAt(object->json, "spec") : QJsonObject();
}

bool needsAttachment(const State &state, const QString &driver)
{
    return boolAt(csiDriverSpec(state, driver), "attachRequired", true);
}

QJsonObject csiRegistration(const State &state, const QString &node, const QString &driver)
{
    if (const ObjectPtr object = state.find({kCsiNode, {}, node})) {
        for (const QJsonObject &entry : objectsAt(object->json, "spec.drivers")) {
            if (stringAt(entry, "name") == driver)
                return entry;
        }
    }
    return {};
}

QList<Key> nodeSecretsOf(const Object &volume)
{
    const QJsonObject source = objectAt(volume.json, "spec.csi");
    QList<Key> keys;
    for (const char *field :
         {"nodeStageSecretRef", "nodePublishSecretRef", "nodeExpandSecretRef"}) {
        if (const QJsonObject secret = objectAt(source, field); !secret.isEmpty())
            keys.append({Kind::Secret, stringAt(secret, "namespace"), stringAt(secret, "name")});
    }
    return keys;
}

QList<TokenSpec> csiTokenSpecsOf(const State &state, const QJsonObject &pod)
{
    QList<TokenSpec> specs;
    if (isStaticPodUid(stringAt(pod, "metadata.uid")))
        return specs;
    for (const QJsonObject &each : objectsAt(pod, "spec.volumes")) {
        const ObjectPtr claim = state.find(claimOfPodVolume(pod, each));
        const ObjectPtr volume = claim ? boundVolumeOf(state, *claim) : nullptr;
        const QString driver =
            stringAt(volume ? objectAt(volume->json, "spec") : each, "csi.driver");
        for (const QJsonObject &request : objectsAt(csiDriverSpec(state, driver), "tokenRequests"))
            specs.append(tokenSpecOf(request));
    }
    return specs;
}

} // namespace qd::kube::kinds
