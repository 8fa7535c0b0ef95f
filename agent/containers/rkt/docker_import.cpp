// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/rkt/docker_import.h"

#include "agent/cluster/control/disk_space.h"
#include "agent/containers/images/archives.h"
#include "agent/containers/images/tool.h"
#include "agent/containers/rkt/download.h"
#include "shared/async/file_worker.h"

#include <QRegularExpression>

namespace qd::appc {
namespace {

struct DockerSource {
    images::Reference reference;
    QStringList arguments; ///< of `skopeo copy`
};

Result<DockerSource>
registrySource(const Settings &settings, const QString &name, const QString &scratch)
{
    QD_TRY_ASSIGN(reference, images::parseReference(name));
    QD_TRY_ASSIGN(authorization, findAuthorization(settings, "dockerAuth", reference->registry));
    DockerSource source{*reference, {"docker://" + reference->fullName()}};
    if (settings.skipsTls)
        source.arguments.prepend("--src-tls-verify=false");
    if (authorization->isEmpty())
        return source;
    const QJsonObject login{{"auth", QString(*authorization).section(u' ', 1)}};
    const QJsonObject file{{"auths", QJsonObject{{reference->registry, login}}}};
    source.arguments.prepend("--src-authfile=auth.json");
    return writeFile(scratch + "/auth.json", QJsonDocument(file).toJson()).map([&] {
        return source;
    });
}

Result<DockerSource>
archiveSource(const QString &path, const QString &selected, const QString &scratch)
{
    // inspectArchive() replaces a compressed file, and skopeo gives ":" in a path a meaning.
    if (!QFileInfo(path).isFile() ||
        !QFile::link(QFileInfo(path).absoluteFilePath(), scratch + "/archive"))
        return fail(code::notFound, "cannot open the file " + quoted(path));
    QD_TRY_ASSIGN(contents, images::inspectArchive(scratch + "/archive", CancelFlag(false)));
    QD_TRY_ASSIGN(wanted, selected.isEmpty() ? selected : images::normalizeName(selected));
    QStringList names;
    for (const images::ArchivedImage &image : contents->images) {
        names += image.names;
        const QString name = selected.isEmpty() ? image.names.value(0) : *wanted;
        if (selected.isEmpty() ? contents->images.size() == 1 && !name.isEmpty()
                               : image.names.contains(name))
            return images::parseReference(name).map([&](const images::Reference &reference) {
                return DockerSource{reference, {contents->transport + ":archive" + image.selector}};
            });
    }
    return invalid("select one of the archive's named images with --image: " + names.join(", "));
}

Result<images::VerifiedImage> copyWithSkopeo(const DockerSource &source, const QString &scratch)
{
    const QString directory = scratch + "/image";
    images::ToolCall call{
        "skopeo", {"--tmpdir", scratch, "copy", "--quiet", "--remove-signatures"}, scratch};
    call.arguments << source.arguments << "dir:image";
    // Otherwise skopeo keeps a cache in /var/lib/containers.
    call.environment.insert("_CONTAINERS_ROOTLESS_UID", "1");
    call.environment.insert("XDG_DATA_HOME", scratch);
    call.check = [&]() -> Result<void> {
        if (images::bytesIn(directory) > images::kMaxArchiveBytes)
            return fail(sizeLimitError(images::kMaxArchiveBytes));
        return control::checkFreeSpace(scratch, 0);
    };
    QD_TRY(runToEnd(images::runTool(call)));
    return images::verifyCopiedImage(directory, images::kMaxArchiveBytes, CancelFlag(false));
}

/// libarchive needs the final padding that some layers lack. It ignores zeros after the end.
Result<void> padLayer(const QString &path, bool isGzip)
{
    constexpr qsizetype paddingBytes = 1'536;
    const QByteArray gzipMember = // of the same zeros
        QByteArray::fromHex("1f8b080000000000020363601805a360148c8251301201007ee11c6c00060000");
    return appendToFile(path, isGzip ? gzipMember : QByteArray(paddingBytes, '\0'));
}

App convertApp(const QJsonValue &config)
{
    const auto strings = [&config](const char16_t *key) {
        return config[key].toVariant().toStringList();
    };
    const auto orRoot = [](const QString &name) {
        return name.isEmpty() ? QStringLiteral("0") : name;
    };
    const QString user = config[u"User"].toString();
    App app{
        strings(u"Entrypoint") + strings(u"Cmd"), orRoot(user.section(u':', 0, 0)),
        orRoot(user.section(u':', 1))};
    app.workingDirectory = config[u"WorkingDir"].toString();
    for (const QString &variable : strings(u"Env"))
        setValue(app.environment, variable.section(u'=', 0, 0), variable.section(u'=', 1));
    for (const QString &path : config[u"Volumes"].toObject().keys())
        app.mountPoints.append({toAcName("volume-" + path), path});
    for (const QString &port : config[u"ExposedPorts"].toObject().keys()) {
        const QString number = port.section(u'/', 0, 0);
        const QString protocol = port.contains(u'/') ? port.section(u'/', 1) : "tcp";
        app.ports.append({number + u'-' + protocol, protocol, number.toInt()});
    }
    const QJsonObject labels = config[u"Labels"].toObject();
    for (auto label = labels.begin(); label != labels.end(); ++label)
        app.userLabels.insert(label.key(), label->toString());
    for (const char16_t *key : {u"StopSignal", u"Healthcheck"}) {
        if (!config[key].isUndefined() && !config[key].isNull())
            printWarnings({"an ACI has no equivalent of the image's " + QString::fromUtf16(key)});
    }
    return app;
}

} // namespace

Result<DockerImage> loadDockerImage(
    const Settings &settings, const QString &source, const QString &selected,
    const QString &scratchParent)
{
    QD_TRY_ASSIGN(scratch, makeScratch(scratchParent));
    const auto from = source.startsWith(u"docker://")
                          ? registrySource(settings, source.section("://", 1), **scratch)
                          : archiveSource(source, selected, **scratch);
    QD_TRY(from);
    QD_TRY_ASSIGN(copied, copyWithSkopeo(*from, **scratch));
    const auto manifest = images::readManifest(copied->layout, copied->manifest);
    const auto text =
        readFileBytes(images::blobPath(copied->layout, copied->digest), images::kMaxDocumentBytes);
    QD_TRY(manifest);
    QD_TRY(text);
    DockerImage image{from->reference, QJsonDocument::fromJson(*text).object(), {}, *scratch};
    for (const images::Blob &blob : manifest->layers) {
        const QString path = images::blobPath(copied->layout, blob.digest);
        QD_TRY(padLayer(path, blob.isCompressed));
        QD_TRY_ASSIGN(layer, readDockerLayer(path));
        image.layers.append(*layer);
    }
    return image;
}

ImageManifest convertManifest(const DockerImage &image)
{
    static const QRegularExpression separators("[^a-z0-9./-]+|[-.]{2,}");
    static const QMap<QString, QString> architectures{
        {"arm64", "aarch64"}, {"386", "i386"}, {"arm", "armv7l"}};
    const images::Reference &reference = image.reference;
    const auto field = [&image](const char16_t *key) {
        return image.configuration[key].toString();
    };
    QString name = reference.registry + u'/' + reference.repository;
    name.remove(QRegularExpression(R"(^docker\.io/(library/)?)"));
    ImageManifest manifest{"ImageManifest", kSpecVersion, name.toLower().replace(separators, "_")};
    manifest.labels = {
        {"version",
         reference.tag.isEmpty() ? QString(reference.digest).replace(u':', u'-') : reference.tag},
        {"os", field(u"os")},
        {"arch", architectures.value(field(u"architecture"), field(u"architecture"))}};
    manifest.app = convertApp(image.configuration[u"config"]);
    manifest.annotations = {
        {"authors", field(u"author")},
        {"created", field(u"created")},
        {"appc.io/docker/v1/registryurl", reference.registry},
        {"appc.io/docker/v1/repository", reference.repository}};
    for (NameValues *list : {&manifest.labels, &manifest.annotations})
        list->removeIf([](const NameValue &item) { return item.value.isEmpty(); });
    return manifest;
}

} // namespace qd::appc
