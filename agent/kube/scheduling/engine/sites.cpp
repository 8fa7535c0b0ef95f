// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/scheduling/engine/sites.h"

#include "agent/kube/kinds/csi.h"
#include "agent/kube/kinds/volume_place.h"

namespace qd::kube::scheduling {
namespace {

/// Node names by site.
using Sites = QMap<QString, QSet<QString>>;

/// Empty unless the node is on the mesh. Until its site is known, a node is alone.
QString siteOf(const ObjectPtr &node)
{
    if (!node || !node->labels.contains(kFoundSiteLabel))
        return {};
    const QString site = node->labels.value(kSiteLabel, node->labels.value(kFoundSiteLabel));
    return site.isEmpty() ? u'/' + node->key.name : site; // no label has a slash
}

Sites sitesOf(const State &state)
{
    Sites sites;
    for (const auto &[key, node] : state.all(Kind::Node)) {
        if (const QString site = siteOf(node); !site.isEmpty())
            sites[site].insert(key.name);
    }
    return sites;
}

QString applicationOf(const Object &object)
{
    return object.labels.value(QStringLiteral("app.kubernetes.io/instance"));
}

/// The pod's claims, and those of its namespace that do not name another application.
std::vector<ObjectPtr> claimsNear(const State &state, const Object &pod, const QList<Key> &own)
{
    std::vector<ObjectPtr> claims = state.inNamespace(kinds::kClaim, pod.key.ns);
    std::erase_if(claims, [&](const ObjectPtr &claim) {
        const QString application = applicationOf(*claim);
        const bool isForeign = !application.isEmpty() && application != applicationOf(pod);
        return claim->deleting || kinds::isEphemeralClaim(*claim) ||
               (isForeign && !own.contains(claim->key));
    });
    return claims;
}

bool awaitsReplicatedVolume(const State &state, const ObjectPtr &claim)
{
    if (!claim || kinds::boundVolumeOf(state, *claim))
        return false;
    // A restore reserves a volume for its claim. The pod must start wherever that is.
    const std::vector<ObjectPtr> volumes = kinds::volumesFor(state, *claim);
    if (!volumes.empty() && kinds::claimKeyOf(*volumes.front()) == claim->key)
        return false;
    const QString mark = annotationOf(claim->json, kinds::kReplicatedMark);
    return mark.isEmpty() ? kinds::provisionerOf(state, *claim) == kinds::kReplicatedProvisioner
                          : mark == u"true";
}

QStringList sitesWithData(const State &state, const std::vector<ObjectPtr> &claims)
{
    QStringList names;
    for (const ObjectPtr &claim : claims) {
        if (const ObjectPtr volume = kinds::boundVolumeOf(state, *claim))
            names += siteOf(state.find({Kind::Node, {}, kinds::managingNodeOf(*volume)}));
    }
    names.removeAll(QString());
    return names;
}

QStringList largestOf(const Sites &sites)
{
    qsizetype size = 0;
    for (const QSet<QString> &nodes : sites)
        size = std::max(size, nodes.size());
    QStringList names = sites.keys();
    names.removeIf([&](const QString &name) { return sites.value(name).size() < size; });
    return names;
}

} // namespace

bool areApart(const ObjectPtr &first, const ObjectPtr &second)
{
    const QString one = siteOf(first);
    const QString other = siteOf(second);
    return !one.isEmpty() && !other.isEmpty() && one != other;
}

QSet<QString> loneNodes(const State &state)
{
    QSet<QString> lone;
    for (const QSet<QString> &nodes : sitesOf(state)) {
        const auto holders = std::ranges::count_if(nodes, [&state](const QString &name) {
            return state.find({Kind::Node, {}, name})->labels.value(kinds::kReplicatedMark) !=
                   u"false";
        });
        if (holders < 2)
            lone += nodes;
    }
    return lone;
}

SiteNeeds SiteNeeds::of(const State &state, const Object &pod)
{
    const Sites sites = sitesOf(state);
    if (sites.size() < 2)
        return {};
    SiteNeeds needs;
    const QList<Key> own = kinds::claimsOf(pod.json);
    if (std::ranges::any_of(
            own, [&](const Key &key) { return awaitsReplicatedVolume(state, state.find(key)); }))
        needs.excluded = loneNodes(state);

    const std::vector<ObjectPtr> claims = claimsNear(state, pod, own);
    QStringList chosen = sitesWithData(state, claims);
    // A new application's pods are placed before its volumes exist, in any order, and perhaps even
    // before its claims. So their choice must not depend on each other.
    if (chosen.isEmpty()) {
        chosen = largestOf(sites);
        const QString name = pod.key.ns + u'/' + applicationOf(pod);
        if (!claims.empty())
            chosen = chosen.mid(qChecksum(name.toUtf8()) % chosen.size(), 1);
    }
    for (const QString &site : std::as_const(chosen))
        needs.preferred += sites.value(site);
    needs.isStrong = !claims.empty() && own.isEmpty() && needs.preferred.size() > 1;
    return needs;
}

} // namespace qd::kube::scheduling
