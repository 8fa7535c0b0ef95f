// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/network/site_map.h"

#include "console/models/network/reachability.h"

namespace qd::models {
namespace {

/// `expected` counts both directions between each two nodes.
SiteLine summarizeLinks(const QList<MeshLink> &links, qsizetype expected)
{
    int down = 0;
    int unknown = int(expected - links.size());
    qint64 slowestUs = 0;
    MeshLink longest;
    for (const MeshLink &link : links) {
        if (link.stale)
            ++unknown;
        else if (link.path == MeshLink::Path::Down)
            ++down;
        slowestUs = std::max(slowestUs, link.roundTripUs);
        if (link.path > longest.path)
            longest = link;
    }
    if (down > 0 && down + unknown >= expected)
        return {.text = QObject::tr("down"), .tone = Tone::Bad};
    if (down > 0)
        return {.text = QObject::tr("partly down"), .tone = Tone::Bad};
    if (unknown > 0)
        return {.text = QObject::tr("no current report"), .tone = Tone::Neutral};
    return {.text = meshPathText(longest) + ", " + roundTripText(slowestUs), .tone = Tone::Good};
}

} // namespace

QString meshPathText(const MeshLink &link)
{
    switch (link.path) {
    case MeshLink::Path::Lan:
        return QObject::tr("LAN");
    case MeshLink::Path::Direct:
        return QObject::tr("direct");
    case MeshLink::Path::Relayed:
        return QObject::tr("relayed");
    case MeshLink::Path::Down:
        break;
    }
    return QObject::tr("down");
}

SiteMap arrangeSites(const QList<api::MeshMember> &members, const QList<MeshLink> &links)
{
    QHash<QString, QString> siteOf; // by machine ID
    QMap<QString, QStringList> nodesOf;
    for (const api::MeshMember &member : members) {
        const QString site = member.site.isEmpty() ? member.name : member.site;
        siteOf.insert(member.machineId, site);
        nodesOf[site].append(member.name);
    }
    QStringList names = nodesOf.keys();
    std::ranges::stable_sort(names, {}, [&](const QString &site) { return -nodesOf[site].size(); });
    SiteMap map{.names = names.mid(0, SiteMap::kMaxSites)};
    map.omittedSites = int(names.size() - map.names.size());

    std::map<std::pair<qsizetype, qsizetype>, QList<MeshLink>> between;
    for (const MeshLink &link : links) {
        const qsizetype one = map.names.indexOf(siteOf.value(link.node));
        const qsizetype other = map.names.indexOf(siteOf.value(link.peer));
        between[std::minmax(one, other)].append(link);
    }
    for (int from = 0; from < map.names.size(); ++from) {
        QStringList nodes = nodesOf.value(names.at(from));
        nodes.sort();
        map.nodes.append(nodes.join(u", "));
        for (int to = nodes.size() > 1 ? from : from + 1; to < map.names.size(); ++to) {
            const qsizetype perNode =
                to == from ? nodes.size() - 1 : 2 * nodesOf.value(names.at(to)).size();
            const SiteLine line = summarizeLinks(between[{from, to}], nodes.size() * perNode);
            map.lines.append(SiteLine{from, to, line.text, line.tone});
        }
    }
    return map;
}

} // namespace qd::models
