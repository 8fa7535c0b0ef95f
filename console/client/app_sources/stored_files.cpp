// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/app_sources/stored_files.h"

#include "shared/base/string_utils.h"
#include "shared/os/text_file.h"
#include "shared/protocol/deployment/plan.h"
#include "shared/protocol/uploads/history.h"

namespace qd::definition {

compose::Files withoutVolumeData(const compose::Files &files, const compose::Project &project)
{
    constexpr qint64 maxStoredBytes = 64 << 10;
    QStringList hidden;
    for (const compose::Upload &upload : project.uploads) {
        const compose::FileInfo info = files.info(upload.source);
        if (info.isDirectory ? files.list(upload.source) != QStringList()
                             : info.size > maxStoredBytes)
            hidden += upload.source + (info.isDirectory ? "/..." : "");
    }
    compose::Files shown = files;
    shown.list = [hidden, list = files.list](const QString &path) {
        return hidden.contains(QString(path + "/...")) ? QStringList("...") : list(path);
    };
    shown.info = [hidden, info = files.info](const QString &path) {
        return hidden.contains(path) ? compose::FileInfo{.isFile = true, .size = kInVolume}
                                     : info(path);
    };
    return shown;
}

QList<SourceFile> recordFiles(
    const compose::Options &options, const compose::Files &files, const compose::Project &project)
{
    QMap<QString, SourceFile> seen;
    compose::Files recording;
    recording.info = [&](const QString &path) {
        const compose::FileInfo info = files.info(path);
        if ((info.isFile || info.isDirectory) && !seen.contains(path))
            seen[path] = {path,      info.isFile, info.isDirectory, info.isExecutable,
                          info.size, info.mode,   info.user,        info.group};
        return info;
    };
    recording.list = [&](const QString &path) {
        const auto names = files.list(path);
        if (recording.info(path).isDirectory && names)
            seen[path].names = *names;
        return names;
    };
    recording.read = [&](const QString &path, qsizetype maxBytes) {
        const auto bytes = files.read(path, maxBytes);
        recording.info(path);
        if (bytes) {
            SourceFile &file = seen[path];
            file.path = path; // a pipe has no other entry
            file.content = QString::fromLatin1(bytes->toBase64());
            file.hash = sha256Hex(bytes->toBase64());
        }
        return bytes;
    };
    auto again = compose::convert(options, recording);
    if (again)
        copyUploadChecksums(again->objects, project.objects);
    return again && again->objects == project.objects ? seen.values() : QList<SourceFile>();
}

compose::Files replayFiles(const QList<SourceFile> &files)
{
    QHash<QString, SourceFile> byPath;
    for (const SourceFile &file : files)
        byPath.insert(file.path, file);
    compose::Files replay;
    replay.info = [byPath](const QString &path) {
        const SourceFile file = byPath.value(path);
        return compose::FileInfo{
            .isFile = file.isFile,
            .isDirectory = file.isDirectory,
            .isExecutable = file.isExecutable,
            .size = std::clamp<qint64>(file.size, 0, kInVolume),
            .mode = file.mode,
            .user = file.user,
            .group = file.group};
    };
    replay.list = [byPath](const QString &path) { return byPath.value(path).names; };
    replay.read = [byPath](const QString &path, qsizetype maxBytes) -> Result<QByteArray> {
        const SourceFile file = byPath.value(path);
        if (file.hash.isEmpty())
            return fail(
                code::notFound, "The cluster has no copy of " + path + "; deploy the files");
        const QByteArray bytes = QByteArray::fromBase64(file.content.toLatin1());
        if (bytes.size() > maxBytes)
            return fail(sizeLimitError(maxBytes).during(path));
        return bytes;
    };
    return replay;
}

void copyUploadChecksums(Objects &objects, const Objects &from)
{
    constexpr const char *path = "spec.template.metadata.annotations";
    for (QJsonObject &object : objects) {
        const auto twin = std::ranges::find(from, deploy::nameOf(object), deploy::nameOf);
        if (twin != from.end() && kube::valueAt(object, path).isObject())
            kube::setEntry(
                object, path, uploads::kChecksum,
                kube::objectAt(*twin, path).value(uploads::kChecksum));
    }
}

} // namespace qd::definition
