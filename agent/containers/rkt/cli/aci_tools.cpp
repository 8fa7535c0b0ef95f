// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/rkt/cli/commands.h"
#include "agent/containers/rkt/docker_import.h"
#include "agent/containers/rkt/download.h"

#include <QDir>

namespace qd::appc {
namespace {

Result<int> buildAci(const CommandLine &line)
{
    const QString directory = line.operands().first();
    const QString output = line.value({});
    QD_TRY(require(
        output.endsWith(u".aci"),
        "Extension must be .aci (given " + QFileInfo(output).suffix() + u')'));
    QD_TRY(require(QFileInfo(directory).isDir(), quoted(directory) + " is not a directory"));
    QD_TRY(require(
        !(QFileInfo(output).absoluteDir().canonicalPath() + u'/')
             .startsWith(QDir(directory).canonicalPath() + u'/'),
        "the output file must be outside the layout"));
    const auto aci = readAci(directory);
    if (!aci)
        return fail(aci.error().during("Layout failed validation"));
    printWarnings(aci->warnings);
    const auto format = line.isSet("no-compression") ? ImageFormat::Tar : ImageFormat::Gzip;
    return createOutput(line, output, [&](const QString &path) {
        return writeImage({aci->layer}, aci->manifestText, path, format);
    });
}

/// Returns what the file is.
Result<QString> validateOne(const QString &path, const QString &type, QStringList &warnings)
{
    const bool isDirectory = QFileInfo(path).isDir();
    if (type == u"manifest" || (type.isEmpty() && !isDirectory && !path.endsWith(u".aci"))) {
        QD_TRY_ASSIGN(text, readTextFile(path, images::kMaxDocumentBytes));
        if (images::parseDocument(*text, path).value_or(QJsonDocument())[u"acKind"] ==
            u"PodManifest"_qs)
            return parsePodManifest(*text, &warnings).map([](const auto &) {
                return u"PodManifest"_qs;
            });
        return parseImageManifest(*text, &warnings).map([](const auto &) {
            return u"ImageManifest"_qs;
        });
    }
    QD_TRY(require(
        type.isEmpty() || type == (isDirectory ? u"layout" : u"appimage"),
        "it is not of type " + quoted(type)));
    return readAci(path).map([&](const Aci &aci) {
        warnings = aci.warnings;
        return QString(isDirectory ? "image layout" : "app container image");
    });
}

Result<int> validateFiles(const CommandLine &line)
{
    int status = 0;
    for (const QString &path : line.operands()) {
        QStringList warnings;
        const auto kind = validateOne(path, line.value("type"), warnings);
        printWarnings(warnings);
        if (!kind || line.settings.debug)
            printNote(path + (kind ? ": valid " + *kind : ": invalid: " + kind.error().text()));
        status = kind ? status : 1;
    }
    return status;
}

Result<int> printDiscovery(const CommandLine &line)
{
    for (const QString &name : line.operands()) {
        const auto wanted = parseImageName(name);
        const auto found = wanted.and_then(
            [&](const Dependency &each) { return discover(line.settings, each, false); });
        if (!found)
            return fail(found.error().during("error fetching " + name));
        for (const ImageUrls &urls : found->images)
            printLine("ACI: " + urls.image + ", ASC: " + urls.signature);
        const QStringList keys =
            found->keys.isEmpty()
                ? discover(line.settings, *wanted, true).value_or(Discovered()).keys
                : found->keys;
        if (!keys.isEmpty())
            printLine("Keys: " + keys.join(u','));
    }
    return 0;
}

Result<int> printAciManifest(const CommandLine &line)
{
    QD_TRY_ASSIGN(aci, readAci(line.value({})));
    printManifest(line, decodeText(aci->manifestText).value_or(""));
    return 0;
}

Result<int> printActoolVersion(const CommandLine &)
{
    printLine("actool version " + kSpecVersion);
    return 0;
}

/// The manifest of layer `index` alone. A whitelist takes the place of its whiteouts.
ImageManifest layerManifest(const DockerImage &image, const ImageManifest &whole, qsizetype index)
{
    const auto nameOf = [&](qsizetype layer) {
        const QString digest = QFileInfo(image.layers[layer].file).fileName().left(12);
        return layer + 1 == image.layers.size()
                   ? whole.name
                   : QStringLiteral("%1-%2-%3").arg(whole.name).arg(layer).arg(digest);
    };
    ImageManifest manifest = whole;
    manifest.name = nameOf(index);
    if (index > 0)
        manifest.dependencies = {{nameOf(index - 1), {}, whole.labels}};
    if (std::ranges::none_of(image.layers[index].entries, isWhiteout))
        return manifest;
    for (const auto &placements : planMerge(image.layers.first(index + 1))) {
        for (const Placement &place : placements)
            manifest.pathWhitelist.append(u'/' + QString(place.path).section(u'/', 1));
    }
    manifest.pathWhitelist.sort();
    return manifest;
}

Result<int> convertDockerImage(const CommandLine &line)
{
    const QString source = line.value({});
    QD_TRY(require(
        line.value("image").isEmpty() || !source.startsWith(u"docker://"),
        "--image is only for files"));
    QD_TRY_ASSIGN(image, loadDockerImage(line.settings, source, line.value("image"), "."));
    const ImageManifest whole = convertManifest(*image);
    const bool squashes = !line.isSet("nosquash") || image->layers.isEmpty();
    const CommandLine overwriting{{{"overwrite", "true"}}};
    QStringList files;
    for (qsizetype i = 0; i < (squashes ? 1 : image->layers.size()); ++i) {
        const ImageManifest manifest = squashes ? whole : layerManifest(*image, whole, i);
        const QByteArray text = manifestJson(api::toMap(manifest));
        QD_TRY(parseImageManifest(text));
        files.append(
            QString(manifest.name).replace(u'/', u'-') + u'-' +
            valueOf(manifest.labels, "version") + ".aci");
        if (line.settings.debug)
            printNote("Writing " + files.last());
        QD_TRY(createOutput(overwriting, files.last(), [&](const QString &path) {
            return writeImage(
                squashes ? image->layers : image->layers.mid(i, 1), text, path, ImageFormat::Gzip);
        }));
    }
    printLine("Generated ACI(s):\n" + files.join(u'\n'));
    return 0;
}

} // namespace

Program actoolProgram()
{
    return {
        "actool",
        kSpecVersion,
        "debug help",
        {{"build", "DIRECTORY FILE", "Pack a manifest and a rootfs into an ACI",
          "overwrite no-compression", buildAci},
         {"cat-manifest", "FILE", "Print an ACI's manifest", "pretty-print", printAciManifest},
         {"discover", "NAME...", "Print the URLs of images and their keys", "insecure",
          printDiscovery},
         {"validate", "FILE...", "Check ACIs, layouts or manifests", "type", validateFiles},
         {"version", "", "Print the version of the specification", {}, printActoolVersion}}};
}

Program docker2aciProgram()
{
    return {
        "docker2aci",
        kSpecVersion,
        "debug help",
        {{"", "IMAGE", "Convert docker://NAME[:TAG], or a file from docker save, to an ACI",
          "image nosquash insecure", convertDockerImage}}};
}

} // namespace qd::appc
