// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/compose/compose.h"

namespace qd::compose {

inline const QString kGpuResource = QStringLiteral("nvidia.com/gpu");
/// "true" on the claims of a project with Options::isCopy.
inline constexpr const char *kOfCopy = "quarterdeck/of-copy";

/// A claim that exists. shared/formats/kube/compose_sharing.h explains holders and links.
struct StoredClaim {
    QString ns;
    QString name;
    QString project = {};
    QString volumeName = {}; ///< empty if the Compose file gave none
    QString holder = {};     ///< of a link, as NAMESPACE/NAME
    /// See sharing::kDirectories. Unknown for a claim of an earlier release.
    std::optional<QMap<QString, QString>> directories = {};
    QString node = {};        ///< empty if it is not tied to one
    QString origin = {};      ///< the directory of its project, if known
    QString inPlaceNode = {}; ///< see composepod::kInPlace
    bool hasFullHostnames = false;
    bool isOfCopy = false; ///< see Options::isCopy

    QString id() const { return ns + u'/' + name; }
};

/// A local directory that another project mounts, but has in no claim.
struct UnsharedDirectory {
    QString ns;
    QString source;
    bool isInPlace = false; ///< otherwise it has a small read-only copy
    bool isOutsideProject = false;
};

struct HostNode {
    QString architecture;
    qint64 gpus = 0;
    QMap<QString, QString> labels = {};
};

/// Where a Deployment or Job has its data now.
struct DeployedService {
    QStringList anonymousPaths = {};     ///< those in its own claim
    QMap<QString, QString> volumes = {}; ///< by mount path; a claim's volume has the claim's name
};

/// What Docker would know of its host: the cluster, as far as the user can see it.
struct Host {
    /// Those of the project's namespace and of all that it may share with, the oldest first.
    QList<StoredClaim> claims = {};
    QList<HostNode> nodes = {}; ///< empty: unknown
    /// The project's paths are those of a user's computer, and not of a checkout or of pasted text.
    bool hasLocalPaths = true;
    QList<UnsharedDirectory> unshared = {};
    QString inPlaceNode = {}; ///< this machine, if the user asks to mount the directories in place
    QString traefik = {};     ///< the applications that serve this project's labels; usually empty
    /// PROJECT/SERVICE of the namespace's workloads that have the view of docker.sock for Traefik.
    QStringList traefikViews = {};
    QMap<QString, DeployedService> services = {}; ///< of the namespace, by name

    /// By NAMESPACE/NAME; null if there is none.
    const StoredClaim *find(const QString &id) const
    {
        const auto found = std::ranges::find(claims, id, &StoredClaim::id);
        return found == claims.end() ? nullptr : &*found;
    }
};

/// The local path that `path` in the claim of the project in `directory` stands for.
QString localPathOf(const QString &directory, QString path);

} // namespace qd::compose
