// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kinds/shared_claims.h"

#include "agent/kube/kinds/rbac.h"
#include "shared/formats/kube/compose_sharing.h"
#include "shared/formats/kube/pod.h"
#include "shared/formats/kube/status.h"

namespace qd::kube::kinds {
namespace {

bool mayShare(const State &state, const QString &name)
{
    const ObjectPtr ns = state.find({Kind::Namespace, {}, name});
    return ns && sharing::isUnconfined(ns->labels);
}

QStringList listedBorrowers(const Object &claim)
{
    return annotationOf(claim.json, sharing::kWith).split(u',', Qt::SkipEmptyParts);
}

} // namespace

Key claimAt(const QString &id)
{
    return {kClaim, id.section(u'/', 0, 0), id.section(u'/', 1)};
}

Key holderOf(const Object &claim)
{
    const bool isInPlace = claim.labels.value(QLatin1String(sharing::kInto)) == claim.key.ns;
    return isInPlace ? claimAt(sharing::holderOf(claim.json)) : Key{kClaim, {}, {}};
}

std::vector<ObjectPtr> linksTo(const State &state, const Key &holder)
{
    std::vector<ObjectPtr> links;
    for (const auto &[key, claim] : state.all(kClaim)) {
        if (holderOf(*claim) == holder)
            links.push_back(claim);
    }
    return links;
}

bool isOpenTo(const Object &claim, const QString &ns)
{
    return ns == claim.key.ns || listedBorrowers(claim).contains(ns);
}

std::vector<ObjectPtr> podsOfClaim(const State &state, const Object &claim)
{
    QStringList namespaces = QStringList{claim.key.ns} + listedBorrowers(claim);
    namespaces.removeDuplicates();
    std::vector<ObjectPtr> pods;
    for (const QString &ns : std::as_const(namespaces)) {
        for (const ObjectPtr &pod : state.inNamespace(Kind::Pod, ns)) {
            if (claimsOf(pod->json).contains(claim.key))
                pods.push_back(pod);
        }
    }
    return pods;
}

std::optional<QJsonObject> withNewBorrowers(const State &state, const Object &claim)
{
    QStringList namespaces;
    for (const ObjectPtr &link : linksTo(state, claim.key)) {
        if (mayShare(state, link->key.ns))
            namespaces += link->key.ns;
    }
    const QStringList listed = listedBorrowers(claim);
    if (!listed.isEmpty()) {
        for (const ObjectPtr &pod : podsOfClaim(state, claim)) {
            if (pod->key.ns != claim.key.ns && !isPodTerminal(pod->json))
                namespaces += pod->key.ns;
        }
    }
    namespaces.sort();
    namespaces.removeDuplicates();
    if (namespaces == listed)
        return std::nullopt;
    QJsonObject json = claim.json;
    setEntry(
        json, "metadata.annotations", sharing::kWith,
        namespaces.isEmpty() ? QJsonValue(QJsonValue::Undefined) : namespaces.join(u','));
    return json;
}

Result<void> admitLink(const Write &write)
{
    const QString holder = sharing::holderOf(write.object);
    const auto placeOf = [](const QJsonObject &link) {
        return stringMapAt(link, "metadata.labels").value(sharing::kInto);
    };
    const bool isUnchanged = holder == sharing::holderOf(write.previous) &&
                             placeOf(write.object) == placeOf(write.previous);
    if (holder.isEmpty() || isUnchanged)
        return {};
    const rbac::Action action{.verb = "create", .resource = "pods", .ns = claimAt(holder).ns};
    if (write.requester && !rbac::allows(write.state, *write.requester, action))
        return fail(rbac::refusalOf(write.requester->name, action));
    if (!write.user.name.isEmpty() && !mayShare(write.state, write.key.ns))
        return fail(forbiddenError(write.key, "pod security forbids another namespace's claim"));
    return {};
}

Result<void> resolveLinks(const State &state, const Key &key, QJsonObject &pod)
{
    constexpr std::string_view field = "persistentVolumeClaim.claimName";
    if (claimsOf(pod).isEmpty())
        return {};
    QJsonArray volumes;
    for (QJsonObject volume : objectsAt(pod, "spec.volumes")) {
        const QString name = stringAt(volume, field);
        const auto isOwn = [&key](const ObjectPtr &link) { return link->key.ns == key.ns; };
        if (name.contains(u'/') && std::ranges::none_of(linksTo(state, claimAt(name)), isOwn))
            return fail(forbiddenError(key, "the claim " + name + " is not shared with " + key.ns));
        const ObjectPtr claim = state.find({kClaim, key.ns, name});
        if (claim && !holderOf(*claim).name.isEmpty())
            setAt(volume, field, sharing::holderOf(claim->json));
        volumes += volume;
    }
    setAt(pod, "spec.volumes", volumes);
    return {};
}

Result<void> checkNotBorrowed(const State &state, const Key &key)
{
    if (key.kind != kClaim && key.kind != Kind::Namespace)
        return {};
    for (const auto &[link, claim] : state.all(kClaim)) {
        const Key holder = holderOf(*claim);
        const bool isAffected = key.kind == kClaim ? holder == key : holder.ns == key.name;
        if (isAffected && link.ns != holder.ns && state.find(holder) && mayShare(state, link.ns))
            return fail(forbiddenError(
                key, QStringLiteral("%1 is shared with %2; first delete the claim %3 there")
                         .arg(holder.name, link.ns, link.name)));
    }
    return {};
}

} // namespace qd::kube::kinds
