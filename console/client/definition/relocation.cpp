// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/definition/relocation.h"

#include "console/client/compose/host.h"
#include "shared/base/invalid.h"
#include "shared/formats/kube/compose_mounts.h"
#include "shared/os/paths.h"
#include "shared/protocol/application/workloads.h"
#include "shared/protocol/uploads/history.h"

#include <QDir>

namespace qd::definition {

using namespace kube;

namespace {

QJsonObject objectNamed(const Objects &objects, const QString &name)
{
    return objects.value(std::ranges::find(objects, name, deploy::nameOf) - objects.begin());
}

/// The paths at which workloads project this Secret.
QStringList projectedPaths(const Objects &objects, const QJsonObject &secret)
{
    QStringList paths;
    for (const QJsonObject &object : objects) {
        for (const QJsonObject &volume : objectsAt(deploy::podOf(object), "spec.volumes")) {
            if (stringAt(volume, "secret.secretName") != stringAt(secret, "metadata.name"))
                continue;
            for (const QJsonObject &item : objectsAt(volume, "secret.items"))
                paths += stringAt(item, "path");
        }
    }
    return paths;
}

/// By mount path: a path on the node, or a relative one in the project's claim.
StringMap mountSources(const QJsonObject &workload)
{
    StringMap onNode;
    for (const QJsonObject &volume : objectsAt(deploy::podOf(workload), "spec.volumes"))
        onNode[stringAt(volume, "name")] = stringAt(volume, "hostPath.path");
    StringMap sources;
    for (const QJsonObject &mount :
         objectsAt(applications::mainContainerOf(workload), "volumeMounts")) {
        const QString name = stringAt(mount, "name");
        sources[stringAt(mount, "mountPath")] =
            name == compose::kProjectClaim ? stringAt(mount, "subPath") : onNode.value(name);
    }
    return sources;
}

} // namespace

Result<void> continueInCheckout(Draft &draft, ComposeInput &input)
{
    ComposeProject &last = draft.stored.source.compose;
    compose::Options &options = input.options;
    options.profiles = last.profiles;
    const QString former = QFileInfo(last.paths.value(0)).path();
    const auto moved = [&](const QString &path) {
        return QDir::cleanPath(options.directory + u'/' + os::relativePath(former, path));
    };
    const auto exists = [&](const QString &path) { return input.files.info(moved(path)).isFile; };
    const auto need = [&](const QString &path) { // a commit may delete what a commit has added
        return require(
            draft.stored.source.origin == origin::kGit || exists(path),
            "The repository lacks " + os::relativePath(former, path) +
                ", which the last deployment used; commit it, or deploy once without it");
    };
    if (last.paths.size() > 1 && exists(last.paths[0]) &&
        (options.files.isEmpty() || options.files[0] == os::relativePath(former, last.paths[0]))) {
        options.files.clear();
        for (const QString &path : std::as_const(last.paths)) {
            QD_TRY(need(path));
            if (exists(path))
                options.files += moved(path);
        }
    }
    QStringList mounted;
    for (const QJsonObject &object : std::as_const(draft.stored.objects))
        mounted += stringMapAt(object, "data").values();
    for (const SourceFile &file : std::as_const(last.files)) {
        if (!file.content.isEmpty() && mounted.contains(file.content))
            QD_TRY(need(file.path));
    }
    if (std::ranges::all_of(last.envFiles, exists)) {
        std::ranges::transform(last.envFiles, std::back_inserter(options.envFiles), moved);
        return {};
    }
    // The chosen env files have prevailed over .env, so their values must not yield to a committed
    // one.
    const StringMap values = std::exchange(last.envValues, {});
    for (const auto &[name, value] : values.asKeyValueRange())
        draft.definition.settings.variables.prepend({name, last.expandedValues.value(name, value)});
    return {};
}

void keepWhatGitLacks(compose::Project &project, const Objects &stored)
{
    const Objects converted = project.objects;
    Objects kept;
    for (QJsonObject object : converted) {
        const QJsonObject old = objectNamed(stored, deploy::nameOf(object));
        const QString checksum = annotationOf(deploy::podOf(old), uploads::kChecksum);
        if (!checksum.isEmpty() &&
            annotationOf(deploy::podOf(object), uploads::kChecksum).isEmpty())
            setEntry(object, "spec.template.metadata.annotations", uploads::kChecksum, checksum);
        const auto accessOf = [](const QJsonObject &secret) {
            return parseJsonObject(annotationOf(secret, composepod::kFileAccess).toUtf8())
                .value_or(QJsonObject());
        };
        const QJsonObject had = accessOf(old);
        QJsonObject access = accessOf(object);
        if (!had.isEmpty() && projectedPaths(stored, old) == projectedPaths(converted, object)) {
            for (auto each = had.begin(); each != had.end(); ++each)
                access.insert(each.key(), access.value(each.key()).toArray(each->toArray()));
            setEntry(
                object, "metadata.annotations", composepod::kFileAccess,
                QString::fromUtf8(toCompactJson(access)));
        } else if (!had.isEmpty() && had != access) {
            project.warnings += compose::Warning{
                project.files.value(0), 1,
                "The files in " + deploy::nameOf(object) +
                    " lose their modes and owners, which Git lacks"};
        }
        kept += object;
    }
    project.objects = kept;
}

Result<void> checkMountsStay(const compose::Project &project, const Definition &stored)
{
    const QString &former = stored.source.compose.directory;
    if (former.isEmpty() || former == project.directory)
        return {};
    const auto onDisk = [](const QString &directory, const QString &path) {
        return path.startsWith(u'/') ? path : compose::localPathOf(directory, path);
    };
    for (const QJsonObject &object : project.objects) {
        const StringMap old = mountSources(objectNamed(stored.objects, deploy::nameOf(object)));
        const StringMap now = mountSources(object);
        for (const auto &[target, source] : now.asKeyValueRange()) {
            const QString was = old.value(target);
            if (!was.isEmpty() && !source.isEmpty() && was != source &&
                onDisk(former, was) == onDisk(project.directory, source))
                return invalid(
                    "From this directory, " + target + " of " +
                    applications::serviceNameOf(object) +
                    " would not get the data that it has. Deploy from " + former + ", or mount ./" +
                    os::relativePath(former, onDisk(former, was)));
        }
    }
    return {};
}

} // namespace qd::definition
