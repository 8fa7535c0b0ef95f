// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/kube/docker_view.h"

namespace qd::kube {

/// The names of the emptyDir volumes whose files go to the trash when the pod is evicted.
inline QStringList trashedEmptyDirsOf(const QJsonObject &pod)
{
    QStringList names;
    for (const QJsonObject &volume : objectsAt(pod, "spec.volumes")) {
        if (volume.contains(u"emptyDir") && stringAt(volume, "emptyDir.medium") != u"Memory")
            names += stringAt(volume, "name");
    }
    names.removeAll(QLatin1String(dockerview::kVolume));
    return names;
}

} // namespace qd::kube
