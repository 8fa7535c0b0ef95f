// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/rkt/engine/merge.h"

#include <QSet>
#include <algorithm>
#include <map>

namespace qd::appc {
namespace {

struct MergedFile {
    qsizetype layer = 0;
    qsizetype index = 0;
    bool isDirectory = false;
};
using MergedFiles = std::map<QByteArray, MergedFile>;

QByteArray parentPath(const QByteArray &path)
{
    return path.left(std::max<qsizetype>(path.lastIndexOf('/'), 0));
}

void eraseBelow(MergedFiles &files, const QByteArray &path)
{
    files.erase(files.lower_bound(path + '/'), files.lower_bound(path + char('/' + 1)));
}

void applyWhiteout(MergedFiles &files, const QByteArray &path)
{
    const QByteArray parent = parentPath(path);
    const QByteArray name = path.mid(parent.size() + qsizetype(sizeof "/.wh." - 1));
    files.erase(parent + '/' + name);
    eraseBelow(files, name == ".wh..opq" ? parent : parent + '/' + name);
}

/// The paths of each whitelist, with their parents. "/" allows everything.
QList<QSet<QByteArray>> allowedPaths(const Layer &layer)
{
    QList<QSet<QByteArray>> sets;
    for (const QStringList &whitelist : layer.whitelists) {
        if (whitelist.isEmpty() || whitelist == QStringList{"/"})
            continue;
        QSet<QByteArray> &set = sets.emplace_back();
        for (const QString &listed : whitelist) {
            for (QByteArray path = cleanEntryPath("rootfs/" + listed.toUtf8());
                 !path.isEmpty() && !set.contains(path); path = parentPath(path))
                set.insert(path);
        }
    }
    return sets;
}

void addLayer(MergedFiles &files, const Layer &layer, qsizetype number)
{
    for (const Entry &entry : layer.entries) {
        if (layer.isDocker && isWhiteout(entry))
            applyWhiteout(files, entry.path);
    }
    const auto allowed = allowedPaths(layer);
    for (qsizetype i = 0; i < layer.entries.size(); ++i) {
        const Entry &entry = layer.entries[i];
        const auto lacksEntry = [&entry](const auto &set) { return !set.contains(entry.path); };
        if (entry.path == "manifest" || (entry.path == "rootfs" && !entry.isDirectory) ||
            (layer.isDocker && isWhiteout(entry)) || std::ranges::any_of(allowed, lacksEntry))
            continue;
        for (QByteArray path = parentPath(entry.path); !path.isEmpty(); path = parentPath(path)) {
            if (const auto parent = files.find(path); parent != files.end()) {
                if (!parent->second.isDirectory)
                    files.erase(parent);
                break;
            }
        }
        if (!entry.isDirectory)
            eraseBelow(files, entry.path);
        files[entry.path] = {number, i, entry.isDirectory};
    }
}

} // namespace

MergePlan planMerge(const QList<Layer> &layers)
{
    MergedFiles files;
    for (qsizetype i = 0; i < layers.size(); ++i)
        addLayer(files, layers[i], i);
    MergePlan plan(layers.size());
    for (const auto &[path, file] : files) {
        if (layers[file.layer].entries[file.index].linkTarget < 0)
            plan[file.layer].insert(file.index, {path, {}});
    }
    // If the target of a hard link is not kept, its first link takes the content.
    for (const auto &[path, file] : files) {
        const qsizetype target = layers[file.layer].entries[file.index].linkTarget;
        auto &placements = plan[file.layer];
        if (placements.contains(target))
            placements.insert(file.index, {path, placements.value(target).path});
        else if (target >= 0)
            placements.insert(target, {path, {}});
    }
    return plan;
}

bool isWhiteout(const Entry &entry)
{
    return entry.path.mid(entry.path.lastIndexOf('/') + 1).startsWith(".wh.");
}

QByteArray cleanEntryPath(const QByteArray &path)
{
    QByteArrayList names = path.split('/');
    names.removeIf([](const QByteArray &name) { return name.isEmpty() || name == "."; });
    return names.join('/');
}

Result<void> checkLayout(const QList<Entry> &entries)
{
    QHash<QByteArray, bool> isDirectory;
    for (const Entry &entry : entries) {
        if (isDirectory.contains(entry.path))
            return invalid("duplicate file entry in archive: " + quoted(entry.path));
        if (entry.path != "manifest" && entry.path != "rootfs" && !entry.path.startsWith("rootfs/"))
            return invalid("unrecognized file path in layout: " + quoted(entry.path));
        isDirectory.insert(entry.path, entry.isDirectory);
    }
    QD_TRY(require(isDirectory.contains("manifest"), "no image manifest found in layout"));
    QD_TRY(require(isDirectory.size() > 1, "no rootfs found in layout"));
    QD_TRY(require(isDirectory.value("rootfs", true), "rootfs is not a directory"));
    for (const Entry &entry : entries) {
        QByteArray parent = parentPath(entry.path);
        while (!parent.isEmpty() && !isDirectory.contains(parent))
            parent = parentPath(parent);
        if (!isDirectory.value(parent, true))
            return invalid(quoted(entry.path) + " is below a file that is not a directory");
    }
    return {};
}

} // namespace qd::appc
