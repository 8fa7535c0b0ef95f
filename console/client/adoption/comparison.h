// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/adoption/docker.h"

/// Docker does not record the shell in which `docker compose up` ran, and the files may have been
/// edited since. This finds both by comparing the files with the containers. It is pure.
namespace qd::adoption {

/// What a service's containers have beyond its files.
struct Extras {
    compose::Variables environment;
    QString hostname;
    std::optional<int> replicas;
};

struct Comparison {
    compose::Variables variables; ///< only those that the env files and the defaults do not give
    QStringList profiles;
    QStringList externalVolumes;
    QMap<QString, Extras> services; ///< the active ones that have a container, by their keys
    QStringList differences;        ///< what would change all the same; without secret values
    QStringList warnings;
};

/// `source.environment` supplies the variables that the containers do not show.
Result<Comparison> compare(
    const QList<DockerContainer> &containers, const compose::Options &source,
    const compose::Files &files);

} // namespace qd::adoption
