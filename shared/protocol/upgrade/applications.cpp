// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/upgrade/applications.h"

#include "shared/formats/kube/compose_addresses.h"
#include "shared/formats/kube/compose_marks.h"
#include "shared/formats/kube/compose_names.h"
#include "shared/formats/kube/compose_options.h"
#include "shared/formats/kube/compose_settings.h"
#include "shared/formats/kube/yaml.h"
#include "shared/protocol/application/earlier_choices.h"
#include "shared/protocol/application/record.h"
#include "shared/protocol/application/workloads.h"

#include <QDir>

namespace qd::upgrade {

using namespace kube;
using definition::Objects;

namespace {

/// A Compose project, as far as its newest revision shows it.
struct StoredProject {
    Objects objects;
    definition::ComposeProject source;
    StringMap texts;                       ///< of its stored files, by path
    QMap<QString, QJsonObject> files = {}; ///< those that are Compose files, by path

    /// Whether the service is deployed, by a converter that did not know what `mark` stands for.
    bool lacks(const QString &service, const char *mark) const
    {
        const auto own = std::ranges::find(objects, QString("Service/" + service), deploy::nameOf);
        return own != objects.end() && !compose::hasMark(*own, mark);
    }
    QJsonObject podOf(const QString &service) const
    {
        return deploy::podOf(objects.value(applications::indexOfWorkload(objects, service)));
    }
};

/// By NAMESPACE/NAME. A damaged revision is replaced by the next deployment in any release.
QMap<QString, deploy::Revision> newestRevisions(const Objects &objects)
{
    const auto numberOf = [](const QJsonObject &secret) {
        return stringAt(secret, "metadata.labels.version").toInt();
    };
    QMap<QString, QJsonObject> secrets;
    for (const QJsonObject &object : objects) {
        if (stringAt(object, "kind") != u"Secret" ||
            stringAt(object, "metadata.labels.owner") != u"quarterdeck")
            continue;
        QJsonObject &newest = secrets
            [stringAt(object, "metadata.namespace") + u'/' +
             stringAt(object, "metadata.labels.name")];
        if (numberOf(object) > numberOf(newest))
            newest = object;
    }
    QMap<QString, deploy::Revision> revisions;
    for (const auto &[key, secret] : secrets.asKeyValueRange()) {
        if (const auto revision = deploy::decodeRevision(secret))
            revisions.insert(key, *revision);
    }
    return revisions;
}

StoredProject projectIn(const deploy::Revision &revision)
{
    const definition::Source source = definition::definitionIn(QList<deploy::Revision>(1, revision))
                                          .value_or(definition::Definition())
                                          .source;
    StoredProject project{revision.application.objects, source.compose, {}};
    for (const definition::SourceFile &file : source.compose.files)
        project.texts[file.path] =
            QString::fromUtf8(QByteArray::fromBase64(file.content.toLatin1()));
    const QString first = source.compose.paths.value(0);
    if (!source.text.isEmpty())
        project.texts[first] = source.text;
    for (const auto &[path, text] : project.texts.asKeyValueRange()) {
        if (path != first && !source.compose.paths.contains(path) &&
            !matchesWhole(path, R"(.*\.ya?ml)"))
            continue;
        const QJsonObject file = parseYamlDocuments(text.toUtf8()).value_or(Objects()).value(0);
        if (source.compose.paths.contains(path) || file.contains(u"services"))
            project.files.insert(path, file);
    }
    return project;
}

QStringList usersOfNodesDocker(const StoredProject &project)
{
    QStringList services;
    for (const QJsonObject &object : project.objects) {
        const QJsonObject pod = deploy::podOf(object);
        const QString name = stringAt(object, "metadata.name");
        const bool mounts =
            std::ranges::any_of(objectsAt(pod, "spec.volumes"), [](const QJsonObject &volume) {
                return stringAt(volume, "hostPath.path").endsWith(u"/docker.sock");
            });
        // With x-quarterdeck-node, it keeps that socket.
        if (mounts && project.lacks(name, compose::kDefaultsMark) &&
            !objectAt(pod, "spec.nodeSelector").contains(u"kubernetes.io/hostname"))
            services += name;
    }
    return services;
}

/// The names of the variables that Docker reads differently than releases up to 0.4 did.
QStringList changingVariablesIn(const QString &envFile, bool isRaw)
{
    static const QRegularExpression escaped(
        R"((?m)^[ \t]*(?:export[ \t]+)?([\w.-]+)[ \t]*[=:][ \t]*)"
        R"("(?:[^"\\]|\\[^abfv0])*+\\[abfv0])");
    static const QRegularExpression unquoted(
        R"((?m)^[ \t]*([\w.-]+)=(?:["' \t]|.*(?:\$[\w{$]|[ \t]#|[ \t]\r?$)))");
    QStringList names;
    for (const auto &match : (isRaw ? unquoted : escaped).globalMatch(envFile))
        names += match.captured(1);
    return names;
}

/// Calls `visit` with the name, the settings and the file's directory of each written service.
template <class Visit>
void forEachService(const StoredProject &project, Visit visit)
{
    for (const auto &[path, file] : project.files.asKeyValueRange()) {
        const QJsonObject services = objectAt(file, "services");
        // The paths in an override are relative to the first file.
        const QString directory = project.source.paths.contains(path) ? project.source.directory
                                                                      : path.section(u'/', 0, -2);
        for (const QString &key : services.keys())
            visit(compose::objectName(key), services[key].toObject(), directory);
    }
}

QStringList changingVariables(const StoredProject &project)
{
    QStringList names;
    bool isEarlier = false;
    forEachService(project, [&](const QString &name, const QJsonObject &service, const QDir &base) {
        if (!project.lacks(name, compose::kSettingsMark))
            return;
        isEarlier = true;
        const QJsonValue given = service["env_file"];
        const QJsonArray entries = given.isArray() ? given.toArray() : QJsonArray{given};
        for (const QJsonValue entry : entries) {
            const QString path = base.filePath(entry["path"].toString(entry.toString()));
            names += changingVariablesIn(
                project.texts.value(QDir::cleanPath(path)), entry["format"] == "raw");
        }
    });
    const QStringList interpolating = project.source.envFiles.isEmpty()
                                          ? QStringList(project.source.directory + "/.env")
                                          : project.source.envFiles;
    for (const QString &path : isEarlier ? interpolating : QStringList())
        names += changingVariablesIn(project.texts.value(path), false);
    names.removeDuplicates();
    return names;
}

/// The values at a path of compose_settings.h that are not empty, each with its keys.
// NOLINTNEXTLINE(misc-no-recursion): as deep as the path
QList<std::pair<QStringList, QJsonValue>>
settingsAt(const QJsonValue &value, const QStringList &path, const QStringList &keys = {})
{
    if (path.isEmpty()) {
        const bool isEmpty = value.isUndefined() || value.isNull() || value == QJsonValue("") ||
                             value == QJsonValue(QJsonArray()) ||
                             value == QJsonValue(QJsonObject());
        return isEmpty ? QList<std::pair<QStringList, QJsonValue>>()
                       : QList{std::pair{keys, value}};
    }
    if (path[0] != u"*")
        return settingsAt(value[path[0]], path.mid(1), keys + path.first(1));
    QList<std::pair<QStringList, QJsonValue>> found;
    for (const QJsonValue item : value.toArray())
        found += settingsAt(item, path.mid(1), keys);
    for (const QString &key : value.toObject().keys())
        found += settingsAt(value[key], path.mid(1), keys + QStringList(key));
    return found;
}

/// Of a single value; empty for a list or mapping.
QString settingText(const QJsonValue &value)
{
    return value.isArray() || value.isObject() ? QString() : value.toVariant().toString();
}

/// As SERVICE.SETTING or SECTION.NAME.SETTING, those that were ignored and are now refused.
QStringList refusedSettings(const StoredProject &project)
{
    const bool isEarlier = std::ranges::any_of(project.objects, [&](const QJsonObject &object) {
        return project.lacks(stringAt(object, "metadata.name"), compose::kStrictMark);
    });
    QStringList found;
    for (const QJsonObject &file : project.files) {
        for (const auto &[path, advice, exceptions] : compose::kRefusedSettings) {
            for (const auto &[keys, value] : settingsAt(file, QString(path).split(u'/'))) {
                const QString text = settingText(value);
                const bool mayWork =
                    *exceptions != '\0' &&
                    (text.isEmpty() || text.contains(u'$') || matchesWhole(text, exceptions));
                const bool isOfService = keys[0] == u"services";
                const bool isDeployed =
                    isOfService ? project.lacks(compose::objectName(keys[1]), compose::kStrictMark)
                                : isEarlier;
                if (isDeployed && !mayWork)
                    found += keys.mid(isOfService ? 1 : 0).join(u'.');
            }
        }
    }
    found.removeDuplicates();
    return found;
}

/// Those of a service that releases up to 0.5 ignored, and that now apply.
QStringList settingsIgnoredUntilStrict(const QJsonObject &service)
{
    static constexpr std::pair<const char *, const char *> kPatterns[] = {
        {"cpu_quota", ".*"},
        {"deploy/placement", ".*"},
        {"group_add/*", R"(.*\D.*)"},
        {"ipc", "host"},
        {"post_start", ".*"},
        {"pre_stop", ".*"},
        {"security_opt/*", "seccomp[:=](?!unconfined|builtin).*|label[:=](?!disable).*"},
        {"volumes/*", ".*:.*[:,]r?shared(,.*)?"},
        {"volumes/*/bind/create_host_path", "false"},
        {"volumes/*/bind/propagation", "r?shared"},
        {"volumes_from", ".*"}};
    QStringList found;
    for (const auto &[path, pattern] : kPatterns) {
        for (const auto &[keys, value] : settingsAt(service, QString(path).split(u'/'))) {
            if (matchesWhole(settingText(value), pattern))
                found += keys.join(u'.');
        }
    }
    return found;
}

/// As SERVICE.SETTING, those that were ignored with a warning.
QStringList startingSettings(const StoredProject &project)
{
    static constexpr std::pair<const char *, const char *> kSettings[] = {
        {compose::kDefaultsMark, "devices"},
        {compose::kDefaultsMark, "group_add"},
        {compose::kDefaultsMark, "pids_limit"},
        {compose::kDefaultsMark, "ulimits"},
        {compose::kHostMark, "deploy.resources.reservations.devices"},
        {compose::kHostMark, "gpus"},
        {compose::kHostMark, "platform"},
        {compose::kSettingsMark, "dns"},
        {compose::kSettingsMark, "dns_opt"},
        {compose::kSettingsMark, "dns_search"}};
    QStringList found;
    forEachService(project, [&](const QString &name, const QJsonObject &service, const QString &) {
        const QJsonObject pod = project.podOf(name);
        // Beside fixed addresses, 0.5 obeyed the settings of DNS without their mark.
        const bool hasResolver = !objectAt(pod, "spec.dnsConfig").isEmpty() ||
                                 composepod::optionsOf(pod).contains(composepod::kNameServers);
        for (const auto &[mark, setting] : kSettings) {
            const QJsonValue value = valueAt(service, setting);
            if (!value.isUndefined() && !value.isNull() && project.lacks(name, mark) &&
                !(hasResolver && QLatin1String(setting).startsWith(u"dns")))
                found += name + u'.' + setting;
        }
        for (const QString &setting : settingsIgnoredUntilStrict(service)) {
            if (project.lacks(name, compose::kStrictMark))
                found += name + u'.' + setting;
        }
        for (const QJsonValue use : objectAt(service, "networks")) {
            if (use["ipv4_address"].isString() && project.lacks(name, compose::kHostMark))
                found += name + ".ipv4_address";
        }
    });
    found.removeDuplicates();
    return found;
}

Findings checkProject(const QString &key, const StoredProject &project)
{
    Findings findings;
    const auto add = [&](const char *rule, const QStringList &names, const QString &effect,
                         const QString &remedy) {
        if (!names.isEmpty())
            findings += Finding{rule, "Application/" + key, effect.arg(names.join(", ")), remedy};
    };
    add("docker-socket", usersOfNodesDocker(project),
        "From the next deployment, docker.sock is a read-only view instead of the node's Docker, "
        "in: %1",
        "To keep the node's Docker, give each a node with \"x-quarterdeck-node: NAME\", and deploy "
        "the project");
    add("env-files", changingVariables(project),
        "From the next deployment, env files are read as by Docker, which changes the value of: %1",
        "Put these values in single quotes, remove \"format: raw\", and deploy the project");
    add("compose-settings", startingSettings(project),
        "From the next deployment, these settings apply, which are ignored now: %1",
        "Remove those that must not apply, and deploy the project");
    add("compose-refused", refusedSettings(project),
        "The next deployment is refused, also from Git, for these settings, which are ignored now: "
        "%1",
        "Remove them, and deploy the project");

    QStringList keys;
    for (const QJsonObject &file : project.files)
        keys += definition::removedKeyIn(file);
    keys.removeAll(QString());
    add("compose-keys", keys,
        "The next deployment is refused, also from Git, because the files set to false: %1",
        "Remove the key, and deploy the project");
    return findings;
}

} // namespace

Findings checkApplications(const History &history, const QList<QJsonObject> &objects)
{
    if (history.isMigrated())
        return {};
    // A project may lack a rule that its cluster had, so only its own marks count.
    Findings findings;
    const QMap<QString, deploy::Revision> revisions = newestRevisions(objects);
    for (const auto &[key, revision] : revisions.asKeyValueRange()) {
        if (revision.application.source == u"compose")
            findings += checkProject(key, projectIn(revision));
    }
    return findings;
}

// A revision shows by itself what its application lacked, and the next deployment writes that into
// the settings; see earlier_choices.h. Only claims can outlast all revisions.
void migrateApplicationObject(const History &history, QJsonObject &object)
{
    if (stringAt(object, "kind") != u"PersistentVolumeClaim" ||
        !matchesWhole(annotationOf(object, deploy::kSourceAnnotation), "compose|form") ||
        stringAt(object, "metadata.name").contains(u'.') || // an image's, which no plan applies
        objectAt(object, "metadata.annotations").contains(definition::kLackedRules))
        return;
    QStringList rules;
    if (history.lacked(Rule::NetworkIsolation))
        rules += definition::kLackedIsolation;
    if (history.lacked(Rule::DockerDefaults) || history.lacked(Rule::DockerHost))
        rules += definition::kLackedHost;
    if (!rules.isEmpty())
        setEntry(object, "metadata.annotations", definition::kLackedRules, rules.join(u' '));
}

} // namespace qd::upgrade
