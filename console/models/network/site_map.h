// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/words.h"
#include "shared/protocol/api/methods/mesh.h"

namespace qd::models {

/// All links between two sites, or within one. It is only as healthy as the worst of them.
struct SiteLine {
    Q_GADGET
    Q_PROPERTY(int from MEMBER from)
    Q_PROPERTY(int to MEMBER to)
    Q_PROPERTY(QString text MEMBER text)
    Q_PROPERTY(int tone MEMBER tone)
public:
    int from = 0; ///< an index of SiteMap::names
    int to = 0;   ///< at least `from`
    QString text;
    int tone = Tone::Neutral;
};

/// The mesh, arranged for drawing.
struct SiteMap {
    static constexpr qsizetype kMaxSites = 5;

    QStringList names; ///< of the largest sites
    QStringList nodes; ///< for each of them, its nodes' names
    QList<SiteLine> lines;
    int omittedSites = 0;
};

SiteMap arrangeSites(const QList<api::MeshMember> &members, const QList<MeshLink> &links);
QString meshPathText(const MeshLink &link);

} // namespace qd::models
