// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/app_sources/compose_source.h"

#include "console/client/app_orders/project_origin.h"
#include "console/client/app_sources/relocation.h"
#include "console/client/app_sources/stored_files.h"
#include "console/client/compose/loader.h"
#include "shared/base/invalid.h"

#include <QDir>
#include <QSysInfo>

namespace qd::definition {
namespace {

/// Finds the files. Its envValues include `environment`. The conversion reports any error.
ComposeProject
locate(const ComposeInput &input, compose::Options options, const StringMap &environment)
{
    options.environment = environment;
    const compose::Files files = input.filesFor(options);
    compose::Context context{options, files};
    ComposeProject found{.profiles = options.profiles, .transfers = options.transfers};
    found.paths = compose::locateProject(context);
    found.directory = context.directory;
    found.name = context.variables.take("COMPOSE_PROJECT_NAME");
    found.envValues = context.variables;
    for (const QString &file : std::as_const(options.envFiles))
        found.envFiles += context.resolve(options.directory, file);
    return found;
}

/// Applies the changes of the env files to the variables. Returns warnings.
QStringList followEnvFiles(QList<Variable> &variables, const Source &now, const Source &before)
{
    const StringMap &values = now.compose.envValues;
    const StringMap &old = before.compose.envValues;
    QStringList warnings;
    variables.removeIf([&](const Variable &each) {
        if (!values.contains(each.name))
            return false;
        // A first value may be a placeholder, such as "changeme", so only a change counts.
        const bool hasChanged = old.contains(each.name) && old[each.name] != values[each.name];
        if (hasChanged)
            warnings +=
                "The setting variable." + each.name + " ends: the env file changes that value";
        return hasChanged || each.setBy == setter::kEnvFile;
    });
    // An env file is rarely committed, so another checkout would empty the passwords.
    const bool hasMoved =
        now.origin != before.origin || now.computer != before.computer ||
        (now.origin == origin::kDisk && now.compose.directory != before.compose.directory);
    for (const auto &[name, value] : old.asKeyValueRange()) {
        if (hasMoved && !values.contains(name) && name != u"COMPOSE_FILE")
            variables.prepend(
                {name, before.compose.expandedValues.value(name, value), setter::kEnvFile});
    }
    for (Variable &each : variables) {
        if (each.name == u"PWD" && each.value == before.compose.directory)
            each.value = now.compose.directory;
    }
    return warnings;
}

void takeVariables(QList<Variable> &variables, const ComposeInput &input)
{
    QList<Variable> given;
    for (const auto &[name, value] : input.options.environment.asKeyValueRange())
        given += Variable{name, value, input.setBy};
    // Git passes its Secret with every commit, which must not undo what was set since.
    variables.removeIf([&](const Variable &each) {
        return each.setBy == input.setBy && !(each.setBy == setter::kGit && given.removeOne(each));
    });
    if (!input.setBy.isEmpty())
        variables += given;
    const StringMap values = valuesOf(variables);
    for (const auto &[name, value] : input.ambient.asKeyValueRange()) {
        if (!values.contains(name))
            variables.prepend({name, value, setter::kShell});
    }
}

/// A shell has many secrets that are not the project's. A variable is stored only if the files
/// refer to it, or convert differently without it, as with `environment: [NAME]` and `~`.
Result<void>
dropUnused(QList<Variable> &variables, compose::Options options, const compose::Files &files)
{
    QD_TRY_ASSIGN(whole, compose::convert(options, files));
    const auto referenced =
        compose::variablesOf(options, files).value_or(QList<compose::Variable>());
    QList<Variable> doubtful = variables;
    doubtful.removeIf([&referenced](const Variable &each) {
        return each.setBy == setter::kConsole || each.setBy == setter::kScript ||
               std::ranges::count(referenced, each.name, &compose::Variable::name) > 0;
    });
    for (QList<QList<Variable>> groups(int(!doubtful.isEmpty()), doubtful); !groups.isEmpty();) {
        const QList<Variable> group = groups.takeLast();
        QList<Variable> rest = variables;
        rest.removeIf([&group](const Variable &each) { return group.contains(each); });
        options.environment = valuesOf(rest);
        const auto trial = compose::convert(options, files);
        if (trial && trial->objects == whole->objects && trial->model == whole->model)
            variables = rest;
        else if (group.size() > 1)
            groups << group.first(group.size() / 2) << group.mid(group.size() / 2);
    }
    return {};
}

compose::Options optionsOf(const ComposeProject &project)
{
    return {
        .directory = project.directory,
        .files = project.paths,
        .name = project.name,
        .envFiles = project.envFiles,
        .profiles = project.profiles,
        .transfers = project.transfers};
}

/// Each conversion must see the same content, and a pipe can be read only once.
compose::Files readingOnce(compose::Files files)
{
    files.read = [read = files.read, known = std::make_shared<QHash<QString, QByteArray>>()](
                     const QString &path, qsizetype maxBytes) -> Result<QByteArray> {
        if (known->contains(path) && known->value(path).size() <= maxBytes)
            return known->value(path);
        QD_TRY_ASSIGN(bytes, read(path, maxBytes));
        return *known->insert(path, *bytes);
    };
    return files;
}

} // namespace

compose::Files ComposeInput::filesFor(compose::Options &given) const
{
    if (source.origin == origin::kText)
        return compose::pastedFiles(source.text, given);
    compose::Files edited = files;
    if (source.text.isEmpty())
        return edited;
    compose::Context context{given, files};
    edited.read = [read = files.read, first = compose::locateProject(context).value(0),
                   text =
                       source.text](const QString &path, qsizetype maxBytes) -> Result<QByteArray> {
        return path == first ? text.toUtf8() : read(path, maxBytes);
    };
    return edited;
}

ComposeInput localInput(const compose::Options &options)
{
    const Source source{.origin = origin::kDisk, .computer = QSysInfo::machineHostName()};
    return {options, readingOnce(compose::localFiles()), setter::kShell, source};
}

Result<ComposeInput> storedInput(const Source &source)
{
    QD_TRY(require(
        source.origin == origin::kText || !source.compose.files.isEmpty(),
        "The cluster has no copy of the Compose files; deploy them again first"));
    return ComposeInput{
        optionsOf(source.compose), replayFiles(source.compose.files), {}, source, true};
}

Result<void> convertCompose(Draft &draft, const ComposeInput &input)
{
    const Source &before = draft.stored.source;
    compose::Options options = input.options;
    options.ns = draft.definition.ns;
    // ${COMPOSE_PROJECT_NAME} stays my_app, though most callers know the application as my-app.
    if (!before.compose.name.isEmpty() && options.name == compose::objectName(before.compose.name))
        options.name = before.compose.name;
    options.isCopy |= before.compose.isCopy;
    options.openFiles = openFilesOf(draft.stored.objects);
    Source source = input.source;
    source.kind = "compose";
    source.compose = locate(input, options, options.environment);
    source.compose.isCopy = options.isCopy;
    compose::Options located = options;
    located.files = source.compose.paths;
    located.name = source.compose.name;
    source.compose.envValues = locate(input, located, {}).envValues;

    QList<Variable> variables = draft.definition.settings.variables;
    draft.warnings += followEnvFiles(variables, source, before);
    takeVariables(variables, input);
    options.environment = valuesOf(variables);
    const compose::Files files = input.filesFor(options);
    auto project = compose::convert(options, files);
    QD_TRY(project);
    QD_TRY(require(
        project->name == draft.definition.name, "A stored variable changes the project's name to " +
                                                    project->name + "; give the name explicitly"));
    source.compose.paths = project->files;
    source.compose.services = project->services;

    if (source.origin != origin::kText) {
        const StringMap expanded = locate(input, options, options.environment).envValues;
        for (const auto &[name, value] : source.compose.envValues.asKeyValueRange()) {
            if (!options.environment.contains(name) && expanded.value(name, value) != value)
                source.compose.expandedValues.insert(name, expanded[name]);
        }
        const compose::Files stored = withoutVolumeData(files, *project);
        options.name = source.compose.name;
        QD_TRY(dropUnused(variables, options, stored));
        located.environment = valuesOf(variables);
        located.files = project->files;
        source.compose.files = recordFiles(located, stored, *project);
    }
    if (source.origin == origin::kDisk && source.path.isEmpty())
        source.path = project->files.value(0);
    if (source.text.isEmpty() && !before.text.isEmpty() && before.origin != origin::kText)
        draft.warnings += "The files replace the text that was edited in the console";
    if (input.isReplay) {
        copyUploadChecksums(project->objects, draft.stored.objects);
        project->uploads.clear();
        project->watched.clear();
    }
    const bool isCheckout = source.origin == origin::kGit; // in a new directory each time
    if (isCheckout)
        keepWhatGitLacks(*project, draft.stored.objects);
    QD_TRY(checkMountsStay(*project, draft.stored));
    QD_TRY(checkRenamedMounts(*project, draft, options, files));
    deploy::setOrigin(
        project->objects, isCheckout ? deploy::originOf(draft.stored.objects) : project->directory);
    draft.definition.source = source;
    draft.definition.settings.variables = variables;
    draft.project = *project;
    return {};
}

} // namespace qd::definition
