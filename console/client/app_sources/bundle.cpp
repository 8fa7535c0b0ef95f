// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/app_sources/bundle.h"

#include "console/client/app_sources/docker_export.h"
#include "console/client/app_sources/pipeline.h"
#include "console/client/app_sources/stored_files.h"
#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/compose_pod.h"
#include "shared/formats/kube/yaml.h"
#include "shared/os/paths.h"
#include "shared/os/replace_file.h"
#include "shared/os/system.h"
#include "shared/os/text_file.h"
#include "shared/protocol/application/form.h"
#include "shared/protocol/application/record.h"

#include <QDir>
#include <QJsonDocument>

namespace qd::definition {
namespace {

constexpr QLatin1String kIndexFile("quarterdeck.json");
constexpr mode_t kPrivateFile = 0600;

/// Its paths are relative to its own directory.
struct BundleIndex {
    int version = 1;
    QString ns, name, kind;
    QStringList files, envFiles, profiles;
    bool isPasted = false;
    std::optional<Form> form;
    Settings settings;
    bool isCopy = false; ///< see compose::Options::isCopy
    QD_FIELDS(version, ns, name, kind, files, envFiles, profiles, isPasted, form, settings, isCopy)
};

/// Returns warnings.
Result<QStringList>
writeProject(const ComposeProject &project, const QDir &target, BundleIndex &index)
{
    // A drive or a server counts as a directory below "/".
    const auto rooted = [](const QString &path) { return os::cleanLinuxPath(u'/' + path); };
    QString root = rooted(project.directory);
    for (const SourceFile &file : project.files) {
        QD_TRY(require(
            os::isAbsolutePath(file.path) && !file.path.split(u'/').contains(".."),
            "The definition has the invalid path " + file.path));
        while (!isPathWithin(rooted(file.path), root))
            root.truncate(std::max<qsizetype>(root.lastIndexOf(u'/'), 1));
    }
    const auto relative = [&](const QString &path) {
        QStringList names = rooted(path).mid(root.size()).split(u'/', Qt::SkipEmptyParts);
        std::ranges::transform(names, names.begin(), os::localFileName);
        return names.isEmpty() ? "." : names.join(u'/');
    };
    QStringList warnings;
    for (const SourceFile &file : project.files) {
        const QString path = target.filePath(relative(file.path));
        if (!target.mkpath(file.isDirectory ? path : QFileInfo(path).path()))
            return fail(code::io, "Cannot create the directory of " + path);
        if (!file.hash.isEmpty())
            QD_TRY(replaceFile(
                path, QByteArray::fromBase64(file.content.toLatin1()),
                file.mode < 0 ? 0644 : file.mode & 0777));
        else if (file.size == kInVolume)
            warnings += relative(file.path) + " is in a volume; fetch it with qdctl compose cp";
    }
    std::ranges::transform(project.paths, std::back_inserter(index.files), relative);
    std::ranges::transform(project.envFiles, std::back_inserter(index.envFiles), relative);
    return warnings;
}

/// Lets `docker compose up` work beside the first Compose file. Returns warnings.
Result<QStringList>
writeForDocker(const Definition &definition, const QDir &target, const QStringList &files)
{
    const QDir directory = QFileInfo(target.filePath(files.value(0))).dir();
    QStringList relative;
    for (const QString &file : files)
        relative += directory.relativeFilePath(target.filePath(file));
    const auto docker = exportForDocker(definition, relative);
    if (!docker)
        return QStringList("Docker would lack the settings: " + docker.error().text());
    const QString env = directory.filePath(".env");
    QD_TRY_ASSIGN(
        own, QFileInfo::exists(env) ? readFileBytes(env, kMaxConfigFileBytes) : QByteArray());
    // The project's own file keeps its mode, because a container may mount it.
    const auto mode = QFileInfo::exists(env) ? std::nullopt : std::optional(kPrivateFile);
    QD_TRY(replaceFile(env, *own + docker->envSection.toUtf8(), mode));
    if (!docker->overrides.isEmpty())
        QD_TRY(replaceFile(
            directory.filePath(docker->overridesName), docker->overrides.toUtf8(), kPrivateFile));
    return docker->warnings;
}

Task<Draft> composeBundle(
    kubeclient::Client client, BundleIndex index, QString directory, QByteArray text,
    BundleAccess access)
{
    ComposeInput input = localInput(
        {.directory = directory,
         .files = index.files,
         .name = index.name,
         .envFiles = index.envFiles,
         .profiles = index.profiles,
         .ns = index.ns,
         .transfers = !index.isPasted});
    input = access.confine(input);
    input.files = withoutDockerSection(input.files);
    input.setBy.clear();
    if (index.isPasted)
        input.source = {.origin = origin::kText, .text = QString::fromUtf8(text)};
    auto draft = co_await open(client, input);
    QD_CO_TRY(draft);
    // An application that is replaced stays what it is, as when staging's files go to production.
    input.options.isCopy = index.isCopy && draft->last.number == 0;
    draft->definition.settings = index.settings;
    for (Variable &each : draft->definition.settings.variables) {
        each.setBy = setter::kConsole; // no shell will give it again
        if (each.name == u"PWD")
            each.value = QFileInfo(QDir(directory).filePath(index.files.value(0))).path();
    }
    co_return co_await withCompose(client, *draft, input);
}

Task<Draft> draftOf(kubeclient::Client client, BundleIndex index, QDir base, BundleAccess access)
{
    const QString path = base.filePath(index.files.value(0));
    const bool isForm = index.kind == u"form";
    QD_CO_TRY(access.permit(path));
    QD_CO_TRY_ASSIGN(text, isForm ? QByteArray() : readTextFile(path, kube::kMaxManifestBytes));
    if (index.kind == u"compose")
        co_return co_await composeBundle(client, index, base.path(), *text, access);
    const Form form = index.form.value_or(Form());
    QD_CO_TRY_ASSIGN(
        objects, isForm ? convertForm(index.name, form) : deploy::parseManifests(*text));
    auto draft = co_await open(client, index.ns, index.name);
    QD_CO_TRY(draft);
    draft->definition.source = {.kind = index.kind, .form = form};
    draft->definition.objects = *objects;
    draft->definition.settings = index.settings;
    co_return draft;
}

/// The paths on nodes and NFS servers that the objects write.
QStringList writtenPathsOf(const Objects &objects)
{
    QStringList paths;
    for (const QJsonObject &object : objects) {
        const QJsonObject pod = deploy::podOf(object);
        QStringList written;
        for (const QJsonObject &container : deploy::containersOf(pod)) {
            for (const QJsonObject &mount : kube::objectsAt(container, "volumeMounts")) {
                if (!kube::boolAt(mount, "readOnly"))
                    written += kube::stringAt(mount, "name");
            }
        }
        for (const QJsonObject &volume : kube::objectsAt(pod, "spec.volumes")) {
            const QString path =
                kube::stringAt(volume, volume.contains(u"nfs") ? "nfs.path" : "hostPath.path");
            if (!path.isEmpty() && written.contains(kube::stringAt(volume, "name")) &&
                (volume.contains(u"nfs") || !kube::composepod::isSystemPath(path)))
                paths += path;
        }
    }
    return paths;
}

/// Unlike a claim, such a path is the same in every namespace.
Task<> refuseCommonPaths(kubeclient::Client client, Draft copy, QString originalNs)
{
    QStringList paths =
        writtenPathsOf(copy.project ? copy.project->objects : copy.definition.objects);
    if (paths.isEmpty())
        co_return {};
    const auto original = co_await open(client, originalNs, copy.definition.name);
    if (original) { // otherwise it may write any of them
        const QStringList used = writtenPathsOf(original->stored.objects);
        paths.removeIf([&used](const QString &path) { return !used.contains(path); });
    }
    co_return require(
        paths.isEmpty(), "The copy would write to " + paths.value(0) + ", as the original in " +
                             originalNs + " does. Change that path in the files, or pass --share");
}

} // namespace

Result<QStringList> writeBundle(const Definition &definition, const QString &directory)
{
    const Source &source = definition.source;
    QD_TRY(
        require(!source.kind.isEmpty(), "Helm or another tool has deployed " + definition.key()));
    if (source.kind == u"compose")
        QD_TRY(storedInput(source));
    const QDir target(QFileInfo(directory).absoluteFilePath());
    if (!QDir().mkdir(target.path(), QFile::ReadOwner | QFile::WriteOwner | QFile::ExeOwner))
        return fail(
            code::io, "Cannot create the directory " + directory + "; it must not exist yet");
    BundleIndex index{.ns = definition.ns, .kind = source.kind, .settings = definition.settings};
    index.name = source.compose.name.isEmpty() ? definition.name : source.compose.name;
    index.profiles = source.compose.profiles;
    index.isCopy = source.compose.isCopy;
    Result<QStringList> warnings;
    if (source.kind == u"form") {
        index.form = source.form;
    } else if (source.kind == u"manifests") {
        QString text;
        for (const QJsonObject &object : definition.objects)
            text += "---\n" + kube::toYaml(object);
        index.files += "manifests.yaml";
        QD_TRY(replaceFile(target.filePath(index.files[0]), text.toUtf8(), kPrivateFile));
    } else if (source.origin == origin::kText) {
        index.isPasted = true;
        index.files += "compose.yaml";
        QD_TRY(replaceFile(target.filePath(index.files[0]), source.text.toUtf8(), kPrivateFile));
    } else {
        warnings = writeProject(source.compose, target, index);
    }
    QD_TRY(warnings);
    if (source.kind == u"compose") {
        QD_TRY_ASSIGN(ofDocker, writeForDocker(definition, target, index.files));
        *warnings += *ofDocker;
    }
    // It comes last, so that an incomplete export cannot be deployed.
    QD_TRY(replaceFile(
        target.filePath(kIndexFile), QJsonDocument(api::toMap(index).toJsonObject()).toJson(),
        kPrivateFile));
    return warnings;
}

Task<Draft> readBundle(
    kubeclient::Client client, QString directory, QString ns, bool shares, BundleAccess access)
{
    const QDir base(QFileInfo(directory).absoluteFilePath());
    QD_CO_TRY(access.permit(base.filePath(kIndexFile)));
    QD_CO_TRY_ASSIGN(json, readTextFile(base.filePath(kIndexFile), kMaxConfigFileBytes));
    auto index = kube::parseJsonObject(*json).and_then(fromJson<BundleIndex>);
    if (!index)
        co_return fail(index.error().during(base.filePath(kIndexFile)));
    QD_CO_TRY(require(
        index->version == 1 && matchesWhole(index->kind, "form|compose|manifests"),
        kIndexFile + QStringLiteral(" has an unknown version or kind")));

    const QString exportedFrom = index->ns;
    index->ns = ns.isEmpty() ? index->ns : ns;
    index->isCopy = !shares && (index->isCopy || index->ns != exportedFrom);
    QD_CO_TRY_ASSIGN(draft, co_await draftOf(client, *index, base, access));
    if (index->isCopy && draft->last.number == 0)
        QD_CO_TRY(co_await refuseCommonPaths(client, *draft, exportedFrom));
    co_return *draft;
}

} // namespace qd::definition
