// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"
#include "shared/formats/kube/compose_names.h"

#include <QJsonObject>
#include <QStringList>
#include <functional>
#include <memory>

/// Converts Compose files to Kubernetes objects. docs/reference/compose.md has the rules.
namespace qd::compose {

inline const QString kProjectLabel = QStringLiteral("app.kubernetes.io/instance");
/// "true" on a Job that may run indefinitely: it is also ready while its pod is.
inline const QString kMayKeepRunning = QStringLiteral("quarterdeck/may-keep-running");
/// Holds the project's directories. Pods that must share a node list it, even without mounting it.
inline const QString kProjectClaim = QStringLiteral("project-directories");

struct FileInfo {
    bool isFile = false;
    bool isDirectory = false;
    bool isExecutable = false;
    qint64 size = 0;
    qint64 modifiedMs = 0;
    int mode = -1; ///< the permission bits; negative if they and the owner are unknown
    qint64 user = 0;
    qint64 group = 0;
};

/// The converter's only access to the outside. Paths are absolute and clean.
struct Files {
    std::function<FileInfo(const QString &path)> info;
    std::function<Result<QStringList>(const QString &directory)> list;
    std::function<Result<QByteArray>(const QString &path, qsizetype maxBytes)> read;
};

/// This machine's files.
Files localFiles();

using Variables = QMap<QString, QString>;

struct Host;

struct Options {
    QString directory; ///< absolute; the base of the relative paths below
    QStringList files; ///< empty: the default file and its override, here or in a parent
    QString name;      ///< empty: COMPOSE_PROJECT_NAME, the file's `name`, or its directory's name
    QStringList envFiles; ///< empty: .env beside the first file
    Variables environment;
    QStringList profiles;
    bool wantsOnlyName = false; ///< then the services need not be valid
    QString ns = {};            ///< of the objects; empty: the project's name
    /// The caller performs Project::uploads and builds. Otherwise, files become read-only Secrets.
    bool transfers = false;
    /// The objects are for any Kubernetes, so they lack what needs Quarterdeck's nodes. Except for
    /// the isolation and hidden variables, the file's x-quarterdeck-portable prevails.
    bool isPortable = false;
    /// From deploy::composeHost(). Without it, nothing is shared, and volumes have no drivers.
    std::shared_ptr<const Host> host = {};
    /// It is a copy of another project with the same files, so it neither borrows nor lends data.
    bool isCopy = false;
    /// SERVICE:TARGET of each secret and config that is deployed readable by all. The service may
    /// depend on that, so a private file does not end it.
    QStringList openFiles = {};
};

/// For text that was pasted: sets the directory and files of `options`, and returns files that have
/// only the text and a .env of `options.environment`. The options or the text must give a name.
Files pastedFiles(const QString &text, Options &options);

/// A variable that the files refer to.
struct Variable {
    QString name;
    QString defaultValue = {}; ///< from an env file, or else from ${NAME:-DEFAULT}
    bool hasDefault = false;
    bool isRequired = false; ///< ${NAME:?MESSAGE}
    QString message = {};
};

/// Sorted by name. It works while values are missing, and fails if a file cannot be parsed.
Result<QList<Variable>> variablesOf(const Options &options, const Files &files);

/// Something in the files that the objects do not honour.
struct Warning {
    QString file;
    int line = 0;
    QString message;

    /// "FILE:LINE: MESSAGE"
    QString text() const;
};

/// A local file or directory that must be in kProjectClaim before its service starts.
struct Upload {
    QString service; ///< the name of its objects
    QString source;
    QString path; ///< in the claim
    bool isWritable = false;
};

/// A local file or directory whose changes concern its service, and which the conversion has not
/// read.
struct WatchedSource {
    QString service; ///< the name of its objects
    QString source;
    bool isInPlace = false; ///< its changes need no deployment, unless the service has ended
};

/// An image that is built on this machine.
struct Build {
    QString service;            ///< the name of its objects
    QString image;              ///< in the objects, until the name of the built one replaces it
    QString repository;         ///< of the built images
    QStringList arguments;      ///< for `docker build` or `buildah build`; the last is the context
    QByteArray input = {};      ///< an inline Dockerfile
    bool isForced = false;      ///< pull_policy: build
    Variables environment = {}; ///< for the builder: the variables of `secrets`
};

struct Project {
    QString name;               ///< of the application
    QList<QJsonObject> objects; ///< without the Namespace itself
    QList<Warning> warnings;
    QJsonObject model; ///< the merged files in long syntax, as in `docker compose config`
    QStringList externalClaims;
    QString directory;
    QStringList services; ///< the names of their objects, also for inactive profiles
    bool isNamedByDirectory = false;
    bool mountsDirectories = false; ///< those in kProjectClaim
    QString ns = {};
    QList<Upload> uploads = {};
    QList<Build> builds = {};
    QStringList files = {};                    ///< the Compose files
    QMap<QString, QString> unservedHosts = {}; ///< of Traefik's routers, with the reason
    QList<WatchedSource> watched = {};
};

/// An error's message starts with "FILE:LINE: ", and its details have "file" and "line".
Result<Project> convert(const Options &options, const Files &files);

} // namespace qd::compose
