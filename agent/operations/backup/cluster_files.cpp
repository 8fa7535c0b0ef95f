// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/backup/cluster_files.h"

#include "agent/cluster/control/disk_space.h"
#include "agent/cluster/control/file_digest.h"
#include "agent/cluster/control/peers.h"
#include "agent/kube/core/storage.h"
#include "agent/kube/core/system_namespace.h"
#include "agent/store/encryption/key_directory.h"
#include "shared/os/files.h"
#include "shared/os/remove_tree.h"
#include "shared/os/text_file.h"
#include "shared/protocol/api/methods/releases.h"
#include "shared/protocol/upgrade/migration.h"

#include <QDirIterator>

namespace qd::backup {
namespace {

using FileContents = QMap<QString, QByteArray>;

/// Runs in the same turn of the event loop as the store is saved, so no rotation comes between.
Result<FileContents> readKeyFiles(const QDir &state)
{
    FileContents files;
    for (const char *name : {"pki", "encryption"}) {
        QDirIterator each(state.absoluteFilePath(name), QDir::Files, QDirIterator::Subdirectories);
        while (each.hasNext()) {
            QD_TRY_ASSIGN(bytes, readFileBytes(each.next(), kMaxPemFileBytes));
            files.insert(state.relativeFilePath(each.filePath()), *bytes);
        }
    }
    files.remove("pki/node.key");
    files.remove("pki/node.crt");
    if (!files.contains("pki/ca.key"))
        return fail(code::notFound, "the CA's key is missing from " + state.filePath("pki"));
    return files;
}

Task<Inventory> stageStore(const QString &stage, const store::StoreImage &image, FileContents files)
{
    files.insert("store.v2", image.v2);
    files.insert("store.v3", image.v3);
    return onWorker<Inventory>([stage, image, files](const CancelFlag &) -> Result<Inventory> {
        QD_TRY(removeTree(stage));
        QD_TRY(makeDirectory(stage + "/releases"));
        for (auto each = files.begin(); each != files.end(); ++each) {
            const QString path = stage + u'/' + each.key();
            QD_TRY(makeDirectory(QFileInfo(path).path()));
            QD_TRY(appendToFile(path, *each));
        }
        return takeInventory(image);
    });
}

/// It uses the backup's own keys, so later rotations do not matter.
Task<FileContents> readStagedValues(const QString &stage, const QString &ns)
{
    return onWorker<FileContents>([stage, ns](const CancelFlag &) -> Result<FileContents> {
        encryption::Keyring keys = encryption::KeyDirectory(stage).load();
        QD_TRY_ASSIGN(caKey, readFileBytes(stage + "/pki/ca.key", kMaxPemFileBytes));
        keys.add(encryption::rootKeyOf(*caKey));
        QD_TRY_ASSIGN(v2, readFileBytes(stage + "/store.v2", kMaxKeyspaceBytes));
        return valuesForNamespace(*v2, keys, ns);
    });
}

Task<> checkRelease(const QString &path, qint64 sizeBytes)
{
    return onWorker<void>([path, sizeBytes](const CancelFlag &cancelled) {
        return control::verifyDigest(
            path, "sha256:" + path.section(u'/', -1), sizeBytes, cancelled);
    });
}

Task<> fetchRelease(control::NodeLookup nodes, QString holder, QString path, qint64 sizeBytes)
{
    QD_CO_TRY(control::checkFreeSpace(QFileInfo(path).path(), sizeBytes));
    api::ReleaseRange range{path.section(u'/', -1), 0, sizeBytes};
    while (range.offset < sizeBytes) {
        QD_CO_TRY_ASSIGN(
            chunk, co_await control::callPeer(
                       nodes, holder, api::kReleaseRead, range, control::kPeerDeadlineMs));
        if (chunk->bytes.isEmpty())
            break;
        range.offset += chunk->bytes.size();
        auto write = onWorker<void>(
            [path, bytes = chunk->bytes](const CancelFlag &) { return appendToFile(path, bytes); });
        QD_CO_TRY(co_await write);
    }
    co_return co_await checkRelease(path, sizeBytes);
}

/// Not every voter has every release.
Task<> stageFromPeers(control::NodeLookup nodes, StoredFile file, QString stage)
{
    const QString path = stage + u'/' + file.path;
    Result<void> fetched = fail(code::notFound, nodes.selfName() + " has no copy");
    for (const QString &holder : std::as_const(file.holders)) {
        if (fetched || holder == nodes.self())
            continue;
        QFile::remove(path);
        fetched = co_await fetchRelease(nodes, holder, path, file.sizeBytes);
    }
    if (!fetched)
        QFile::remove(path);
    co_return fetched;
}

} // namespace

Task<QStringList>
saveClusterFiles(operations::Context context, Repository repository, Manifest *manifest)
{
    const QDir state(context.agent.workloads.stateDirectory);
    const QString stage = state.filePath(kStage);
    const control::NodeLookup nodes(context.agent);
    QD_CO_TRY_ASSIGN(keys, readKeyFiles(state));
    QD_CO_TRY_ASSIGN(inventory, co_await stageStore(stage, context.saveStore(), *keys));
    Repository::Source source{state.path(), {kStage}};
    QStringList missing;
    for (const StoredFile &file : inventory->files) {
        Result<void> found;
        if (state.exists(file.path))
            source.paths.append(file.path);
        else
            found = co_await stageFromPeers(nodes, file, stage);
        if (found)
            ++(file.isRelease ? manifest->releases : manifest->images);
        else
            missing.append(file.title + ": " + found.error().text());
    }
    source.paths.removeDuplicates();
    const auto saved = co_await repository.save(source, manifest->series);
    const auto removed = co_await removeDirectory(stage);
    QD_CO_TRY(saved);
    QD_CO_TRY(removed);
    manifest->files = saved->snapshot;
    manifest->sizeBytes = saved->sizeBytes;
    manifest->keys = inventory->keys;
    co_return missing;
}

/// By the history of the cluster that has made the backup, which may not be this one.
static kube::State migratedObjects(const kube::State &saved)
{
    const upgrade::History history = kube::upgradeHistoryOf(saved);
    kube::State objects = saved;
    for (const kube::Resource &resource : kube::resources()) {
        for (const auto &[key, object] : saved.all(resource.kind)) {
            const QJsonObject json = upgrade::migrated(history, object->json);
            if (object->json != json)
                objects.put(kube::makeObject(key.kind, json, 0));
        }
    }
    return objects;
}

Task<kube::State>
readSavedObjects(operations::Context context, Repository repository, QString snapshot, QString ns)
{
    const QString download = context.agent.workloads.stateDirectory + kWorkDirectory + "/download";
    const auto fetched = co_await repository.restore(snapshot, download, kStage);
    Result<FileContents> values;
    if (fetched)
        values = co_await readStagedValues(download + u'/' + kStage, ns);
    const auto removed = co_await removeDirectory(download);
    QD_CO_TRY(fetched);
    QD_CO_TRY(values);
    QD_CO_TRY(removed);
    kube::State objects;
    for (auto each = values->cbegin(); each != values->cend(); ++each) {
        const auto key = kube::storage::storedKeyAt(each.key());
        if (const auto object = key ? kube::storage::decode(*key, *each, 0) : nullptr)
            objects.put(object);
        else if (each.key().section(u'/', -2, -2) == ns)
            co_return fail(code::unsupported, "this release cannot read " + each.key());
    }
    co_return migratedObjects(objects);
}

} // namespace qd::backup
