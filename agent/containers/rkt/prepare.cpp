// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/rkt/prepare.h"

#include "agent/containers/native/root_directory.h"

#include <QDir>
#include <QUuid>
#include <sys/stat.h>

namespace qd::appc {
namespace {

PodApp appFromRequest(const PodRequest &pod, const AppRequest &request, const StoredImage &image)
{
    App app = image.manifest.app.value_or(App{{}, "0", "0"});
    if (!request.exec.isEmpty())
        app.exec = QStringList{request.exec};
    app.exec += request.arguments;
    for (const NameValue &variable :
         pod.inheritedEnvironment + std::exchange(app.environment, {}) + pod.environment)
        setValue(app.environment, variable.name, variable.value);
    return {
        .name =
            request.name.isEmpty() ? toAcName(image.manifest.name.section(u'/', -1)) : request.name,
        .image = {image.key(), image.manifest.name, image.manifest.labels},
        .app = app,
        .mounts = request.mounts};
}

/// Completes the request's manifest. Returns the images of each of its apps.
Result<QList<ImageTree>> fetchPodImages(const Settings &settings, PodRequest &request)
{
    const Fetcher fetcher(settings, request.policy);
    QList<ImageTree> trees;
    for (const PodApp &member : std::as_const(request.manifest.apps)) {
        QD_TRY_ASSIGN(tree, fetcher.fetch(member.image.id));
        const ImageManifest &image = tree->last().image.manifest;
        if (!member.image.name.isEmpty() && member.image.name != image.name)
            return invalid(
                "image " + quoted(member.image.name) + " expected but " + quoted(image.name) +
                " found");
        QD_TRY(checkLabels(image, member.image.labels));
        trees.append(*tree);
    }
    for (const AppRequest &app : std::as_const(request.apps)) {
        QD_TRY_ASSIGN(tree, fetcher.fetch(app.image, app.signature));
        QD_TRY(checkLabels(tree->last().image.manifest, {}));
        request.manifest.apps.append(appFromRequest(request, app, tree->last().image));
        trees.append(*tree);
    }
    setValue(request.manifest.annotations, "coreos.com/rkt/stage1/name", kStage1Name);
    return checkPodManifest(request.manifest).map([&trees] { return trees; });
}

/// A user or group that starts with "/" is the owner of that file.
Result<void> resolveAppUser(const App &app, const QString &rootfs, nativeruntime::Process &process)
{
    QD_TRY_ASSIGN(root, nativeruntime::RootDirectory::open(rootfs));
    QStringList names{app.user, app.group};
    for (qsizetype i = 0; i < names.size(); ++i) {
        if (!names[i].startsWith(u'/'))
            continue;
        struct stat about {};
        QD_TRY(root->resolve(names[i], 0).map([&](const FileDescriptor &file) {
            fstat(file.get(), &about);
        }));
        names[i] = QString::number(i == 0 ? about.st_uid : about.st_gid);
    }
    QD_TRY_ASSIGN(user, root->lookUpUser(names.join(u':')));
    process.user = QStringLiteral("%1:%2").arg(user->uid).arg(user->gid);
    process.environment =
        nativeruntime::mergeEnvironment({"HOME=" + user->home}, process.environment);
    return {};
}

/// Makes APP/lower the rendered root, and creates the other directories of the overlay.
Result<void> renderApp(
    const Store &store, const ImageTree &tree, const QString &directory, bool usesOverlay,
    AppRecord &app)
{
    QD_TRY(makeDirectory(directory + "/image"));
    if (usesOverlay) {
        QD_TRY_ASSIGN(name, store.renderShared(tree));
        app.tree = *name;
    } else {
        QD_TRY(store.render(tree, directory + "/image"));
    }
    const QByteArray lower = QFile::encodeName(directory + "/lower");
    const QString root = usesOverlay ? store.trees() + u'/' + app.tree + "/rootfs" : "image/rootfs";
    struct stat about {};
    if (symlink(QFile::encodeName(root), lower) != 0 || stat(lower, &about) != 0)
        return systemError(u"cannot create", lower);
    QD_TRY(makeDirectory(directory + "/upper", about.st_mode & ALLPERMS));
    if (chown(QFile::encodeName(directory + "/upper"), about.st_uid, about.st_gid) != 0)
        return systemError(u"cannot change the owner of", directory);
    QD_TRY(makeDirectory(directory + "/work"));
    return writeFile(directory + "/manifest", tree.last().image.record.manifest.toUtf8());
}

Result<void> prepareVolumes(const Pod &pod, const PodManifest &manifest, QStringList &warnings)
{
    QSet<QString> sources;
    for (const AppRecord &app : pod.record.apps) {
        for (const nativeruntime::Mount &mount : app.launch.mounts)
            sources.insert(mount.source);
    }
    for (const Volume &volume : manifest.volumes) {
        const bool isHost = volume.kind == u"host";
        const QString path = isHost ? volume.source : pod.path() + "/sharedVolumes/" + volume.name;
        if (!sources.contains(isHost ? volume.source : volume.name))
            warnings.append("no app mounts the volume " + quoted(volume.name));
        if (!isHost)
            QD_TRY(
                makeDirectory(path, volume.mode.isEmpty() ? 0755 : volume.mode.toUInt(nullptr, 8)));
        if (isHost ? access(QFile::encodeName(path), F_OK) != 0
                   : chown(QFile::encodeName(path), uid_t(volume.uid), gid_t(volume.gid)) != 0)
            return systemError(u"cannot use the volume's source", path);
    }
    return {};
}

Result<void> fillPod(const Settings &settings, Pod &pod, PodRequest &request)
{
    const auto debug = [&settings](const QString &line) {
        if (settings.debug)
            printNote(line);
    };
    QD_TRY_ASSIGN(trees, fetchPodImages(settings, request));
    debug("Preparing stage1");
    PodManifest &manifest = request.manifest;
    QStringList warnings;
    for (const Isolator &isolator : std::as_const(manifest.isolators))
        warnings.append(
            "ignoring the pod's isolator " + quoted(isolator.name) +
            "; set it on an app or the unit");
    for (qsizetype i = 0; i < trees->size(); ++i) {
        PodApp &member = manifest.apps[i];
        const StoredImage &image = trees->at(i).last().image;
        const bool isOverridden = member.app && request.apps.isEmpty();
        App section = member.app.value_or(image.manifest.app.value_or(App()));
        const bool isDockerImage =
            std::ranges::any_of(image.manifest.annotations, [](const NameValue &annotation) {
                return annotation.name.startsWith(u"appc.io/docker/");
            });
        supplyMountPoints(manifest, member, section, isDockerImage, warnings);
        member.app = section;
        member.image.id = image.key();
        auto app = planApp(
            manifest, member, section, isOverridden ? manifest.acVersion : image.manifest.acVersion,
            warnings);
        QD_TRY(app);
        app->id = (i == 0 ? QUuid(pod.uuid) : QUuid::createUuid()).toString(QUuid::Id128);
        app->imageName = image.name();
        for (const TreeNode &node : trees->at(i))
            app->imageIds.append(node.image.key());
        debug("Loading image " + image.key());
        QD_TRY(renderApp(
            Store(settings.dataDirectory), trees->at(i), pod.appPath(*app), request.usesOverlay,
            *app));
        QD_TRY(resolveAppUser(section, pod.appPath(*app) + "/lower", app->launch.process));
        pod.record.apps.append(*app);
    }
    QD_TRY_ASSIGN(ports, planPorts(manifest));
    QD_TRY(prepareVolumes(pod, manifest, warnings));
    printWarnings(warnings);
    pod.record.sandbox = {"bridge", "rkt-" + pod.uuid, *ports};
    debug("Writing pod manifest");
    return writeFile(pod.path() + "/pod", manifestJson(api::toMap(manifest))).and_then([&pod] {
        return pod.save();
    });
}

} // namespace

Result<LockedPod> preparePod(const Settings &settings, PodRequest request)
{
    const auto storeLock = Store(settings.dataDirectory).lock(LOCK_SH);
    QD_TRY(storeLock);
    Pod pod{
        QDir(settings.dataDirectory).absoluteFilePath("pods"), "embryo",
        QUuid::createUuid().toString(QUuid::WithoutBraces)};
    pod.record.created = QDateTime::currentDateTimeUtc();
    pod.record.verified = !settings.skipsSignature;
    QD_TRY(makeDirectory(pod.path()));
    auto lock = pod.lock();
    QD_TRY(lock);
    QD_TRY(pod.moveTo("prepare"));
    QD_TRY(fillPod(settings, pod, request));
    return LockedPod{pod, std::move(*lock)};
}

} // namespace qd::appc
