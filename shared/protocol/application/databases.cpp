// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/application/databases.h"

#include "shared/formats/kube/compose_pod.h"
#include "shared/formats/kube/compose_runtime.h"
#include "shared/formats/kube/image_volume.h"
#include "shared/protocol/application/workloads.h"

#include <QDir>
#include <QRegularExpression>
#include <QVersionNumber>

namespace qd::databases {
namespace {

using kube::stringAt;

const QString kPostgresHome = QStringLiteral("/var/lib/postgresql");
/// Since this version, the official image keeps its data in kPostgresHome/MAJOR/docker.
constexpr int kFirstVersionedDirectory = 18;
constexpr int kMaxVersionsAhead = 5;

QVersionNumber numberOf(const Version &version)
{
    return QVersionNumber::fromString(version.major);
}

/// The first version in `text`. It has one number for PostgreSQL since 10, and otherwise two.
Version versionIn(const QString &engine, const QString &text)
{
    static const QRegularExpression one(R"(\A(9\.\d|[1-9]\d)(?!\d))");
    static const QRegularExpression two(R"((?<![\d.])(\d{1,2}\.\d{1,2})(?!\d))");
    return {engine, (engine == kPostgres ? one : two).match(text).captured(1)};
}

/// The arguments of the server; none if the container starts something else.
std::optional<QStringList> serverArgumentsOf(
    const QJsonObject &workload, const QList<QJsonObject> &sources, const api::ImageTraits &image)
{
    const QStringList entrypoint = applications::wordsOf(workload, "command", sources);
    QStringList words = entrypoint + applications::wordsOf(workload, "args", sources);
    if (words.isEmpty())
        words = image.command;
    if (entrypoint.isEmpty() && words.value(0).startsWith(u'-')) // for the image's entry script
        return words;
    if (entrypoint.isEmpty())
        words = image.entrypoint + words;

    while (words.value(0).endsWith(u".sh"))
        words.removeFirst();
    if (!matchesWhole(words.value(0), "(.*/)?(postgres|mysqld|mariadbd)"))
        return std::nullopt;
    return words.mid(1);
}

/// Spells each option that has a value as --NAME=VALUE.
QStringList longOptionsOf(const QStringList &arguments)
{
    QStringList options;
    for (qsizetype at = 0; at < arguments.size(); ++at) {
        const QString &word = arguments[at];
        if (word == u"-c" || word == u"-D" || word == u"--datadir")
            options += (word == u"-c" ? "--" : "--datadir=") + arguments.value(++at);
        else if (word.startsWith(u"-c") && word.contains(u'='))
            options += "--" + word.mid(2);
        else if (word.startsWith(u"--") && word.contains(u'='))
            options += word;
    }
    return options;
}

/// The mount with the longest path decides, and an image's volume only if nothing replaces it.
std::optional<api::DataDirectory> locate(
    const QJsonObject &workload, const QString &path, const QStringList &imageVolumes,
    const QString &ownClaim)
{
    const QJsonObject container = applications::mainContainerOf(workload);
    QMap<QString, api::DataDirectory> mounts;
    const QStringList anonymous = kube::stringsAt(
        kube::composepod::optionsOf(deploy::podOf(workload)), kube::composepod::kAnonymousVolumes);
    for (const QString &target : ownClaim.isEmpty() ? QStringList() : imageVolumes + anonymous)
        mounts[target] = {
            ownClaim, {}, kube::composepod::imageVolumeName(stringAt(container, "name"), target)};

    QMap<QString, api::DataDirectory> volumes;
    for (const QJsonObject &each : kube::objectsAt(deploy::podOf(workload), "spec.volumes"))
        volumes[stringAt(each, "name")] = {
            stringAt(each, "persistentVolumeClaim.claimName"), stringAt(each, "hostPath.path"), {}};
    for (const QJsonObject &each : kube::objectsAt(workload, "spec.volumeClaimTemplates")) {
        const QString name = stringAt(each, "metadata.name");
        volumes[name].claim = name + u'-' + applications::serviceNameOf(workload) + "-0";
    }
    for (const QJsonObject &mount : kube::objectsAt(container, "volumeMounts")) {
        api::DataDirectory source = volumes.value(stringAt(mount, "name"));
        source.path = stringAt(mount, "subPath");
        mounts[QDir::cleanPath(stringAt(mount, "mountPath"))] =
            mount.contains(u"subPathExpr") ? api::DataDirectory() : source;
    }

    api::DataDirectory found;
    for (const auto &[target, source] : mounts.asKeyValueRange()) { // a parent comes first
        if (!isPathWithin(path, target))
            continue;
        found = source;
        found.path = QDir::cleanPath(u'/' + source.path + path.mid(target.size())).mid(1);
    }
    const bool isStored = !found.claim.isEmpty() || !found.nodePath.isEmpty();
    return isStored && !found.path.startsWith(u"..") ? std::optional(found) : std::nullopt;
}

Verdict judgeMySqlFamily(const Version &server, const Version &data)
{
    const QVersionNumber firstWithDictionary(8, 0);
    if (server.engine != data.engine) { // they have parted with MySQL 8
        const Version &mySql = server.engine == kMySql ? server : data;
        return numberOf(mySql) >= firstWithDictionary ? Verdict::CannotOpen : Verdict::MayOpen;
    }
    const bool skipsStep = server.engine == kMySql && numberOf(data) < firstWithDictionary &&
                           numberOf(server) > firstWithDictionary;
    return numberOf(server) < numberOf(data) || skipsStep ? Verdict::CannotOpen : Verdict::MayOpen;
}

} // namespace

std::optional<Server> serverOf(
    const QJsonObject &workload, const QList<QJsonObject> &sources, const api::ImageTraits &image)
{
    const auto arguments = serverArgumentsOf(workload, sources, image);
    if (!arguments)
        return std::nullopt;
    const kube::StringMap &given = image.variables;
    Server server{.directory = "/var/lib/mysql", .imageVolumes = image.volumes};
    if (given.contains("PG_MAJOR")) {
        const QString own =
            stringAt(applications::variablesOf(workload, sources).value("PGDATA"), "value");
        server.version = versionIn(kPostgres, given["PG_MAJOR"]);
        server.directory = own.isEmpty() ? given.value("PGDATA") : own;
        server.convertsOlder = given.contains("PGTARGET");
        server.mayHaveMoved =
            own.isEmpty() || matchesWhole(own, R"(/var/lib/postgresql/\d+/docker)");
    } else if (given.contains("MARIADB_VERSION")) {
        server.version = versionIn(kMariaDb, given["MARIADB_VERSION"]);
    } else {
        server.version = versionIn(kMySql, given.value("MYSQL_VERSION"));
    }

    for (const QString &option : longOptionsOf(*arguments)) {
        if (matchesWhole(option, "--(datadir|data[-_]directory)=.*")) {
            server.directory = option.section(u'=', 1);
            server.mayHaveMoved = false;
        } else {
            server.settings += option;
        }
    }
    server.directory = QDir::cleanPath(server.directory);
    return server.version.major.isEmpty() ? std::nullopt : std::optional(server);
}

std::optional<api::DataDirectory>
dataDirectoryOf(const QJsonObject &workload, const Server &server, const QString &ownClaim)
{
    return locate(workload, server.directory, server.imageVolumes, ownClaim);
}

QList<api::DataDirectory>
otherDirectoriesOf(const QJsonObject &workload, const Server &server, const QString &ownClaim)
{
    if (!server.mayHaveMoved)
        return {};
    const QStringList homes{kPostgresHome, kPostgresHome + "/data"};
    const int newest = std::max(server.version.major.toInt(), kFirstVersionedDirectory);
    QStringList paths = homes;
    for (int major = newest + kMaxVersionsAhead; major >= kFirstVersionedDirectory; --major) {
        for (const QString &home : homes)
            paths += home + u'/' + QString::number(major) + "/docker";
    }

    QList<api::DataDirectory> found;
    for (const QString &declared : homes) {
        for (const QString &path : std::as_const(paths)) {
            if (const auto directory = locate(workload, path, {declared}, ownClaim))
                found += *directory;
        }
    }
    return found;
}

Version versionOfData(const FileReader &read)
{
    const auto textOf = [&read](const char *name) {
        return QString::fromLatin1(read(name).value_or(QByteArray()));
    };
    if (read("PG_VERSION"))
        return versionIn(kPostgres, textOf("PG_VERSION"));
    if (read("mysql.ibd")) { // later versions append themselves to this history
        const QString last = textOf("mysql_upgrade_history").section("\"version\"", -1);
        const Version recorded = versionIn(kMySql, last);
        return recorded.major.isEmpty() ? Version{kMySql, "8.0"} : recorded;
    }
    if (read("aria_log_control"))
        return versionIn(kMariaDb, textOf("mariadb_upgrade_info") + textOf("mysql_upgrade_info"));
    return read("mysql/user.frm") ? Version{kMySql, "5"} : Version();
}

Verdict judge(const Server &server, const Version &data)
{
    const Version &own = server.version;
    if (own.major.isEmpty() || data.engine.isEmpty() || own == data)
        return Verdict::MayOpen;
    if (own.engine != kPostgres && data.engine != kPostgres)
        return data.major.isEmpty() && own.engine == data.engine ? Verdict::MayOpen
                                                                 : judgeMySqlFamily(own, data);
    if (own.engine != data.engine || numberOf(own) < numberOf(data))
        return Verdict::CannotOpen;
    return server.convertsOlder || data.major.isEmpty() ? Verdict::MayOpen : Verdict::NeedsUpgrade;
}

Server serverNamed(const QString &image)
{
    static const QRegularExpression embedded(R"((?:^|-)pg(\d\d))"); // as in pgvector:0.8.0-pg17
    const QString last = image.section(u'@', 0, 0).section(u'/', -1);
    const QString name = last.section(u':', 0, 0);
    const QString tag = last.section(u':', 1);
    if (name == u"mariadb" || name == u"mysql")
        return {versionIn(name == u"mysql" ? kMySql : kMariaDb, tag)};
    if (matchesWhole(name, "postgres|postgis|pgautoupgrade"))
        return {.version = versionIn(kPostgres, tag), .convertsOlder = name == u"pgautoupgrade"};
    if (matchesWhole(name, "pgvector|pgvecto-rs|timescaledb|vchord-postgres"))
        return {versionIn(kPostgres, embedded.match(tag).captured(1))};
    return {};
}

bool looksLikeDatabase(const QJsonObject &workload)
{
    const QJsonObject container = applications::mainContainerOf(workload);
    const QList<QJsonObject> mounts = kube::objectsAt(container, "volumeMounts");
    const auto isData = [](const QJsonObject &mount) {
        return matchesWhole(stringAt(mount, "mountPath"), "/var/lib/(postgresql|mysql)(/.*)?");
    };
    return !stringAt(workload, "kind").endsWith(u"Job") &&
           (std::ranges::any_of(mounts, isData) ||
            !serverNamed(stringAt(container, "image")).version.engine.isEmpty());
}

std::optional<Server>
presumedServerOf(const QJsonObject &workload, const QList<QJsonObject> &sources)
{
    if (!looksLikeDatabase(workload))
        return std::nullopt;
    const QJsonObject container = applications::mainContainerOf(workload);
    const auto isPostgresData = [](const QJsonObject &mount) {
        return isPathWithin(stringAt(mount, "mountPath"), kPostgresHome);
    };
    if (serverNamed(stringAt(container, "image")).version.engine != kPostgres &&
        std::ranges::none_of(kube::objectsAt(container, "volumeMounts"), isPostgresData))
        return serverOf(
            workload, sources, {{{"MYSQL_VERSION", "8.0"}}, {}, {"mysqld"}, {"/var/lib/mysql"}});
    const kube::StringMap variables{{"PG_MAJOR", "17"}, {"PGDATA", kPostgresHome + "/data"}};
    return serverOf(workload, sources, {variables, {}, {"postgres"}, {kPostgresHome}});
}

bool mayChangeMajor(const deploy::Change &change)
{
    const auto versionOf = [](const QJsonObject &workload) {
        return serverNamed(stringAt(applications::mainContainerOf(workload), "image")).version;
    };
    const Version before = versionOf(change.before);
    const bool stores =
        !kube::arrayAt(change.before, "spec.volumeClaimTemplates").isEmpty() ||
        !kube::composepod::serviceOf(deploy::podOf(change.before)).isEmpty() ||
        std::ranges::any_of(
            applications::writtenVolumesOf(change.before), [](const QJsonObject &each) {
                return !each.contains(u"emptyDir") && !each.contains(u"secret") &&
                       !each.contains(u"configMap");
            });
    return stores && looksLikeDatabase(change.before) &&
           (before.major.isEmpty() || before != versionOf(change.object));
}

QStringList upgradeOffers(const QList<deploy::Change> &changes)
{
    const auto serverIn = [](const QJsonObject &workload) {
        return serverNamed(stringAt(applications::mainContainerOf(workload), "image"));
    };
    QStringList offers;
    for (const deploy::Change &change : changes) {
        const Version before = serverIn(change.before).version;
        const Server next = serverIn(change.object);
        if (judge(next, before) == Verdict::NeedsUpgrade)
            offers += QStringLiteral("%1 changes from %2 to %3. Its data needs an upgrade "
                                     "(--upgrade), during which the application is down. "
                                     "Once the upgrade has switched the data, there is no "
                                     "automatic rollback")
                          .arg(
                              applications::serviceNameOf(change.object), before.text(),
                              next.version.major);
    }
    return offers;
}

} // namespace qd::databases
