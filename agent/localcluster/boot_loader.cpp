// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/localcluster/boot_loader.h"

#include "agent/localcluster/network_namespace.h"
#include "agent/localcluster/node_filesystem.h"
#include "agent/localcluster/slot_image.h"
#include "agent/update/disk/board.h"
#include "agent/update/settings/settings.h"
#include "shared/os/text_file.h"

#include <QCoreApplication>
#include <QCryptographicHash>
#include <QDir>
#include <QFile>
#include <sys/mount.h>

namespace qd::host {
namespace {

constexpr qint64 kSlotBytes = 1 << 30;
constexpr int kMaxTrialExits = 3;
/// Added to HEALTH_TIMEOUT, so that a running agent rolls back first and records why.
constexpr qint64 kWatchdogGraceMs = 15'000;
const QString kNodeRunDirectory = QStringLiteral("/run/quarterdeck");

/// tools/release.py writes the same lines.
constexpr char kBuiltInOsRelease[] =
    "NAME=Quarterdeck\nID=quarterdeck\nID_LIKE=debian\nVERSION=" QD_VERSION
    "\nVERSION_ID=" QD_VERSION "\nPRETTY_NAME=\"Quarterdeck " QD_VERSION "\"\n";

QString publicKeyDirectory(const QString &clusterDirectory)
{
    return clusterDirectory + "/update-keys";
}

QString unpackedDirectory(const NodeSpec &spec, const update::Slot &slot)
{
    return spec.slotsDir() + u'/' + QString::fromLatin1(slot.manifest->imageSha256);
}

void removeStaleImages(const NodeSpec &spec, const QList<update::Slot> &all)
{
    QStringList names = QDir(spec.slotsDir()).entryList(QDir::Dirs | QDir::NoDotAndDotDot);
    for (const update::Slot &slot : all) {
        if (slot.manifest)
            names.removeAll(QString::fromLatin1(slot.manifest->imageSha256));
    }
    for (const QString &name : std::as_const(names))
        QDir(spec.slotsDir() + u'/' + name).removeRecursively();
}

Result<void> verifyAndUnpack(const NodeSpec &spec, const update::Slot &slot)
{
    const update::SystemDisk disk(spec.diskImage());
    // Only a slot that was never written stands for the build tree, not one with a damaged header.
    if (!slot.manifest && disk.readImage(slot, 0, 512) == QByteArray(512, 0))
        return {};
    const auto manifest = disk.verify(
        slot.partition.number,
        update::loadPublicKeys({publicKeyDirectory(QFileInfo(spec.dir).path())}));
    QD_TRY(manifest);
    if (manifest->board != update::boardFor(update::kLocalBoard) || !slot.manifest)
        return fail(code::corrupt, QStringLiteral("it holds no release for a local node"));
    return unpackSlot(disk, slot, unpackedDirectory(spec, slot));
}

} // namespace

QString releaseKeyFile(const QString &clusterDirectory)
{
    return clusterDirectory + "/release-key.pem";
}

Result<void> ensureReleaseKey(const QString &clusterDirectory)
{
    if (QFileInfo::exists(releaseKeyFile(clusterDirectory)))
        return {};
    QD_TRY_ASSIGN(keys, update::generateKeyPair());
    // A lost private key is replaced, but the slots that it signed must still verify.
    const QByteArray hash = QCryptographicHash::hash(keys->publicKey, QCryptographicHash::Sha256);
    const QString name = QString::fromLatin1(hash.toHex().left(16)) + ".pem";
    return saveFile(publicKeyDirectory(clusterDirectory) + u'/' + name, keys->publicKey, 0644)
        .and_then(
            [&] { return saveFile(releaseKeyFile(clusterDirectory), keys->privateKey, 0600); });
}

BootLoader::BootLoader(NodeSpec spec)
    : m_spec(std::move(spec))
{
}

/// Returns the slot's os-release.
Result<QByteArray> BootLoader::selectSlot()
{
    m_record = {};
    m_programs = QCoreApplication::applicationDirPath();
    m_isTrial = false;
    const update::SystemDisk disk(m_spec.diskImage());
    if (!QFileInfo::exists(disk.path())) {
        if (const auto created = update::SystemDisk::createFile(disk.path(), kSlotBytes);
            !created) {
            fprintf(
                stderr, "node: booting without slots: %s\n", qPrintable(created.error().text()));
            return kBuiltInOsRelease;
        }
    }
    if (const auto all = disk.allSlots())
        removeStaleImages(m_spec, *all);
    const auto slot = disk.selectForBoot(
        [this](const update::Slot &candidate) { return verifyAndUnpack(m_spec, candidate); });
    if (!slot)
        return fail(slot.error().during(
            QStringLiteral("cannot boot; delete %1 to return to the built-in version")
                .arg(disk.path())));
    m_record.disk = disk.path();
    m_record.partition = slot->partition.number;
    m_record.board = update::boardFor(update::kLocalBoard);
    m_isTrial = !slot->partition.flags().successful;
    if (!slot->manifest)
        return kBuiltInOsRelease;
    m_record.version = slot->manifest->version;
    m_programs = unpackedDirectory(m_spec, *slot) + "/bin";
    fprintf(
        stderr, "node: booting %s, version %s%s\n", qPrintable(slot->partition.label),
        qPrintable(m_record.version), m_isTrial ? ", on trial" : "");
    return readFileBytes(unpackedDirectory(m_spec, *slot) + "/os-release", kMaxConfigFileBytes);
}

Result<void> BootLoader::boot()
{
    QD_TRY_ASSIGN(osRelease, selectSlot());
    m_bootedMs = SystemClock().monotonicMs();
    if (m_isUsrMounted)
        umount2("/usr", MNT_DETACH);
    // The name that cgpt gives the partition, so that findmnt identifies the running slot.
    m_isUsrMounted = mountUsr(m_spec, m_spec.diskImage() + QString::number(m_record.partition));
    if (!m_isUsrMounted)
        m_record.defaultsDirectory = m_spec.bootDir() + m_record.defaultsDirectory;
    if (!QFileInfo::exists(m_record.configDirectory)) // there was no mount point for it
        m_record.configDirectory = m_spec.dir + m_record.configDirectory;
    // Through a link, because the cluster's path may contain the separator of KEYS.
    m_record.keyDirectories = {kNodeRunDirectory + "/update-keys"};
    QFile::link(publicKeyDirectory(QFileInfo(m_spec.dir).path()), m_record.keyDirectories.first());
    return exposeSlot(m_spec, m_programs, *osRelease).and_then([this] {
        return saveFile(update::bootRecordPath(kNodeRunDirectory), m_record.toText(), 0644);
    });
}

bool BootLoader::hasTrialFailed(int exits)
{
    const qint64 now = SystemClock().monotonicMs();
    if (!m_isTrial || now - m_checkedMs < 500)
        return false;
    m_checkedMs = now;
    const auto slot = update::SystemDisk(m_record.disk).slot(m_record.partition);
    m_isTrial = !slot || !slot->partition.flags().successful;
    const update::Settings settings = update::loadSettings(m_record, kNodeRunDirectory);
    const qint64 timeoutMs =
        (qint64(settings.healthTimeoutSeconds) + settings.healthDelaySeconds) * 1000;
    if (!m_isTrial || (exits < kMaxTrialExits && now - m_bootedMs < timeoutMs + kWatchdogGraceMs))
        return false;
    fprintf(
        stderr, "node: rebooting, because version %s failed its trial: %s\n",
        qPrintable(m_record.version),
        exits < kMaxTrialExits ? "it was not marked successful in time"
                               : "the agent or the unit engine keeps exiting");

    constexpr qint64 kTailBytes = 1'000;
    QFile log(m_spec.logDir() + "/agent.log");
    QFile cause(m_spec.stateDir() + "/update/trial_failure");
    if (log.open(QIODevice::ReadOnly) && log.seek(std::max(0LL, log.size() - kTailBytes)) &&
        cause.open(QIODevice::WriteOnly))
        cause.write(log.readAll().trimmed().split('\n').constLast());
    return true;
}

} // namespace qd::host
