// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/application/databases.h"

namespace qd::deployments {

/// The pod's ephemeral volume, and the directory in it that becomes the root of the new data.
inline constexpr QLatin1String kScratchVolume("scratch");
inline constexpr QLatin1String kUpgradedDirectory("volume");

/// A service before or after its upgrade.
struct UpgradeSide {
    QJsonObject workload;
    api::PinnedImage image;
    databases::Server server = {};
    api::DataDirectory data = {};
    api::ImageTraits traits = {};
};

/// A pod without containers, which has the volume as "source", and kScratchVolume for its copy.
QJsonObject copyPodOf(const QString &name, const UpgradeSide &from, const UpgradeSide &to);
/// A container of such a pod that may copy any file. It has the volumes at /source and /scratch.
QJsonObject copyingContainerOf(const QString &name, const UpgradeSide &side, QStringList command);

/// The pod that converts a copy of the volume. It has no labels, ports or secrets. Pure.
QJsonObject upgradePodOf(const QString &name, const UpgradeSide &from, const UpgradeSide &to);
/// The paths in the volume of the old and the new data that such a pod converts.
QStringList dataPathsOf(const QJsonObject &pod);

} // namespace qd::deployments
