// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/volumes/engine/failover.h"

#include "agent/kube/kinds/volume_place.h"

namespace qd::volumes {

using namespace kube;

namespace {

Objects withSiblings(const State &state, const ObjectPtr &volume)
{
    Objects group = kinds::siblingsOf(state, *volume);
    group.push_back(volume);
    return group;
}

/// A pending or terminating pod may be another version of a placed one, and not fit beside it.
Objects representativesOf(const Objects &pods)
{
    Objects placed = pods;
    std::erase_if(placed, [](const auto &pod) { return pod->deleting || pod->nodeName.isEmpty(); });
    if (!placed.empty() || pods.empty())
        return placed;
    return {*std::ranges::min_element(pods, {}, &Object::deleting)};
}

} // namespace

QString currentPeerOf(const Object &volume)
{
    const auto record = kinds::VolumePlace::of(volume.json).replication;
    return record && record->isPeerCurrent() && kinds::isReplicated(volume) ? record->peer
                                                                            : QString();
}

QString lastingObstacle(const State &state, const ObjectPtr &volume)
{
    const Objects group = withSiblings(state, volume);
    for (const ObjectPtr &member : group) {
        const Key key = kinds::claimKeyOf(*member);
        // Its pods also have data in a directory of the node.
        if (const ObjectPtr claim = state.find(key);
            claim && annotationOf(claim->json, "quarterdeck/pinned") == u"true")
            return "the claim " + key.name + " is pinned to its node";
        if (!kinds::isReplicated(*member) &&
            kinds::managingNodeOf(*member) == kinds::managingNodeOf(*volume))
            return "its pod's claim " + key.name + " is not replicated";
    }
    const Objects pods = podsOf(state, group);
    const auto isBare = [](const ObjectPtr &pod) {
        return pod->controllerUid.isEmpty() && !pod->nodeName.isEmpty();
    };
    if (!pods.empty() && std::ranges::all_of(pods, isBare))
        return "pod " + pods.front()->key.name + " has no controller";
    return {};
}

QString failoverObstacle(
    const State &state, const ObjectPtr &volume, TargetChoice &choice, Followers followers)
{
    const QString peer = currentPeerOf(*volume);
    if (!reachableNode(state, peer))
        return "it has no other current copy";
    if (QString obstacle = lastingObstacle(state, volume); !obstacle.isEmpty())
        return obstacle;
    const Objects group = withSiblings(state, volume);
    QList<Key> claims;
    for (const ObjectPtr &member : group) {
        claims += kinds::claimKeyOf(*member);
        if (kinds::managingNodeOf(*member) != peer && currentPeerOf(*member) != peer)
            return "its pod's claim " + claims.last().name + " has no current copy on " + peer;
    }
    const Objects pods = podsOf(state, group);
    const auto fits = pods.empty() ? peer : choice.choose(representativesOf(pods), claims, {peer});
    const auto fitsAlone = [&](const ObjectPtr &pod) {
        return !pod->controllerUid.isEmpty() && choice.choose({pod}, claims, {peer});
    };
    return fits || (followers == Followers::Any && std::ranges::any_of(pods, fitsAlone))
               ? QString()
               : fits.error().message;
}

QStringList pullableImagesOf(const Objects &pods)
{
    constexpr qsizetype maxImages = 16;
    constexpr qsizetype maxLength = 512;
    QStringList images;
    for (const ObjectPtr &pod : pods) {
        if (!arrayAt(pod->json, "spec.imagePullSecrets").isEmpty())
            continue;
        for (const QJsonObject &container : objectsAt(pod->json, "spec.initContainers") +
                                                objectsAt(pod->json, "spec.containers")) {
            const QString image = stringAt(container, "image");
            if (!image.isEmpty() && image.size() <= maxLength &&
                stringAt(container, "imagePullPolicy") != u"Never")
                images += image;
        }
    }
    images.sort();
    images.removeDuplicates();
    return images.mid(0, maxImages);
}

Result<QString> chooseForPods(
    const State &state, const ObjectPtr &volume, TargetChoice &choice,
    const QStringList &candidates)
{
    const Objects pods = representativesOf(kinds::podsOfVolume(state, *volume));
    QList<Key> claims;
    for (const ObjectPtr &pod : pods)
        claims += kinds::claimsOf(pod->json);
    claims.removeIf([&state](const Key &key) {
        const ObjectPtr claim = state.find(key);
        const ObjectPtr bound = claim ? kinds::boundVolumeOf(state, *claim) : nullptr;
        return bound && !kinds::shouldBeReplicated(state, *bound);
    });
    claims += kinds::claimKeyOf(*volume);
    return choice.choose(pods, claims, candidates);
}

} // namespace qd::volumes
