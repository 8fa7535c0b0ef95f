// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/applications/deploy_sources.h"

#include "console/client/app_orders/catalogue.h"
#include "console/client/app_orders/sources.h"
#include "console/client/app_sources/fields.h"
#include "console/client/app_sources/templates.h"
#include "console/client/compose/loader.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/yaml.h"
#include "shared/formats/routes/options.h"
#include "shared/os/home_directory.h"
#include "shared/os/paths.h"
#include "shared/os/text_file.h"

#include <QDir>
#include <QRegularExpression>

namespace qd::models {
namespace {

using kube::stringAt;

Task<QList<QJsonObject>> searchCharts(QStringList options)
{
    const QStringList arguments = QStringList{"search", "repo", "-o", "json"} + options;
    const auto output = co_await deploy::runLocalHelm(arguments);
    if (!output && output.error().text().contains("no repositories"))
        co_return QList<QJsonObject>();
    QD_CO_TRY(output);
    QD_CO_TRY_ASSIGN(json, kube::parseJsonObject("{\"charts\":" + *output + '}'));
    co_return kube::objectsAt(*json, "charts");
}

QJsonObject withoutDefaults(QJsonObject values, const QJsonObject &defaults)
{
    for (const QString &key : defaults.keys()) {
        const QJsonValue value = values.value(key);
        if (value == defaults[key])
            values.remove(key);
        else if (value.isObject())
            values[key] = withoutDefaults(value.toObject(), defaults[key].toObject());
    }
    return values;
}

} // namespace

QVariantMap DeploySources::inspectCompose(const QVariantMap &fields)
{
    auto source = definition::composeInputOf(QJsonObject::fromVariantMap(fields));
    if (!source)
        return {{"error", source.error().text()}};
    compose::Options &options = source->options;
    // The plan reports an invalid template, and gives these variables their values.
    const auto about = definition::templateIn(source->source.text).value_or(definition::Template());
    QStringList automatic = about.generated;
    if (about.needsDomain)
        automatic += definition::kDomainVariable;
    for (const QString &name : std::as_const(automatic))
        options.environment.insert(name, "pending");
    const compose::Files files = source->filesFor(options);
    compose::Context context{options, files}; // the conversion reports its errors
    const QString path = compose::locateProject(context).value(0);
    const auto text = files.read(path, compose::kMaxFileBytes);
    QVariantMap found{{"text", QString::fromUtf8(decodeText(text.value_or("")).value_or(""))}};
    found["about"] = api::toMap(about).toVariantMap();
    const bool isLocal = !fields["file"].toString().isEmpty();
    if (const auto variables = compose::variablesOf(options, files)) {
        QVariantMap rows;
        for (const compose::Variable &each : *variables) {
            if (automatic.contains(each.name))
                continue;
            const QString fallback =
                isLocal ? qEnvironmentVariable(qPrintable(each.name), each.defaultValue)
                        : each.defaultValue;
            const bool isRequired = fallback.isEmpty() && each.isRequired;
            rows[each.name] = QVariantMap{
                {"fallback", fallback}, {"isRequired", isRequired}, {"label", each.message}};
        }
        found["variables"] = rows;
    }
    options.wantsOnlyName = true;
    if (const auto named = compose::convert(options, files))
        found["name"] = named->name;
    else
        options.name = "unnamed"; // to find the other errors
    options.wantsOnlyName = false;
    QVariantList marks;
    const auto mark = [&](const compose::Warning &at, const char *severity) {
        if (at.file == os::relativePath(options.directory, path))
            marks +=
                QVariantMap{{"line", at.line}, {"severity", severity}, {"message", at.message}};
    };
    if (const auto project = compose::convert(options, files)) {
        for (const compose::Warning &warning : project->warnings)
            mark(warning, "Warning");
        found["hasBuilds"] = isLocal && !project->builds.isEmpty();
    } else {
        const Error &error = project.error();
        mark(
            {error.detail.value("file"), error.detail.value("line").toInt(),
             error.text().section(": ", 1)},
            "Error");
        found["error"] = error.text();
    }
    found["marks"] = marks;
    return found;
}

QVariantList DeploySources::builtInTemplates()
{
    QVariantList entries;
    const QStringList texts = definition::builtInTemplates().value(); // they are compiled in
    for (const QString &text : texts) {
        QVariantMap entry = api::toMap(definition::templateIn(text).value()).toVariantMap();
        entry["compose"] = text;
        entries += entry;
    }
    return entries;
}

QStringList DeploySources::domainOptions()
{
    return routes::optionNames();
}

QString DeploySources::generateSecret()
{
    return randomHex(32); // needs no quoting in a URL, and is long enough for a key
}

void DeploySources::reset()
{
    m_task.cancel();
    m_isBusy = false;
    m_error.clear();
    m_versions.clear();
    m_defaults = {};
    Q_EMIT changed();
}

void DeploySources::run(Task<> task)
{
    m_task.cancel();
    m_isBusy = true;
    m_error.clear();
    Q_EMIT changed();
    m_task = std::move(task).spawn(this, [this](const Result<void> &result) {
        m_isBusy = false;
        m_error = result ? QString() : result.error().text();
        Q_EMIT changed();
    });
}

Task<> DeploySources::readCharts(QStringList command)
{
    command.prepend("repo");
    if (command.size() > 1)
        QD_CO_TRY(co_await deploy::runLocalHelm(command));
    QD_CO_TRY_ASSIGN(charts, co_await searchCharts(QStringList()));
    m_charts.clear();
    for (const QJsonObject &chart : *charts) {
        const QString name = stringAt(chart, "name");
        m_charts += QVariantMap{
            {"id", name},
            {"name", name},
            {"detail", stringAt(chart, "version")},
            {"note", stringAt(chart, "description")}};
    }
    Q_EMIT listsChanged();
    co_return {};
}

Task<> DeploySources::readVersions(QString chart)
{
    m_versions.clear();
    if (!matchesWhole(chart, R"(\w[\w.-]*/[\w.-]+)")) // a path or URL
        co_return {};
    const QStringList options{"--versions", "--", chart};
    QD_CO_TRY_ASSIGN(found, co_await searchCharts(options));
    for (const QJsonObject &entry : *found) {
        if (stringAt(entry, "name") == chart)
            m_versions += stringAt(entry, "version");
    }
    co_return {};
}

void DeploySources::loadValues(const QString &chart, const QString &version)
{
    run(readValues({"show", "values", "--version=" + version, "--", chart}));
}

Task<> DeploySources::readValues(QStringList arguments)
{
    QD_CO_TRY_ASSIGN(text, co_await deploy::runLocalHelm(arguments));
    m_defaults = kube::parseYamlDocuments(*text).value_or(QList<QJsonObject>()).value(0);
    Q_EMIT valuesLoaded(QString::fromUtf8(*text));
    co_return {};
}

QString DeploySources::changedValues(const QString &text) const
{
    const auto documents = kube::parseYamlDocuments(text.toUtf8());
    if (m_defaults.isEmpty() || !documents || documents->size() != 1) // helm reports an error
        return text;
    return kube::toYaml(withoutDefaults(documents->first(), m_defaults));
}

Task<> DeploySources::readCatalogue(QString location)
{
    m_templates.clear();
    Q_EMIT listsChanged();
    m_location = expandHome(location);
    QD_CO_TRY_ASSIGN(catalogue, co_await deploy::loadCatalogue(m_location));
    m_catalogue = *catalogue;
    for (const QJsonObject &entry : *catalogue)
        m_templates += QVariantMap{
            {"id", m_templates.size()},
            {"name", stringAt(entry, "title").left(200)},
            {"detail", kube::stringsAt(entry, "categories").join(", ").left(60)},
            {"note", stringAt(entry, "description").left(1000).simplified()}};
    Q_EMIT listsChanged();
    co_return {};
}

Task<> DeploySources::readTemplate(QJsonObject entry)
{
    static const QRegularExpression htmlTag("<[^<>]*>");
    QD_CO_TRY_ASSIGN(input, co_await deploy::loadTemplate(m_location, entry));
    QVariantMap fields = input->toVariantMap();
    fields["note"] = stringAt(entry, "note").replace(htmlTag, " ").simplified();
    Q_EMIT templateLoaded(fields);
    co_return {};
}

} // namespace qd::models
