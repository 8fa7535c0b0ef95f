// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/rkt/cli/commands.h"
#include "agent/containers/rkt/download.h"
#include "agent/containers/rkt/keystore.h"
#include "agent/containers/rkt/pods.h"
#include "shared/os/remove_tree.h"
#include "shared/os/replace_file.h"

#include <QDir>
#include <grp.h>
#include <sys/stat.h>

namespace qd::appc {
namespace {

Result<bool> askToTrust()
{
    for (char answer[16];;) {
        fputs("Are you sure you want to trust this key (yes/no)? ", stdout);
        fflush(stdout);
        if (fgets(answer, sizeof answer, stdin) == nullptr)
            return invalid("standard input has ended (try --skip-fingerprint-review)");
        if (const QByteArray word = QByteArray(answer).trimmed(); word == "yes" || word == "no")
            return word == "yes";
        printLine("Please enter 'yes' or 'no'");
    }
}

Result<void> reviewKey(const CommandLine &line, const QString &location, const PublicKey &key)
{
    const QString prefix = line.value("prefix");
    printLine(
        "Prefix: \"" + prefix + "\"\nKey: \"" + location +
        "\"\nGPG key fingerprint is: " + formatFingerprint(key.fingerprint));
    for (const QString &subkey : key.subkeys)
        printLine("    Subkey fingerprint: " + formatFingerprint(subkey));
    for (const QString &userId : key.userIds)
        printLine("  " + userId);
    const bool skipsReview = line.isSet("skip-fingerprint-review") ||
                             (line.settings.trustsKeysFromHttps && !line.settings.allowsHttp &&
                              location.startsWith(u"https://"));
    QD_TRY_ASSIGN(isAccepted, skipsReview ? true : askToTrust());
    if (!*isAccepted) {
        printLine("Not trusting \"" + location + u'"');
        return {};
    }
    printLine(
        "Trusting \"" + location + "\" for prefix \"" + prefix +
        (skipsReview ? "\" without fingerprint review." : "\"."));
    return trustKey(line.settings, key, prefix).map([&prefix](const QString &path) {
        printLine(
            (prefix.isEmpty() ? "Added root key" : "Added key for prefix \"" + prefix + u'"') +
            " at \"" + path + u'"');
    });
}

Result<int> trustKeys(const CommandLine &line)
{
    const QString prefix = line.value("prefix");
    QStringList locations = line.operands();
    QD_TRY(require(
        !line.settings.skipsTls && !line.settings.skipsSignature,
        "--insecure-skip-verify cannot be used with trust"));
    QD_TRY(require(
        !prefix.isEmpty() || line.isSet("root"), "--root required for non-prefixed (root) keys"));
    QD_TRY(require(
        prefix.isEmpty() || !line.isSet("root"), "--root and --prefix usage mutually exclusive"));
    QD_TRY(
        require(!prefix.contains(u"://"), "--prefix must not contain a URL scheme, omit https://"));
    QD_TRY(require(prefix.isEmpty() || isIdentifier(prefix), "invalid prefix " + quoted(prefix)));
    QD_TRY(require(!prefix.isEmpty() || !locations.isEmpty(), "--root needs a key"));
    if (locations.isEmpty()) {
        const auto found = discover(line.settings, {prefix}, true);
        if (!found)
            return fail(found.error().during(
                "Error determining key location: prefix meta discovery error"));
        locations = found->keys;
    }
    for (const QString &location : std::as_const(locations)) {
        const bool isFile = !line.operands().isEmpty() && !location.contains(u"://");
        const auto keys = (isFile ? readFileBytes(location, kMaxOpenPgpBytes)
                                  : downloadSecurely(line.settings, location, kMaxOpenPgpBytes))
                              .and_then(parsePublicKeys);
        QD_TRY(keys);
        for (const PublicKey &key : *keys)
            QD_TRY(reviewKey(line, location, key));
    }
    return 0;
}

QString importAge(const QDateTime &time)
{
    const qint64 seconds = std::max<qint64>(time.secsTo(QDateTime::currentDateTimeUtc()), 0);
    for (const auto &[size, unit] :
         {std::pair(86400, "day"), {3600, "hour"}, {60, "minute"}, {1, "second"}}) {
        if (seconds >= size)
            return QString::number(seconds / size) + u' ' + unit +
                   (seconds >= 2LL * size ? "s ago" : " ago");
    }
    return "now";
}

Result<int> printImages(const CommandLine &line)
{
    const QString fields = line.value("fields", "id,name,importtime,latest");
    const QString sort = line.value("sort", "importtime");
    const QString order = line.value("order", "asc");
    if (!matchesWhole(fields + u',', "((id|name|importtime|latest|signer),)+") ||
        !matchesWhole(sort + u' ' + order, "(name|importtime) (asc|desc)"))
        return invalid("invalid --fields, --sort or --order; see rkt image list --help");
    QStringList warnings;
    QList<StoredImage> images = Store(line.settings.dataDirectory).list(&warnings);
    std::sort(images.begin(), images.end(), [&](const StoredImage &a, const StoredImage &b) {
        const auto key = [&](const StoredImage &image) {
            return std::pair(sort == u"name" ? image.name() : QString(), image.record.imported);
        };
        return order == u"asc" ? key(a) < key(b) : key(b) < key(a);
    });
    QList<QStringList> rows{fields.toUpper().replace("IMPORTTIME", "IMPORT TIME").split(u',')};
    const bool isFull = line.isSet("full");
    for (const StoredImage &image : std::as_const(images)) {
        const ImageRecord &record = image.record;
        const QMap<QString, QString> cells{
            {"id", image.key(isFull ? 64 : 12)},
            {"name", image.name()},
            {"importtime",
             isFull ? record.imported.toUTC().toString(Qt::ISODate) : importAge(record.imported)},
            {"latest", record.latest ? "true" : "false"},
            {"signer", record.signer.isEmpty() ? "not verified" : record.signer}};
        QStringList &row = rows.emplace_back();
        for (const QString &field : fields.split(u','))
            row.append(cells[field]);
    }
    printTable(line, rows);
    printWarnings(warnings);
    return 0;
}

Result<StoredImage> imageOperand(const CommandLine &line)
{
    const QList<StoredImage> images = Store(line.settings.dataDirectory).list();
    const QString word = line.operands().first();
    if (word.startsWith(u"sha512-"))
        return findById(images, word);
    return parseImageName(word).and_then(
        [&images](const Dependency &name) { return findByName(images, name); });
}

Result<int> printImageManifest(const CommandLine &line)
{
    QD_TRY_ASSIGN(image, imageOperand(line));
    printManifest(line, image->record.manifest.toUtf8());
    return 0;
}

Result<int> exportImage(const CommandLine &line)
{
    QD_TRY_ASSIGN(image, imageOperand(line));
    return createOutput(line, line.value({}), [&](const QString &path) -> Result<void> {
        return copyFile(Store(line.settings.dataDirectory).blobPath(*image), path);
    });
}

Result<int> unpackImage(const CommandLine &line, bool withDependencies)
{
    const Store store(line.settings.dataDirectory);
    const auto tree =
        imageOperand(line).and_then([&](const StoredImage &image) -> Result<ImageTree> {
            if (!withDependencies)
                return ImageTree{{image, {}}};
            return resolveTree(image, [images = store.list()](const Dependency &wanted) {
                return findByName(images, wanted);
            });
        });
    QD_TRY(tree);
    const QFileInfo output(QDir::cleanPath(QFileInfo(line.value({})).absoluteFilePath()));
    QD_TRY(require(
        !line.value({}).isEmpty() && output.canonicalFilePath() != u"/",
        "the output directory must not be /"));
    QD_TRY(require(
        !output.exists() || line.isSet("overwrite"), "output directory exists (try --overwrite)"));
    QD_TRY_ASSIGN(scratch, makeScratch(output.path()));
    const QString image = **scratch + "/image";
    QD_TRY(makeDirectory(image, 0755));
    QD_TRY(store.render(*tree, image));
    QD_TRY(removeTree(output.filePath()));
    return renamePath(line.isSet("rootfs-only") ? image + "/rootfs" : image, output.filePath())
        .map([] { return 0; });
}

/// The keys of the images, and the names of the trees, that pods refer to.
Result<QSet<QString>> usedByPods(const Settings &settings)
{
    QSet<QString> used;
    QStringList warnings;
    for (const Pod &pod : listPods(settings.dataDirectory, &warnings)) {
        for (const AppRecord &app : pod.record.apps) {
            for (const QString &name : app.imageIds + QStringList{app.tree})
                used.insert(name);
        }
    }
    return require(warnings.isEmpty(), warnings.value(0)).map([&used] { return used; });
}

Result<int> removeImages(const CommandLine &line)
{
    const Store store(line.settings.dataDirectory);
    const auto lock = store.lock(LOCK_EX);
    const auto used = usedByPods(line.settings);
    QD_TRY(lock);
    QD_TRY(used);
    int failures = 0;
    for (const QString &word : line.operands()) {
        const auto removed =
            findById(store.list(), word).and_then([&](const StoredImage &image) -> Result<void> {
                if (used->contains(image.key()))
                    return invalid(
                        "imageID " + quoted(image.key()) +
                        " is referenced by some containers, cannot remove.");
                return store.remove(image).map([&] {
                    printLine("rkt: successfully removed aci for image ID: " + quoted(image.key()));
                });
            });
        if (!removed)
            printNote("rkt: " + removed.error().text());
        failures += removed ? 0 : 1;
    }
    if (failures < line.operands().size())
        printNote(QStringLiteral("rkt: %1 image(s) successfully removed")
                      .arg(line.operands().size() - failures));
    if (failures > 0)
        printNote(QStringLiteral("rkt: %1 image(s) cannot be removed").arg(failures));
    return failures > 0 ? 1 : 0;
}

Result<int> collectTrees(const CommandLine &line)
{
    const Store store(line.settings.dataDirectory);
    const auto lock = store.lock(LOCK_EX);
    const auto used = usedByPods(line.settings);
    QD_TRY(lock);
    QD_TRY(used);
    // A tree that is only partly deleted must not keep its name.
    for (const QString &name : directoryEntries(store.trees())) {
        if (used->contains(name))
            continue;
        QD_TRY(removeTree(store.scratch() + u'/' + name));
        QD_TRY(renamePath(store.trees() + u'/' + name, store.scratch() + u'/' + name));
        printLine("rkt: removed treestore " + quoted(name));
    }
    for (const QString &name : directoryEntries(store.scratch()))
        QD_TRY(removeTree(store.scratch() + u'/' + name));
    return 0;
}

Result<int> installDataDirectory(const CommandLine &line)
{
    const group *const owner = getgrnam("rkt");
    if (owner == nullptr)
        return fail(code::notFound, "the group rkt does not exist (try groupadd rkt)");
    QD_TRY(Store(line.settings.dataDirectory).lock(LOCK_SH));
    for (const char *name : {"", "/cas", "/pods", "/tmp"}) {
        const QByteArray path = QFile::encodeName(line.settings.dataDirectory + name);
        if (chown(path, 0, owner->gr_gid) != 0 || chmod(path, 0750) != 0)
            return systemError(u"cannot change the owner of", path);
    }
    printLine("rkt directory structure successfully created.");
    return 0;
}

} // namespace

QList<Subcommand> imageCommands()
{
    return {
        {"image cat-manifest", "IMAGE", "Print an image's manifest", "pretty-print",
         printImageManifest},
        {"image export", "IMAGE FILE", "Write an image to an ACI file", "overwrite", exportImage},
        {"image extract", "IMAGE DIRECTORY", "Unpack an image's own files", "overwrite rootfs-only",
         [](const CommandLine &line) { return unpackImage(line, false); }},
        {"image gc", "", "Remove the unpacked trees that no pod uses", {}, collectTrees},
        {"image list", "", "List the stored images", "fields sort order full no-legend",
         printImages},
        {"image render", "IMAGE DIRECTORY", "Unpack an image with its dependencies",
         "overwrite rootfs-only", [](const CommandLine &line) { return unpackImage(line, true); }},
        {"image rm", "ID...", "Remove images that no pod uses", {}, removeImages},
        {"install", "", "Create the data directory", {}, installDataDirectory},
        {"trust", "[KEY...]", "Trust a key to sign images",
         "prefix root insecure-allow-http skip-fingerprint-review", trustKeys}};
}

} // namespace qd::appc
