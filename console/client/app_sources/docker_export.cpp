// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/app_sources/docker_export.h"

#include "console/client/compose/loader.h"
#include "shared/formats/kube/yaml.h"
#include "shared/protocol/application/input_fields.h"
#include "shared/protocol/application/workloads.h"

namespace qd::definition {
namespace {

constexpr const char *kSectionStart =
    "\n# For Docker. qdctl app import skips this section, and reads quarterdeck.json.\n";
constexpr const char *kSectionEnd = "# End of the section for Docker.\n";

QString envLine(const QString &name, QString value)
{
    value.replace(u'\\', R"(\\)").replace(u'"', R"(\")").replace(u'$', R"(\$)");
    return name + "=\"" + value.replace(u'\n', "\\n").replace(u'\r', "\\r") + "\"\n";
}

/// The values that the project's own .env would not give.
StringMap variablesForDocker(const Definition &definition)
{
    const ComposeProject &project = definition.source.compose;
    StringMap values = project.envFiles.isEmpty() ? StringMap() : project.envValues;
    values.insert(project.expandedValues);
    values.insert(valuesOf(definition.settings.variables));
    values.remove("PWD"); // every shell sets these
    values.remove("HOME");
    return values;
}

/// The services' names in the files, by the names of their objects.
Result<StringMap> serviceKeysOf(const Definition &definition)
{
    QD_TRY_ASSIGN(input, storedInput(definition.source));
    compose::Options options = input->options;
    options.environment = valuesOf(definition.settings.variables);
    const compose::Files files = input->filesFor(options);
    compose::Context context{options, files};
    const compose::Value model = compose::mergeFiles(context, compose::locateProject(context));
    if (context.error)
        return fail(*context.error);
    StringMap keys;
    for (const auto &service : model["services"].map())
        keys[compose::objectName(service.first)] = service.first;
    return keys;
}

/// A service that has .env as its `env_file` would get the appended values in place of its own.
QList<Override> shadowedValues(const Definition &definition, const StringMap &appended)
{
    QList<Override> kept;
    for (const QJsonObject &workload : definition.objects) {
        const auto rows = applications::variablesOf(workload, definition.objects);
        for (const auto &[name, row] : rows.asKeyValueRange()) {
            const QString value = kube::stringAt(row, "value");
            if (appended.value(name, value) != value)
                kept += Override{kube::stringAt(row, "service"), field::kEnv, value, name};
        }
    }
    return kept;
}

/// The settings of one service in Compose's syntax.
QJsonObject overrideOf(const QList<Override> &settings)
{
    QJsonObject service;
    QJsonObject environment;
    for (const Override &setting : settings) {
        const QString text = setting.value.value_or(QString()).replace(u'$', "$$");
        if (setting.field == field::kEnv) {
            environment[setting.name] = setting.value ? text : QJsonValue();
        } else if (setting.field == field::kReplicas) { // Docker requires that the two agree
            service["scale"] = text.toInt();
            kube::setAt(service, "deploy.replicas", text.toInt());
        } else if (setting.field == field::kUpdateOrder) {
            kube::setAt(service, "deploy.update_config.order", text);
        } else if (!text.startsWith(u"quarterdeck.invalid/")) { // only the cluster has that image
            service[setting.field] = text;
        }
    }
    service["environment"] = environment;
    return service;
}

} // namespace

Result<DockerExport> exportForDocker(const Definition &definition, QStringList files)
{
    const ComposeProject &project = definition.source.compose;
    StringMap values = variablesForDocker(definition);
    QD_TRY_ASSIGN(keys, serviceKeysOf(definition));

    DockerExport out;
    QMap<QString, QList<Override>> settings;
    for (const Override &setting :
         shadowedValues(definition, values) + definition.settings.overrides) {
        if (!keys->contains(setting.service))
            continue;
        if (!setting.value &&
            (values.contains(setting.name) || project.envValues.contains(setting.name)))
            out.warnings += "Docker takes " + setting.id() + " from .env, though it is unset here";
        settings[keys->value(setting.service)] += setting;
    }
    QJsonObject services;
    for (const auto &[key, own] : settings.asKeyValueRange())
        services[key] = overrideOf(own);
    if (!services.isEmpty()) {
        out.overrides = kube::toYaml(QJsonObject{{"services", services}});
        while (files.contains(out.overridesName)) // it was deployed from an export's files
            out.overridesName.prepend(u'_');
        files += out.overridesName;
    }

    values["COMPOSE_PROJECT_NAME"] = project.name.isEmpty() ? definition.name : project.name;
    values["COMPOSE_FILE"] = files.join(u':');
    values["COMPOSE_PATH_SEPARATOR"] = ":";
    if (!project.profiles.isEmpty())
        values["COMPOSE_PROFILES"] = project.profiles.join(u',');
    out.envSection = kSectionStart;
    for (const auto &[name, value] : values.asKeyValueRange())
        out.envSection += envLine(name, value);
    out.envSection += kSectionEnd;
    return out;
}

compose::Files withoutDockerSection(compose::Files files)
{
    files.read = [read = files.read](const QString &path, qsizetype maxBytes) {
        Result<QByteArray> bytes = read(path, maxBytes);
        const bool isEnvFile = bytes && path.endsWith(u"/.env");
        const qsizetype start = isEnvFile ? bytes->lastIndexOf(kSectionStart) : -1;
        if (const qsizetype end = start < 0 ? -1 : bytes->indexOf(kSectionEnd, start); end > 0)
            bytes->remove(start, end + qsizetype(qstrlen(kSectionEnd)) - start);
        return bytes;
    };
    return files;
}

} // namespace qd::definition
