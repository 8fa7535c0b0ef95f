// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/app_transfers/upload_manifest.h"

#include <QCryptographicHash>
#include <QDataStream>
#include <QIODevice>
#include <QtEndian>
#include <set>

namespace qd::project {
namespace {

using Items = std::map<std::string, Manifest::Item>;

constexpr qint32 kManifestVersion = 1;
/// Before compression; about 2,000 files. All annotations of an object may have 256 KiB.
constexpr size_t kMaxItemsBytes = 96 << 10;
constexpr size_t kItemBytes = 16; ///< without the path
constexpr quint32 kMaxDecodedBytes = 4 << 20;
constexpr size_t kMaxNamedPaths = 20;

std::string parentOf(const std::string &path)
{
    return path.substr(0, path.rfind('/'));
}

/// The key of the item that stands for the path.
std::string keyOf(const Items &items, const std::string &path)
{
    for (size_t end = path.find('/'); end != std::string::npos; end = path.find('/', end + 1)) {
        if (std::string directory = path.substr(0, end + 1); items.contains(directory))
            return directory;
    }
    return path;
}

/// As in an upload, a small file that has only a new time is unchanged.
void addFile(Manifest::Item &item, const std::string &path, const Uploaded &file, bool isDirectory)
{
    QByteArray bytes;
    QDataStream out(&bytes, QIODevice::WriteOnly);
    out << QByteArray::fromStdString(path) << file.hash << qint64(file.access.mode)
        << qint64(file.access.user) << qint64(file.access.group);
    if (!isDirectory && file.hash.isEmpty())
        out << qint64(file.stamp.size) << qint64(file.stamp.modifiedNs / 1'000'000);
    item.fingerprint += qFromBigEndian<quint32>(
        QCryptographicHash::hash(bytes, QCryptographicHash::Sha256).constData());
    item.files += isDirectory ? 0 : 1;
}

/// An empty item for each directory whose entries do not fit. Outer directories get their room
/// first, and among them the smaller ones, so one large directory does not hide the others.
Items largeDirectoriesOf(const Ledger &ledger)
{
    std::map<std::string, size_t> bytesByDirectory;
    for (const auto &[path, file] : ledger) {
        if (const std::string parent = parentOf(path); ledger.contains(parent))
            bytesByDirectory[parent] += path.size() + kItemBytes;
    }
    std::set<std::tuple<ptrdiff_t, size_t, std::string>> ordered;
    for (const auto &[directory, bytes] : bytesByDirectory)
        ordered.emplace(std::ranges::count(directory, '/'), bytes, directory);

    Items large;
    size_t used = 0;
    for (const auto &[depth, bytes, directory] : ordered) {
        if (keyOf(large, directory) != directory)
            continue;
        if (used + bytes > kMaxItemsBytes)
            large[directory + '/'] = {};
        else
            used += bytes;
    }
    return large;
}

Items itemsOf(const LocalFiles &local, const Items &earlier)
{
    Items items;
    for (const auto &[path, file] : local)
        addFile(
            items[keyOf(earlier, path)], path, {file.stamp, {}, file.access, file.hash},
            file.type == tree::Type::Directory);
    return items;
}

QList<FileChange> describeUnknown(const LocalFiles &local)
{
    std::vector<std::string> files;
    QStringList readOnly;
    for (const auto &[path, file] : local) {
        if (file.type != tree::Type::Directory)
            files.push_back(path);
        else if (path == file.root && !file.isWritable)
            readOnly += shownPath(path);
    }
    QList<FileChange> changes;
    if (!files.empty())
        changes += {"compares with the cluster, and may upload or replace " + namePaths(files)};
    if (!readOnly.isEmpty())
        changes += {"may delete uploaded files that are gone from " + readOnly.join(u", "), true};
    return changes;
}

} // namespace

Manifest Manifest::of(const Ledger &ledger, const RemoteFiles &remote, const LocalFiles &local)
{
    const auto isDirectoryIn = [](const auto &files, const std::string &path) {
        return files.contains(path) && files.at(path).type == tree::Type::Directory;
    };
    Manifest manifest{.items = largeDirectoriesOf(ledger)};
    for (const auto &[path, file] : ledger)
        addFile(
            manifest.items[keyOf(manifest.items, path)], path, file,
            local.contains(path) ? isDirectoryIn(local, path) : isDirectoryIn(remote, path));
    return manifest;
}

std::optional<Manifest> Manifest::decode(const QString &text)
{
    const QByteArray packed = QByteArray::fromBase64(text.toLatin1());
    if (packed.size() <= 4 || qFromBigEndian<quint32>(packed.constData()) > kMaxDecodedBytes)
        return {};
    QDataStream in(qUncompress(packed));
    qint32 version = 0;
    Manifest manifest;
    in >> version >> manifest.claimUid >> manifest.mark;
    while (in.status() == QDataStream::Ok && !in.atEnd()) {
        QByteArray path;
        Item item;
        in >> path >> item.files >> item.fingerprint;
        manifest.items[path.toStdString()] = item;
    }
    if (version != kManifestVersion || in.status() != QDataStream::Ok)
        return {};
    return manifest;
}

QString Manifest::encode() const
{
    QByteArray bytes;
    QDataStream out(&bytes, QIODevice::WriteOnly);
    out << kManifestVersion << claimUid << mark;
    for (const auto &[path, item] : items)
        out << QByteArray::fromStdString(path) << item.files << item.fingerprint;
    return QString::fromLatin1(qCompress(bytes).toBase64());
}

QList<FileChange> describeUpload(const LocalFiles &local, const std::optional<Manifest> &manifest)
{
    if (!manifest)
        return describeUnknown(local);
    const Items &before = manifest->items;
    const Items now = itemsOf(local, before);
    QList<FileChange> changes;
    std::vector<std::string> added, replaced, deleted;

    for (const auto &[path, item] : now) {
        const auto old = before.find(path);
        if (old == before.end()) {
            if (item.files > 0 || local.at(path).stamp.size == 0) // its files imply a directory
                added.push_back(path);
        } else if (old->second != item && !path.ends_with('/')) {
            replaced.push_back(path);
        } else if (old->second != item) {
            const bool mayDelete = isDeletable(local, path);
            changes +=
                {QStringLiteral("may %1 files in %2, which had %3 and has %4 here")
                     .arg(mayDelete ? "upload, replace or delete" : "upload or replace")
                     .arg(shownPath(path), QString::number(old->second.files))
                     .arg(item.files),
                 mayDelete};
        }
    }
    for (const auto &[path, item] : before) {
        if (item.files > 0 && !now.contains(path) && isDeletable(local, path))
            deleted.push_back(path);
    }

    if (!added.empty())
        changes += {"uploads " + namePaths(added)};
    if (!replaced.empty())
        changes += {"replaces " + namePaths(replaced)};
    if (!deleted.empty())
        changes += {"deletes " + namePaths(deleted), true};
    return changes;
}

QString namePaths(const std::vector<std::string> &paths)
{
    std::map<std::string, size_t> groups; // the number of files, by their path or directory
    for (const std::string &path : paths)
        groups[path] = 1;
    const auto depthOf = [](const auto &group) { return std::ranges::count(group.first, '/'); };
    while (groups.size() > kMaxNamedPaths) { // the deepest paths give way to their directories
        const auto deepest = depthOf(*std::ranges::max_element(groups, {}, depthOf));
        if (deepest == 0)
            break;
        for (const auto &group : std::exchange(groups, {}))
            groups[depthOf(group) == deepest ? parentOf(group.first) : group.first] += group.second;
    }
    QStringList names;
    for (const auto &[path, files] : groups)
        names += shownPath(path) + (files > 1 ? QStringLiteral(" (%1 files)").arg(files) : "");
    return names.join(u", ");
}

} // namespace qd::project
