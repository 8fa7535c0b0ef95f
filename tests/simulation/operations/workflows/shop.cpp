// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/simulation/operations/workflows/shop.h"

#include "agent/operations/trash/engine/records.h"
#include "agent/operations/trash/service.h"
#include "agent/operations/volumes/assignment.h"
#include "agent/operations/volumes/volumes.h"
#include "shared/os/files.h"
#include "shared/os/text_file.h"
#include "tests/simulation/operations/agent.h"
#include "tests/simulation/operations/network.h"
#include "tests/simulation/operations/workflows/copies.h"
#include "tests/simulation/operations/workflows/data_tools.h"
#include "tests/simulation/operations/workflows/drbd_model.h"

namespace qd::opsim {
namespace {

using kube::kinds::OldCopy;
using kube::kinds::VolumePlace;

constexpr const char *kShop = R"(
{apiVersion: v1, kind: Namespace, metadata: {name: shop}}
---
{apiVersion: v1, kind: Secret, metadata: {namespace: shop, name: login}, stringData: {word: open}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {namespace: shop, name: db}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {namespace: shop, name: files}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata: {namespace: shop, name: shop}
spec:
  selector: {matchLabels: {app: shop}}
  template:
    metadata: {labels: {app: shop}}
    spec:
      containers: [{name: shop, image: shop, envFrom: [{secretRef: {name: login}}]}]
      volumes:
      - {name: db, persistentVolumeClaim: {claimName: db}}
      - {name: files, persistentVolumeClaim: {claimName: files}}
)";

bool g_hasShop = false;
bool g_startsReplicated = false;
bool g_mayRollBack = false;
bool g_maySplit = false;
int g_lastRow = 0;
QMap<QString, QByteArray> g_acknowledged; ///< by claim
/// The latest row of each directory that a pod has written, which stands for those before it.
QMap<QString, QByteArray> g_lastRows;
quint64 g_checkedChanges = 0;

VolumePlace placeOfMount(const Mount &mount)
{
    const kube::ObjectPtr volume = world().objects().find({kube::kinds::kVolume, {}, mount.volume});
    return volume ? VolumePlace::of(volume->json) : VolumePlace();
}

QString mountedPath(const Mount &mount)
{
    const QString path = mount.path();
    if (path.isEmpty())
        violated("a mounted copy was removed: " + mount.source);
    return path;
}

/// Only the current copy has a writer. The exception is a copy that a user has replaced by a
/// restore, until its pod has stopped; that copy is kept.
void appendRows(const Container &container)
{
    for (const Mount &mount : container.mounts) {
        const bool isImage = kube::kinds::isImageId(mount.copy.id);
        if (isImage && !acceptsWrites(mount.source))
            continue;
        const VolumePlace place = placeOfMount(mount);
        // After a switch of sides, a write that still reaches both copies does no harm.
        const bool isOtherSide =
            isImage && place.current.id == mount.copy.id &&
            (place.replication ? place.replication->isPeerCurrent()
                               : mirrorOf(mount.source) == place.current.machineId);
        const bool isRedundant = std::ranges::any_of(place.old, [&mount](const OldCopy &old) {
            return old.copy == mount.copy && old.fate == OldCopy::Fate::Redundant;
        });
        if (place.current != mount.copy && !isOtherSide && (isRedundant || !g_mayRollBack))
            violated(mount.claim + " has a second writer, on " + mount.copy.node);
        const QString path = mountedPath(mount) + "/rows";
        const QByteArray rows = readOrEmpty(path);
        if (g_mayRollBack ? rows.isEmpty() : rows != g_acknowledged[mount.claim])
            violated(mount.claim + " has lost acknowledged rows");
        const QByteArray row = '<' + QByteArray::number(++g_lastRow) + '>';
        if (!appendToFile(path, row) || (isImage && !flushWrites(path)))
            violated("cannot write " + path);
        g_acknowledged[mount.claim] += row;
        g_lastRows[mount.source] = row;
    }
}

/// Names a directory whose rows are in none of these.
QString findLoss(const QStringList &directories)
{
    QByteArray rows;
    for (const QString &directory : directories)
        rows += rowsIn(directory);
    for (const auto &[source, row] : g_lastRows.asKeyValueRange()) {
        if (!rows.contains(row))
            return source;
    }
    return {};
}

QString findUnlistedRows()
{
    QStringList directories;
    for (const ListedCopy &copy : listedCopies())
        directories += copy.directory;
    return findLoss(directories);
}

} // namespace

void ShopWorkflow::extend(Agent &agent)
{
    agent.use(volumes::start);
    agent.use(trash::start);
}

Task<> ShopWorkflow::prepare()
{
    m_isFirst = !std::exchange(g_hasShop, true);
    if (m_isFirst) {
        installDataTools();
        g_containerProgram = appendRows;
        QByteArray shop = kShop;
        if (g_startsReplicated)
            shop.replace("{accessModes", "{storageClassName: replicated, accessModes");
        QD_CO_TRY(co_await createObjects(shop));
    }
    auto running = until([] { return g_lastRow > 2; });
    co_return co_await running;
}

void ShopWorkflow::check()
{
    if (std::exchange(g_checkedChanges, fileChanges()) == fileChanges())
        return;
    for (const Container &container : std::as_const(containers())) {
        for (const Mount &mount : container.mounts)
            mountedPath(mount);
    }
    if (const QString lost = findLoss(copiesOnDisks()); !lost.isEmpty())
        violated("the last copy of acknowledged rows was removed: " + lost);
}

QString ShopWorkflow::unfinished()
{
    if (!m_isFirst)
        return {};
    int writers = 0;
    for (const Container &container : std::as_const(containers())) {
        writers += !container.mounts.isEmpty();
        for (const Mount &mount : container.mounts) {
            if (placeOfMount(mount).current != mount.copy)
                return container.pod->key.name + " writes to an outdated copy";
            if (kube::kinds::isImageId(mount.copy.id) && !acceptsWrites(mount.source))
                return container.pod->key.name + " cannot write";
        }
    }
    for (const auto &[key, volume] : world().objects().all(kube::kinds::kVolume)) {
        const auto place = VolumePlace::of(volume->json);
        if (place.move || place.isHeld() ||
            (place.request && !kube::kinds::isReclaimable(*volume)) ||
            volumes::hasStalePods(*volume) ||
            std::ranges::count(place.old, OldCopy::Fate::Fenced, &OldCopy::fate) < place.old.size())
            return key.name + " is " +
                   kube::stringAt(volume->json, "spec.csi.volumeAttributes.moves");
    }
    if (writers != 1)
        return QStringLiteral("the shop has %1 pods").arg(writers);
    if (!world().log.truth.getLocal({"/registry/secrets/shop/login"}))
        return "the shop lacks its Secret";
    const QString lost = findUnlistedRows();
    return lost.isEmpty() ? lost : "no list has the rows of " + lost;
}

QStringList ShopWorkflow::excuses() const
{
    if (!findUnlistedRows().isEmpty())
        return {};
    // A node gets a new image only after its fenced one is pruned, and health asks for that.
    for (const auto &[key, volume] : world().objects().all(kube::kinds::kVolume)) {
        const auto place = VolumePlace::of(volume->json);
        for (const OldCopy &old : place.old) {
            if (place.replication && old.fate == OldCopy::Fate::Fenced &&
                old.copy.id == place.current.id && place.request == old.copy.node)
                return {"volume.degraded"};
        }
    }
    const auto files = volumes::findVolume(world().objects(), "shop/files");
    if (g_maySplit && files && kube::kinds::managingNodeOf(**files) != home().name)
        return {"pod.unschedulable", "volume.move", "trash.restore"};
    return {"volume.move", "trash.restore"};
}

QStringList ShopWorkflow::leftovers() const
{
    // With a fenced image on each other node, the second copy waits for the user to prune one.
    for (const auto &[key, volume] : world().objects().all(kube::kinds::kVolume)) {
        const auto place = VolumePlace::of(volume->json);
        const auto blocksNode = [&place](const OldCopy &old) {
            return old.fate == OldCopy::Fate::Fenced && old.copy.id == place.current.id;
        };
        if (place.replication && std::ranges::count_if(place.old, blocksNode) == kNodes - 1)
            return {"volume.fenced", "volume.degraded"};
    }
    return {"volume.fenced"};
}

void ShopWorkflow::startReplicated()
{
    g_startsReplicated = true;
}

int ShopWorkflow::rowCount()
{
    return g_lastRow;
}

void ShopWorkflow::allowSplit()
{
    g_maySplit = true;
}

Task<> ShopWorkflow::deleteNamespace()
{
    const kube::Key shop{kube::Kind::Namespace, {}, "shop"};
    allowSplit();
    QD_CO_TRY(co_await deleteObject(shop));
    auto deleted = until([shop] {
        const kube::ObjectPtr left = world().objects().find(shop);
        return !left || !left->deleting;
    });
    co_return co_await deleted;
}

void ShopWorkflow::allowRollback()
{
    g_mayRollBack = true;
}

bool ShopWorkflow::mayRollBack()
{
    return g_mayRollBack;
}

const Machine &ShopWorkflow::home()
{
    const auto volume = volumes::findVolume(world().objects(), "shop/db");
    return volume ? *std::ranges::find(
                        world().machines, kube::kinds::managingNodeOf(**volume), &Machine::name)
                  : world().machines[0];
}

} // namespace qd::opsim
