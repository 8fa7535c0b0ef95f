// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/delta/make_delta.h"
#include "agent/update/disk/disk_io.h"
#include "agent/update/disk/system_disk.h"
#include "agent/update/tools/commands.h"
#include "agent/update/tools/verb_table.h"
#include "shared/os/replace_file.h"
#include "shared/os/text_file.h"

#include <QFile>
#include <QFileInfo>
#include <QJsonArray>
#include <QJsonDocument>
#include <QJsonObject>
#include <fcntl.h>

namespace qd::update::tools {
namespace {

constexpr qint64 kCopyChunkBytes = 4 << 20;

Result<void> copyRange(
    const QString &source, qint64 offset, qint64 size,
    const std::function<Result<void>(qint64 done, const QByteArray &)> &write)
{
    for (qint64 done = 0; done < size; done += kCopyChunkBytes) {
        auto copied = readDisk(source, offset + done, std::min(kCopyChunkBytes, size - done))
                          .and_then([&](const QByteArray &chunk) { return write(done, chunk); });
        QD_TRY(copied);
    }
    return {};
}

Result<void> createKeyFile(const QString &path, const QByteArray &pem)
{
    return openDisk(path, O_WRONLY | O_CREAT | O_EXCL).and_then([&](const FileDescriptor &) {
        return writeDisk(path, 0, pem);
    });
}

Result<void> generateKeys(const VerbArguments &arguments)
{
    const QStringList &paths = arguments.operands;
    for (const QString &path : paths) {
        if (QFileInfo::exists(path))
            return fail(code::conflict, QStringLiteral("%1 already exists").arg(path));
    }
    QD_TRY_ASSIGN(keys, generateKeyPair());
    auto done = createKeyFile(paths[0], keys->privateKey).and_then([&] {
        return createKeyFile(paths[1], keys->publicKey);
    });
    if (done)
        QFile::setPermissions(
            paths[1], QFile::ReadOwner | QFile::WriteOwner | QFile::ReadGroup | QFile::ReadOther);
    return done;
}

Result<void> packRelease(const VerbArguments &arguments)
{
    const QString &image = arguments.operands[0];
    QD_TRY_ASSIGN(key, readTextFile(arguments.text("key"), kMaxPemFileBytes));
    const qint64 size = QFileInfo(image).size();
    const auto header = hashDisk(image, 0, size).and_then([&](const QByteArray &hash) {
        return signHeader(
            {arguments.text("version"), arguments.text("board"), size, hash,
             QDateTime::currentDateTimeUtc(), arguments.text("notes"),
             arguments.options.value("component")},
            *key);
    });
    QD_TRY(header);
    auto out = FileReplacement::begin(arguments.operands[1]);
    QD_TRY(out);
    const auto append = [&out](qint64, const QByteArray &chunk) { return out->write(chunk); };
    return out->write(*header)
        .and_then([&] { return copyRange(image, 0, size, append); })
        .and_then([&] { return out->commit(); });
}

Result<void> writeDelta(const VerbArguments &arguments)
{
    const QStringList &paths = arguments.operands;
    QD_TRY_ASSIGN(base, readFileBytes(paths[0], kHeaderBytes + kMaxImageBytes));
    QD_TRY_ASSIGN(release, readFileBytes(paths[1], kHeaderBytes + kMaxImageBytes));
    QD_TRY_ASSIGN(bytes, delta::makeDelta(*base, *release));
    return replaceFile(paths[2], *bytes);
}

Result<QByteArray> readReleaseHeader(const QString &path)
{
    return readDisk(path, 0, std::clamp<qint64>(QFileInfo(path).size(), 1, kHeaderBytes));
}

Result<void> showRelease(const VerbArguments &arguments)
{
    return readReleaseHeader(arguments.operands[0])
        .and_then(parseHeader)
        .map([](const Manifest &manifest) {
            printLine(QString::fromUtf8(QJsonDocument(manifest.toJson()).toJson().trimmed()));
        });
}

/// As at the factory: the slot counts as successful without a trial boot.
Result<void> installRelease(const VerbArguments &arguments)
{
    const QString &file = arguments.operands[0];
    const SystemDisk disk(arguments.text("disk"));
    const auto header = readReleaseHeader(file);
    const auto manifest = header.and_then(parseHeader);
    const auto slot = arguments.number("partition", 1, 128).and_then([&](int number) {
        return disk.slot(number);
    });
    if (!manifest || !slot)
        return fail(manifest ? slot.error() : manifest.error());
    const Partition &partition = slot->partition;
    const auto write = [&](qint64 done, const QByteArray &chunk) {
        return disk.writeImage(*slot, done, chunk);
    };
    return editBootFlags(
               disk.path(), partition.number,
               [](QList<BootFlags> &all, qsizetype index) {
                   all[index] = {};
                   return Result<void>();
               })
        .and_then([&] { return copyRange(file, kHeaderBytes, manifest->imageBytes, write); })
        .and_then([&] {
            return writeDisk(disk.path(), partition.offsetBytes + slot->capacityBytes(), *header);
        })
        .and_then([&] { return disk.sync(); })
        .and_then(
            [&] { return hashDisk(disk.path(), partition.offsetBytes, manifest->imageBytes); })
        .and_then([&](const QByteArray &hash) -> Result<void> {
            if (hash != manifest->imageSha256)
                return fail(code::corrupt, QStringLiteral("%1 does not match its hash").arg(file));
            return disk.markSuccessful(partition.number);
        });
}

Result<void> bootRelease(const VerbArguments &arguments)
{
    const SystemDisk disk(arguments.text("disk"));
    const QByteArrayList keys = loadPublicKeys(arguments.options.value("keys"));
    const auto slot = disk.selectForBoot([&](const Slot &candidate) -> Result<void> {
        if (arguments.has("keys"))
            return disk.verify(candidate.partition.number, keys).map([](const Manifest &) {});
        if (!candidate.manifest)
            return fail(code::corrupt, QStringLiteral("It holds no release"));
        return {};
    });
    QD_TRY(slot);
    const Manifest manifest = slot->manifest.value_or(Manifest());
    printLine(
        QStringLiteral("PARTITION=%1\nOFFSET=%2\nVERSION=%3\nBOARD=%4\nTRIAL=%5")
            .arg(slot->partition.number)
            .arg(slot->partition.offsetBytes)
            .arg(manifest.version, manifest.board, slot->partition.flags().successful ? "0" : "1"));
    return {};
}

} // namespace

int runReleaseTool(const QStringList &arguments)
{
    const QList<Verb> verbs{
        {"keygen", "PRIVATE.pem PUBLIC.pem", {}, {}, 2, 2, generateKeys},
        {"pack",
         "--version V --board B --key PRIVATE.pem [--notes TEXT] [--component TEXT]... IMAGE OUT",
         {{"version", true}, {"board", true}, {"key", true}, {"notes", true}, {"component", true}},
         {"version", "board", "key"},
         2,
         2,
         packRelease},
        {"delta", "OLD.release NEW.release OUT", {}, {}, 3, 3, writeDelta},
        {"show", "FILE", {}, {}, 1, 1, showRelease},
        {"install",
         "--disk DISK --partition N FILE",
         {{"disk", true}, {"partition", true}},
         {"disk", "partition"},
         1,
         1,
         installRelease},
        {"boot",
         "--disk DISK [--keys DIRECTORY]...",
         {{"disk", true}, {"keys", true}},
         {"disk"},
         0,
         0,
         bootRelease}};
    return runVerb(QStringLiteral("quarterdeck-update release"), verbs, arguments);
}

} // namespace qd::update::tools
