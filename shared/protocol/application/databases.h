// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/methods/node_databases.h"
#include "shared/protocol/deployment/plan.h"

/// Recognizes database servers and their data. Pure. docs/reference/databases.md has the rules.
///
/// An image is recognized by the variables that the official images set, and which their
/// derivatives inherit. Its name is only a hint for plans, which cannot see an image or a volume.
namespace qd::databases {

using Version = api::DatabaseVersion;

inline constexpr QLatin1String kPostgres("PostgreSQL");
inline constexpr QLatin1String kMariaDb("MariaDB");
inline constexpr QLatin1String kMySql("MySQL");
inline constexpr qsizetype kMaxVersionFileBytes = 64 << 10;

/// The first container of a workload.
struct Server {
    Version version;
    QString directory = {};     ///< of its data, in the container
    bool mayHaveMoved = false;  ///< the image chooses `directory`, and another may choose another
    bool convertsOlder = false; ///< pgautoupgrade
    QStringList settings = {};  ///< of PostgreSQL's command line, as --NAME=VALUE
    QStringList imageVolumes = {}; ///< the paths that the image declares
};

/// None unless it certainly starts such a server. `sources` have its variables.
std::optional<Server> serverOf(
    const QJsonObject &workload, const QList<QJsonObject> &sources, const api::ImageTraits &image);
/// Where the server's directory is stored; none if that is in no claim or path of the node.
/// `ownClaim` holds the image's volumes of a Compose service.
std::optional<api::DataDirectory>
dataDirectoryOf(const QJsonObject &workload, const Server &server, const QString &ownClaim);
/// Where the images of other major versions would keep their data in the same volumes.
QList<api::DataDirectory>
otherDirectoriesOf(const QJsonObject &workload, const Server &server, const QString &ownClaim);

/// Reads a file of a data directory. One that is too large is empty.
using FileReader = std::function<std::optional<QByteArray>(const QString &name)>;
Version versionOfData(const FileReader &read);

enum class Verdict {
    MayOpen,
    NeedsUpgrade, ///< older data of PostgreSQL
    CannotOpen,
};
Verdict judge(const Server &server, const Version &data);

/// What the name and the tag suggest.
Server serverNamed(const QString &image);
/// By its image's name, or by where it mounts a volume.
bool looksLikeDatabase(const QJsonObject &workload);
/// Like serverOf(), for a plan: it presumes the official image that the workload looks like. The
/// version's number means nothing.
std::optional<Server>
presumedServerOf(const QJsonObject &workload, const QList<QJsonObject> &sources);
/// Whether it looks like a database that stores data, and its tags do not rule out another major
/// version.
bool mayChangeMajor(const deploy::Change &change);
/// A sentence for each service whose tags change PostgreSQL to a newer major version.
QStringList upgradeOffers(const QList<deploy::Change> &changes);

} // namespace qd::databases
