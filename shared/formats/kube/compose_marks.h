// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/kube/json.h"

/// The annotations by which a project's objects show what their converter knew. Portable objects
/// have none, and those of a release up to 0.5 may lack some. A client of 0.5 reads them too.
namespace qd::compose {

/// Traefik's labels are routes, docker.sock is a view, and devices and ulimits apply.
inline constexpr const char *kDefaultsMark = "quarterdeck/docker-defaults";
/// Volumes and directories are shared, and routers with middlewares are served.
inline constexpr const char *kHostMark = "quarterdeck/docker-host";
/// `dns` applies, and env files are read as by Docker.
inline constexpr const char *kSettingsMark = "quarterdeck/compose-settings";
/// No setting that affects data, placement or confinement was left out; see compose_settings.h.
inline constexpr const char *kStrictMark = "quarterdeck/strict-settings";

inline bool hasMark(const QJsonObject &object, const char *mark)
{
    return kube::annotationOf(object, mark) == u"on";
}

inline void addMarks(QJsonObject &object)
{
    const QString kind = kube::stringAt(object, "kind");
    if (kind == u"PersistentVolumeClaim")
        kube::setEntry(object, "metadata.annotations", kDefaultsMark, "on");
    if (kind != u"Service")
        return;
    for (const char *mark : {kDefaultsMark, kHostMark, kSettingsMark, kStrictMark})
        kube::setEntry(object, "metadata.annotations", mark, "on");
}

} // namespace qd::compose
