// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/kube/json.h"
#include "shared/protocol/api/wire.h"

/// The one record of an application. docs/reference/applications.md has the rules.
namespace qd::definition {

using Objects = QList<QJsonObject>;
using kube::StringMap;

struct FormVolume {
    QString name;
    QString volume; ///< its mount path
    QString size;
    QString copies;
    QD_FIELDS(name, volume, size, copies)
};

/// One service, as the user has typed it.
struct Form {
    QString image, command, ports, health, cpu, memory, replicas;
    QString variables, secrets;   ///< NAME=VALUE lines
    QString volume, size, copies; ///< of the first volume, which has no name
    QList<FormVolume> volumes;
    QD_FIELDS(
        image, command, ports, health, cpu, memory, replicas, variables, secrets, volume, size,
        copies, volumes)
};

struct Domain {
    QString host;
    QString service; ///< NAME, NAME:PORT, PORT or empty
    StringMap options;
    QD_FIELDS(host, service, options)

    bool operator==(const Domain &) const = default;
};

/// What the Compose converter has learned about one path.
struct SourceFile {
    QString path;
    bool isFile = false;
    bool isDirectory = false;
    bool isExecutable = false;
    qint64 size = 0;
    int mode = -1;
    qint64 user = 0;
    qint64 group = 0;
    QStringList names; ///< of a directory's entries
    QString hash;      ///< of `content`; empty if the file was not read
    QString content;   ///< in Base64
    QD_FIELDS(
        path, isFile, isDirectory, isExecutable, size, mode, user, group, names, hash, content)
};

/// Enough to convert a Compose project again on any computer.
struct ComposeProject {
    QString name; ///< as Compose spells it
    QString directory;
    QStringList paths; ///< of the Compose files
    QStringList envFiles;
    QStringList profiles;
    bool transfers = false;
    QList<SourceFile> files;  ///< empty if they could not be stored
    StringMap envValues;      ///< of the env files alone
    StringMap expandedValues; ///< those of them that other variables have changed
    QStringList services;     ///< also those that are not deployed
    bool isCopy = false;      ///< see compose::Options::isCopy
    QD_FIELDS(
        name, directory, paths, envFiles, profiles, transfers, files, envValues, expandedValues,
        services, isCopy)
};

namespace origin {
inline constexpr QLatin1String kDisk("disk");
inline constexpr QLatin1String kText("text");
inline constexpr QLatin1String kGit("git");
} // namespace origin

struct Source {
    QString kind;     ///< "form", "compose" or "manifests"; empty for a new application
    QString origin;   ///< empty if an earlier release has not recorded it
    QString computer; ///< the host name, for origin::kDisk
    QString path;     ///< of the file or directory that the user has chosen
    QString text;     ///< typed manifests; or Compose text, which replaces that of the first file
    Form form;
    ComposeProject compose;
    QList<Domain> domains; ///< those that the Compose files declare
    QString commit;        ///< for origin::kGit; empty if an earlier release has deployed it
    QD_FIELDS(kind, origin, computer, path, text, form, compose, domains, commit)
};

/// Who has given a variable. Each replaces only its own.
namespace setter {
inline constexpr QLatin1String kConsole("console");
inline constexpr QLatin1String kScript("script");
inline constexpr QLatin1String kShell("shell");
inline constexpr QLatin1String kGit("git");
inline constexpr QLatin1String kEnvFile("env-file"); ///< one that an earlier source had
} // namespace setter

/// A value for ${NAME} in Compose files.
struct Variable {
    QString name;
    QString value;
    QString setBy = setter::kConsole;
    QD_FIELDS(name, value, setBy)

    bool operator==(const Variable &) const = default;
};

namespace field {
inline constexpr QLatin1String kEnv("env");
inline constexpr QLatin1String kImage("image");
inline constexpr QLatin1String kReplicas("replicas");
inline constexpr QLatin1String kHostname("hostname");
inline constexpr QLatin1String kUpdateOrder("update-order");
} // namespace field

/// Replaces one value of one service.
struct Override {
    QString service; ///< the name of its workload
    QString field;
    std::optional<QString> value; ///< none: the variable is unset
    QString name;                 ///< of the variable
    bool isSecret = false;
    QD_FIELDS(service, field, value, name, isSecret)

    /// Such as "web.image" or "web.env.MODE".
    QString id() const { return service + u'.' + field + (name.isEmpty() ? "" : ".") + name; }
    bool operator==(const Override &) const = default;
};

struct Login {
    QString registry, user, password;
    QD_FIELDS(registry, user, password)
};

/// Lets another application reach this one.
struct Connection {
    QString client;        ///< NAMESPACE/NAME, NAMESPACE/* for all of its pods, or * for anyone
    QString service;       ///< of this application; empty: all
    QList<StringMap> pods; ///< the client's pods have one of these sets of labels
    QD_FIELDS(client, service, pods)

    QString id() const { return service + (service.isEmpty() ? "" : ".") + "client." + client; }
};

/// What was set outside the source. Each lasts until it is removed, or the source changes the value
/// that it replaces.
struct Settings {
    QList<Variable> variables; ///< a later one prevails
    QList<Override> overrides;
    QList<Domain> domains;
    QList<Login> logins;
    QList<Connection> connections;
    QD_FIELDS(variables, overrides, domains, logins, connections)
};

/// What is known of a host's restrictions beyond those that are in effect.
struct Restrictions {
    QString host;
    StringMap options;      ///< an empty value: a command has ended that one by its name
    bool isRemoved = false; ///< a command has removed the domain by its name
    QD_FIELDS(host, options, isRemoved)

    bool operator==(const Restrictions &) const = default;
};

struct Definition {
    QString ns;
    QString name;
    Source source;
    /// What the source and the variables yield. A change of the other settings starts from these,
    /// so it needs no files, and a newer converter cannot make it restart other services.
    Objects objects;
    Settings settings;
    /// By host, the name of its Service, Ingress and TLS Secret. It stays, and so the certificate.
    StringMap routes;
    QList<Restrictions> restrictions;
    /// The present names of renamed services, by their former ones. Tasks follow it.
    StringMap renames;

    QString key() const { return ns + u'/' + name; }
};

} // namespace qd::definition
