// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/method.h"

/// What a deployment needs of the node that has a database's volume.
namespace qd::api {

struct PinnedImage {
    QString image;
    QString pin;
    QD_FIELDS(image, pin)
};

/// From an image's configuration.
struct ImageTraits {
    QMap<QString, QString> variables;
    QStringList entrypoint;
    QStringList command;
    QStringList volumes;
    QD_FIELDS(variables, entrypoint, command, volumes)
};

struct DataDirectory {
    QString claim;       ///< empty: it is in `nodePath`
    QString nodePath;    ///< of a hostPath volume
    QString path;        ///< below either; empty for the root
    QString volume = {}; ///< of the claim, if the node has it; a worker knows only its pods' claims
    QD_FIELDS(claim, nodePath, path, volume)
};

struct DataDirectories {
    QList<DataDirectory> items;
    QD_FIELDS(items)
};

struct DatabaseVersion {
    QString engine; ///< "PostgreSQL", "MariaDB" or "MySQL"; empty: none
    QString major;  ///< such as "17" or "11.8"; empty: unknown
    QD_FIELDS(engine, major)

    QString text() const { return major.isEmpty() ? engine : QString(engine + u' ' + major); }
    bool operator==(const DatabaseVersion &) const = default;
};

struct DatabaseVersions {
    QList<DatabaseVersion> items;
    QD_FIELDS(items)
};

struct UpgradedVolume {
    QString volume;
    QString scratch = {}; ///< the volume that has the new data
    QString copy = {};    ///< the ID that this data gets as a copy of `volume`
    QD_FIELDS(volume, scratch, copy)
};

struct PartialCopy {
    QString volume;
    QString copy;            ///< not yet the current one; empty: only check that the node can do it
    QStringList directories; ///< what the copy keeps of its own
    QD_FIELDS(volume, copy, directories)
};

inline constexpr Method<PinnedImage, ImageTraits> kNodeDatabaseImage{
    "nodedatabase.image", Access::Node, "Describe an image of this node.", Effect::Read};
inline constexpr Method<DataDirectories, DatabaseVersions> kNodeDatabaseVersions{
    "nodedatabase.versions", Access::Node, "Read which database each directory holds.",
    Effect::Read};
inline constexpr Method<UpgradedVolume, void> kNodeDatabaseRoom{
    "nodedatabase.room", Access::Node, "Check the disk space for upgrading a volume."};
inline constexpr Method<UpgradedVolume, void> kNodeDatabaseInstall{
    "nodedatabase.install", Access::Node, "Make upgraded data a copy of its volume."};
inline constexpr Method<PartialCopy, void> kNodeDatabaseMerge{
    "nodedatabase.merge", Access::Node, "Give an earlier copy the volume's other files."};

} // namespace qd::api
