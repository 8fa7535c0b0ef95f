// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/app_sources/fields.h"

#include "console/client/app_orders/sources.h"
#include "console/client/app_sources/pipeline.h"
#include "console/client/app_sources/stored_files.h"
#include "console/client/app_sources/templates.h"
#include "console/client/compose/value.h"
#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/status.h"
#include "shared/formats/kube/yaml.h"
#include "shared/formats/routes/options.h"
#include "shared/os/text_file.h"
#include "shared/os/user_session.h"
#include "shared/protocol/application/form.h"
#include "shared/protocol/application/logins.h"
#include "shared/protocol/application/record.h"

#include <QFileInfo>
#include <QProcessEnvironment>

namespace qd::definition {

using namespace kube;

namespace {

/// Of the first stored Compose file, as an editor shows it.
QString storedText(const Source &source)
{
    const auto bytes = replayFiles(source.compose.files)
                           .read(source.compose.paths.value(0), compose::kMaxFileBytes);
    return QString::fromUtf8(decodeText(bytes.value_or("")).value_or(""));
}

Result<ComposeInput> chosenFileInput(const QJsonObject &fields)
{
    const QFileInfo file(stringAt(fields, "file"));
    QD_TRY(require(
        file.isFile() || file.isDir(), "Cannot find " + file.filePath() + " on this computer"));
    compose::Options options{.directory = file.absoluteFilePath(), .transfers = true};
    if (!file.isDir())
        options.files += std::exchange(options.directory, file.absolutePath());
    for (const char *suffix : {".override.yaml", ".override.yml"}) {
        const QString other = file.absolutePath() + u'/' + file.completeBaseName() + suffix;
        if (options.files.size() == 1 && QFileInfo::exists(other))
            options.files += other;
    }
    if (stringsAt(fields, "files").value(0) == file.filePath()) { // as in the last deployment
        options.files = stringsAt(fields, "files");
        options.envFiles = stringsAt(fields, "envFiles");
    }
    ComposeInput input = localInput(options);
    input.source.path = file.absoluteFilePath();
    const auto system = os::shellEnvironment(options.directory);
    for (const QString &name : system.keys())
        input.ambient.insert(name, system.value(name));
    return input;
}

/// Shows the cluster's copy of a source whose files are not on this computer.
void showStoredSource(QJsonObject &fields, const Definition &definition)
{
    const Source &source = definition.source;
    const bool isHere =
        source.origin == origin::kDisk && QFileInfo::exists(source.path) &&
        (source.computer.isEmpty() || source.computer == QSysInfo::machineHostName());
    if (isHere || source.origin == origin::kText)
        return;
    fields.remove(u"file");
    if (source.kind == u"manifests") {
        QStringList documents;
        for (const QJsonObject &object : definition.objects)
            documents += toYaml(object);
        fields["manifests"] = documents.join("---\n");
    } else if (source.kind == u"compose") {
        fields["compose"] = storedText(source);
        if (!source.compose.files.isEmpty())
            fields["stored"] = QString::fromUtf8(toCompactJson(api::toMap(source).toJsonObject()));
    }
}

Task<QJsonObject> chartFields(kubeclient::Client client, deploy::Application app)
{
    QD_CO_TRY_ASSIGN(history, co_await deploy::revisions(client, app));
    QJsonObject fields = history->value(0).application.input;
    fields["name"] = app.name;
    fields["namespace"] = app.ns;
    const auto secret =
        co_await client.get(resourceOf(Kind::Secret), app.ns, deploy::loginSecretName(app));
    if (!secret && !hasReason(secret.error(), "NotFound"))
        co_return fail(secret.error());
    fields["logins"] = deploy::loginsIn(secret.value_or(QJsonObject()));
    for (const deploy::Revision &revision : *history) { // a rollback or a failure has another note
        if (stringAt(fields, "chart").isEmpty())
            fields["chart"] = revision.application.note.section(": " + deploy::kChartNote, 1);
    }
    co_return fields;
}

Task<Draft> withForm(kubeclient::Client client, Draft draft, QJsonObject fields)
{
    Definition &definition = draft.definition;
    auto form = fromJson<Form>(fields);
    QD_CO_TRY(form);
    const deploy::Application app{definition.ns, definition.name, "form"};
    QD_CO_TRY_ASSIGN(kept, co_await deploy::keptSecrets(client, app));
    const auto secret = std::ranges::find(*kept, QString("Secret/" + app.name), deploy::nameOf);
    QD_CO_TRY_ASSIGN(reused, reuseSecrets(*form, secret == kept->end() ? QJsonObject() : *secret));
    if (!reused->isEmpty())
        draft.warnings += QObject::tr("Reusing the secrets that were kept with the volume: %1")
                              .arg(reused->join(", "));
    QD_CO_TRY_ASSIGN(objects, convertForm(app.name, *form));
    definition.source = {.kind = "form", .origin = origin::kText, .form = *form};
    definition.objects = *objects;
    co_return draft;
}

Result<void> takeManifests(Definition &definition, const QJsonObject &fields)
{
    const QString path = stringAt(fields, "file");
    const QString text = stringAt(fields, "manifests");
    auto content = path.isEmpty() ? QByteArray() : readTextFile(path, kMaxManifestBytes);
    QD_TRY_ASSIGN(read, content.and_then(deploy::parseManifests));
    QD_TRY_ASSIGN(typed, deploy::parseManifests(text.toUtf8()));
    definition.source = {
        "manifests", path.isEmpty() ? origin::kText : origin::kDisk, QSysInfo::machineHostName(),
        path, text};
    definition.objects = *read + *typed;
    return {};
}

/// A template must not start on another source's data: its images may be older than that, and its
/// passwords unknown to it.
Task<> refuseOtherData(kubeclient::Client client, Draft draft, QString text)
{
    const deploy::Application app{draft.definition.ns, draft.definition.name};
    QD_CO_TRY_ASSIGN(claims, co_await deploy::ownedObjects(client, app, deploy::claimResource()));
    if (draft.last.number == 0 && (claims->isEmpty() || text == draft.stored.source.text))
        co_return {};
    co_return invalid(QObject::tr("%1 exists. Choose another name, or press Edit on its page.")
                          .arg(draft.definition.key()));
}

Task<Draft> composeDraft(kubeclient::Client client, DialogInput dialog)
{
    auto input = composeInputOf(dialog.fields);
    QD_CO_TRY(input);
    input->options.transfers &= dialog.canUpload;
    auto draft = co_await open(client, *input);
    QD_CO_TRY(draft);
    const bool isShown = draft->definition.key() == dialog.shownKey;
    const bool usesVolumeData =
        std::ranges::count(input->source.compose.files, kInVolume, &SourceFile::size) > 0;
    QD_CO_TRY(require(
        isShown || !usesVolumeData,
        "Under another name, it would lack its uploaded files; choose the project's file"));
    const Coverage coverage = isShown ? Coverage::Everything : Coverage::Additions;
    takeSettings(draft->definition.settings, dialog.fields, coverage);
    QD_CO_TRY(takeDomainOptions(draft->definition.settings, dialog.fields, coverage));
    QD_CO_TRY(takeTypedVariables(draft->definition.settings, dialog.fields, coverage));
    QD_CO_TRY_ASSIGN(about, templateIn(input->source.text));
    if (!about->title.isEmpty() && !isShown)
        QD_CO_TRY(co_await refuseOtherData(client, *draft, input->source.text));
    QD_CO_TRY(completeSettings(draft->definition.settings, draft->stored.settings, *about));
    draft->keepsInactive =
        !isShown || input->options.profiles == draft->stored.source.compose.profiles;
    co_return co_await withCompose(client, *draft, *input);
}

} // namespace

Result<ComposeInput> composeInputOf(const QJsonObject &fields)
{
    QD_TRY_ASSIGN(variables, parseVariables(stringAt(fields, "variables"), "variables"));
    const QString text = stringAt(fields, "compose");
    QD_TRY(require(text.size() <= compose::kMaxFileBytes, "The Compose text is too long"));
    Result<ComposeInput> input = ComposeInput{.source = {.origin = origin::kText}};
    if (!stringAt(fields, "file").isEmpty())
        input = chosenFileInput(fields);
    else if (text.trimmed().isEmpty())
        return invalid("Paste a Compose file, or choose one");
    else if (const QString stored = stringAt(fields, "stored"); !stored.isEmpty())
        input = parseJsonObject(stored.toUtf8()).and_then(fromJson<Source>).and_then(storedInput);
    QD_TRY(input);
    if (!input->isReplay || text != storedText(input->source))
        input->source.text = text;
    input->setBy.clear();
    compose::Options &options = input->options;
    options.name = stringAt(fields, "name");
    options.ns = stringAt(fields, "namespace");
    options.profiles = profilesIn(fields);
    options.environment = input->ambient;
    for (const auto &[name, value] : variables->asKeyValueRange()) {
        if (!value.isEmpty())
            options.environment.insert(name, value);
    }
    return input;
}

void takeSettings(Settings &settings, const QJsonObject &fields, Coverage coverage)
{
    const bool replaces = coverage == Coverage::Everything;
    if (fields.contains(u"domain") || fields.contains(u"domains")) {
        QList<Domain> domains = domainsIn(fields);
        for (const Domain &old : std::as_const(settings.domains)) {
            const auto same = std::ranges::find(domains, old.host, &Domain::host);
            if (same != domains.end())
                same->options = old.options; // see takeDomainOptions()
            else if (!replaces)
                domains += old;
        }
        settings.domains = domains;
    }
    if (fields.contains(u"logins")) {
        for (const Login &old : std::exchange(settings.logins, loginsIn(fields))) {
            if (!replaces &&
                std::ranges::count(settings.logins, old.registry, &Login::registry) == 0)
                settings.logins += old;
        }
    }
}

Result<void> takeDomainOptions(Settings &settings, const QJsonObject &fields, Coverage coverage)
{
    QMap<QString, routes::Declaration> given; // by host
    for (const QJsonObject &row : objectsAt(fields, "options")) {
        const QString host = stringAt(row, "domain").trimmed().toLower();
        const QString name = stringAt(row, "option");
        bool isUsed = false;
        for (const Domain &domain : std::as_const(settings.domains)) {
            if (!host.isEmpty() && host != domain.host)
                continue;
            routes::declare(given[domain.host], name, stringAt(row, "value").trimmed());
            isUsed = true;
        }
        QD_TRY(require(isUsed, "Add the domain of the option " + name + ", or remove the option"));
    }
    for (Domain &domain : settings.domains) {
        if (coverage == Coverage::Everything && fields.contains(u"options"))
            domain.options.clear();
        domain.options.insert(given.value(domain.host));
    }
    return {};
}

Result<void> takeTypedVariables(Settings &settings, const QJsonObject &fields, Coverage coverage)
{
    QD_TRY_ASSIGN(typed, parseVariables(stringAt(fields, "variables"), "variables"));
    const StringMap shown = valuesOf(settings.variables);
    settings.variables.removeIf([&](const Variable &each) {
        const QString value = typed->value(each.name);
        if (typed->contains(each.name) && value == shown[each.name])
            return false;
        if (!value.isEmpty())
            return each.setBy == setter::kConsole;
        return coverage == Coverage::Everything && fitsInLine(each.name, shown[each.name]);
    });
    for (const auto &[name, value] : typed->asKeyValueRange()) {
        if (!value.isEmpty() && value != shown.value(name))
            settings.variables += Variable{name, value};
    }
    return {};
}

Task<QJsonObject> fieldsToEdit(kubeclient::Client client, deploy::Application app)
{
    if (app.source == u"helm")
        co_return co_await chartFields(client, app);
    QD_CO_TRY_ASSIGN(draft, co_await open(client, app.ns, app.name));
    Definition definition = draft->definition;
    definition.source.kind = app.source;
    if (app.source == u"form") {
        Form &form = definition.source.form;
        const auto live = co_await client.get(resourceOf(Kind::Deployment), app.ns, app.name);
        if (!live && !hasReason(live.error(), "NotFound"))
            co_return fail(live.error());
        if (live) {
            form.replicas = QString::number(integerAt(*live, "spec.replicas", 1));
        } else if (draft->last.number == 0) {
            QD_CO_TRY_ASSIGN(
                claims, co_await deploy::ownedObjects(client, app, deploy::claimResource()));
            for (const QJsonObject &claim : *claims)
                restoreVolume(form, app.name, claim);
        }
    }
    QJsonObject fields = fieldsOf(definition);
    showStoredSource(fields, definition);
    co_return fields;
}

Task<Draft> draftOf(kubeclient::Client client, DialogInput input)
{
    if (input.kind == u"compose")
        co_return co_await composeDraft(client, input);
    auto draft =
        co_await open(client, stringAt(input.fields, "namespace"), stringAt(input.fields, "name"));
    QD_CO_TRY(draft);
    const bool isShown = draft->definition.key() == input.shownKey;
    const Coverage coverage = isShown ? Coverage::Everything : Coverage::Additions;
    takeSettings(draft->definition.settings, input.fields, coverage);
    QD_CO_TRY(takeDomainOptions(draft->definition.settings, input.fields, coverage));
    if (input.kind == u"form")
        co_return co_await withForm(client, *draft, input.fields);
    QD_CO_TRY(takeManifests(draft->definition, input.fields));
    co_return draft;
}

} // namespace qd::definition
