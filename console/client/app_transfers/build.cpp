// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/api/workload_streams.h"
#include "console/client/app_orders/deploy.h"
#include "console/client/app_transfers/image_import.h"
#include "console/client/session/calls.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/json.h"
#include "shared/os/files.h"
#include "shared/os/process.h"
#include "shared/os/system.h"

#include <QTemporaryDir>

namespace qd::project {
namespace {

/// The imported images of one service, by the number in their tag NUMBER-ID.
using Versions = QMap<int, QString>;

Versions versionsOf(const compose::Build &build, const QList<Image> &images)
{
    Versions versions;
    for (const Image &image : images) {
        if (image.imported && image.name.startsWith(build.repository + u':'))
            versions[image.name.section(u':', -1).section(u'-', 0, 0).toInt()] = image.name;
    }
    return versions;
}

Task<> runBuilder(os::Command command)
{
    command.truncatesOutput = true;
    QD_CO_TRY_ASSIGN(ended, co_await os::run(command));
    if (ended->exitCode == 0)
        co_return {};
    const QString log = QString::fromUtf8((ended->output + ended->errors).right(2000));
    co_return fail(
        code::io,
        QStringLiteral("%1 exited with status %2\n%3")
            .arg(command.arguments.mid(0, 2).join(u' '), QString::number(ended->exitCode), log)
            .trimmed());
}

struct Builder {
    session::Client &session;
    compose::Project &project;
    BuildOptions options;
    Progress progress;

    /// Imported images are never collected, so those that no revision can return to are removed.
    Task<> prune(Versions earlier) const
    {
        const kubeclient::Client client(kubeclient::sessionTransport(session));
        const deploy::Application application{project.ns, project.name, "compose"};
        QD_CO_TRY_ASSIGN(history, co_await deploy::revisions(client, application));
        QStringList unused = history->isEmpty() ? QStringList() : earlier.values(); // for the trash
        for (const deploy::Revision &revision : *history) {
            for (const QJsonObject &object : revision.application.objects) {
                for (const QJsonObject &each :
                     kube::objectsAt(object, "spec.template.spec.containers"))
                    unused.removeAll(each["image"].toString());
            }
        }
        for (const QString &name : std::as_const(unused)) {
            auto removal = fromFuture(session::call(session, api::kImageRemove, {name}));
            QD_CO_TRY(co_await removal);
        }
        co_return {};
    }

    /// Returns the name in the cluster.
    Task<QString> run(compose::Build build, Versions earlier) const
    {
        const QString program = qEnvironmentVariable(
            "QD_BUILDER", os::findProgram("docker").isEmpty() ? "buildah" : "docker");
        if (os::findProgram(program).isEmpty())
            co_return fail(code::notFound, "Install docker or buildah on this machine");
        const bool isBuildah = program.endsWith(u"buildah");
        const QTemporaryDir scratch(os::largeTempDirectory() + "/qd-build-XXXXXX");
        if (!scratch.isValid())
            co_return fail(code::io, scratch.errorString());
        progress("Building " + build.service, 0, 0);
        os::Command command{
            .arguments =
                {program, "build", "--tag=" + build.image, "--iidfile=" + scratch.filePath("id")},
            .input = build.input,
            .forwardsOutput = options.forwardsOutput};
        if (isBuildah) // Docker's format has HEALTHCHECK
            command.arguments << "--layers"
                              << "--format=docker";
        command.arguments << build.arguments.first(build.arguments.size() - 1) << options.arguments
                          << build.arguments.last();
        QD_CO_TRY(co_await runBuilder(command));
        const QString id =
            QString::fromLatin1(readOrEmpty(scratch.filePath("id"))).trimmed().right(64);
        if (!matchesWhole(id, "[0-9a-f]{64}"))
            co_return fail(code::io, program + " did not report the image's ID");
        if (!earlier.isEmpty() && earlier.last().endsWith(id.left(12)))
            co_return earlier.last();
        const QString archive = scratch.filePath("image.tar");
        // Without a tag, docker saves all tags of the name.
        const QString tagged =
            build.image + (build.image.section(u'/', -1).contains(u':') ? "" : ":latest");
        command = {
            isBuildah ? QStringList{program, "push", id, "docker-archive:" + archive}
                      : QStringList{program, "save", "--output=" + archive, tagged}};
        QD_CO_TRY(co_await runBuilder(command));
        const int number = earlier.isEmpty() ? 1 : earlier.lastKey() + 1;
        const QString name = build.repository + u':' + QString::number(number) + u'-' + id.left(12);
        QD_CO_TRY_ASSIGN(warnings, co_await importImage(session, archive, name, progress));
        for (const QString &warning : *warnings)
            project.warnings += compose::Warning{project.files.value(0), 1, warning};
        const auto pruned = co_await prune(earlier);
        if (!pruned)
            project.warnings += compose::Warning{
                project.files.value(0), 1, "Old images remain: " + pruned.error().text()};
        co_return name;
    }
};

/// Other services may name the image without building it.
void useBuiltImage(compose::Project &project, const QString &declared, const QString &built)
{
    constexpr const char *path = "spec.template.spec.containers";
    for (QJsonObject &object : project.objects) {
        QJsonArray containers = kube::arrayAt(object, path);
        QJsonObject container = containers.at(0).toObject();
        if (container.value(u"image").toString() != declared)
            continue;
        container["image"] = built;
        container["imagePullPolicy"] = "Never";
        containers[0] = container;
        kube::setAt(object, path, containers);
    }
}

} // namespace

Task<QStringList>
importImage(session::Client &session, QString archive, QString name, Progress progress)
{
    QD_CO_TRY_ASSIGN(transfer, session::ImageTransfer::importFile(session, archive, name));
    auto finished = fromCallback<api::ImageProgress>([&](const auto &done) {
        QObject::connect(transfer->get(), &session::ImageTransfer::finished, done);
    });
    QObject::connect(
        transfer->get(), &session::ImageTransfer::progress, [&](const api::ImageProgress &now) {
            progress("Importing " + name, now.doneBytes, now.totalBytes);
        });
    QD_CO_TRY_ASSIGN(last, co_await finished);
    co_return last->warnings;
}

Task<compose::Project>
build(session::Client *session, compose::Project project, BuildOptions options, Progress progress)
{
    if (project.builds.isEmpty())
        co_return project;
    Result<api::ClusterListing<Image>> images =
        fail(code::unsupported, "This needs a Quarterdeck cluster");
    if (session) {
        auto listing = fromFuture(session::call(*session, api::kImageList));
        images = co_await listing;
    }
    if (!progress)
        progress = [](const QString &, qint64, qint64) {};
    const QList<compose::Build> builds = std::exchange(project.builds, {});
    for (const compose::Build &each : builds) {
        const Versions versions = images ? versionsOf(each, images->items) : Versions();
        const bool isMissing = versions.isEmpty() && each.image == each.repository;
        const bool isNeeded =
            !options.dryRun && (options.always || each.isForced || isMissing) &&
            (options.services.isEmpty() || options.services.contains(each.service));
        if (!images && (isNeeded || (images.error().code != code::unsupported &&
                                     images.error().code != code::denied)))
            co_return fail(images.error().during("Cannot import an image for " + each.service));
        Result<QString> name = versions.isEmpty() ? QString() : versions.last();
        if (isNeeded) {
            const Builder builder{*session, project, options, progress};
            name = co_await builder.run(each, versions);
        }
        if (!name)
            co_return fail(name.error().during("Cannot build " + each.service));
        if (name->isEmpty())
            project.builds += each;
        else
            useBuiltImage(project, each.image, *name);
    }
    co_return project;
}

} // namespace qd::project
