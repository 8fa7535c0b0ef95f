// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/disk/system_disk.h"

#include "agent/update/disk/disk_io.h"

#include <QFile>
#include <fcntl.h>

namespace qd::update {
namespace {

constexpr qint64 kAlignmentBytes = 1 << 20;

qint64 headerOffset(const Slot &slot)
{
    return slot.partition.offsetBytes + slot.capacityBytes();
}

Result<void> checkImageRange(const Slot &slot, qint64 offset, qint64 size)
{
    if (offset < 0 || size < 0 || size > slot.capacityBytes() - offset)
        return fail(
            code::limit, QStringLiteral("The image does not fit into %1, which holds %2 bytes")
                             .arg(slot.partition.label, QString::number(slot.capacityBytes())));
    return {};
}

/// Reads the table again, because a slot that can boot must never be written.
Result<Slot> writableSlot(const SystemDisk &disk, int number)
{
    auto slot = disk.slot(number);
    if (slot && slot->partition.flags().isBootable())
        return fail(
            code::conflict,
            QStringLiteral("Cannot write to %1 while it is bootable").arg(slot->partition.label));
    return slot;
}

template <class Predicate>
Result<Slot> findSlot(const SystemDisk &disk, const QString &description, Predicate matches)
{
    QD_TRY_ASSIGN(all, disk.allSlots());
    const auto found = std::find_if(all->begin(), all->end(), matches);
    if (found == all->end())
        return fail(code::notFound, QStringLiteral("%1 has no %2").arg(disk.path(), description));
    return *found;
}

} // namespace

SystemDisk::SystemDisk(QString path)
    : m_path(std::move(path))
{
}

Result<SystemDisk> SystemDisk::createFile(const QString &path, qint64 slotBytes)
{
    const qint64 size = (slotBytes + kAlignmentBytes - 1) / kAlignmentBytes * kAlignmentBytes;
    const QString draft = path + QStringLiteral(".new");
    QD_TRY_ASSIGN(file, openDisk(draft, O_WRONLY | O_CREAT | O_TRUNC));
    if (ftruncate(file->get(), 2 * (size + kAlignmentBytes)) != 0)
        return diskError("Cannot create", draft, errno);
    QD_TRY(createPartitionTable(
        draft,
        {{3, kAlignmentBytes, size, "USR-A", kUsrType, {}, BootFlags{1, 0, true}.intoAttributes(0)},
         {4, kAlignmentBytes + size, size, "USR-B", kUsrType, {}, 0}}));
    if (::rename(QFile::encodeName(draft).constData(), QFile::encodeName(path).constData()) != 0)
        return diskError("Cannot create", path, errno);
    return SystemDisk(path);
}

Result<QList<Slot>> SystemDisk::allSlots() const
{
    QD_TRY_ASSIGN(table, readPartitionTable(m_path));
    QList<Slot> all;
    for (const Partition &partition : table->systemPartitions()) {
        Slot slot{partition, {}};
        if (slot.capacityBytes() <= 0)
            return fail(code::corrupt, QStringLiteral("%1 is too small").arg(partition.label));
        // A bad sector in one slot must not keep the other from booting.
        const auto header = readDisk(m_path, headerOffset(slot), kHeaderBytes);
        if (const auto manifest = header.and_then(parseHeader))
            slot.manifest = *manifest;
        all.append(slot);
    }
    return all;
}

Result<Slot> SystemDisk::slot(int number) const
{
    return findSlot(
        *this, QStringLiteral("system partition %1").arg(number),
        [number](const Slot &slot) { return slot.partition.number == number; });
}

Result<Slot> SystemDisk::otherSlot(int number) const
{
    return findSlot(*this, QStringLiteral("second system partition"), [number](const Slot &slot) {
        return slot.partition.number != number;
    });
}

Result<Slot> SystemDisk::selectForBoot() const
{
    QD_TRY_ASSIGN(table, readPartitionTable(m_path));
    const QList<Partition> system = table->systemPartitions();
    const auto index = chooseBoot(flagsOf(system));
    if (!index)
        return fail(code::notFound, QStringLiteral("%1 has no bootable slot").arg(m_path));
    const Partition &chosen = system[*index];
    if (chosen.flags().tries > 0) {
        const auto counted = editBootFlags(m_path, chosen.number, [](auto &all, qsizetype i) {
            all[i].tries = std::max(all[i].tries - 1, 0);
            return Result<void>();
        });
        QD_TRY(counted);
    }
    return slot(chosen.number);
}

Result<Slot> SystemDisk::selectForBoot(const std::function<Result<void>(const Slot &)> &check) const
{
    auto first = selectForBoot();
    const auto checked = first.and_then(check);
    if (!first || checked)
        return first;
    const Error error = checked.error().during("Cannot boot " + first->partition.label);
    const auto other = otherSlot(first->partition.number);
    if (!other || !other->partition.flags().isBootable() || !check(*other))
        return fail(error);
    qWarning("%s", qUtf8Printable(error.text()));
    return editBootFlags(
               m_path, first->partition.number,
               [](QList<BootFlags> &all, qsizetype index) {
                   all[index] = {all[index].priority, 0, false};
                   return Result<void>();
               })
        .and_then([this] { return selectForBoot(); });
}

Result<void> SystemDisk::markSuccessful(int number) const
{
    return editBootFlags(m_path, number, [](QList<BootFlags> &all, qsizetype index) {
        all[index] = {std::max(all[index].priority, 1), 0, true};
        return Result<void>();
    });
}

Result<void> SystemDisk::prioritize(int number) const
{
    return editBootFlags(m_path, number, [](auto &all, qsizetype index) -> Result<void> {
        if (!all[index].successful)
            return fail(
                code::conflict,
                QStringLiteral("The slot is empty or has never booted successfully"));
        all = prioritized(all, index);
        return {};
    });
}

Result<void> SystemDisk::invalidate(int number) const
{
    const auto disabled =
        editBootFlags(m_path, number, [](QList<BootFlags> &all, qsizetype index) -> Result<void> {
            all[index] = {};
            if (std::any_of(all.cbegin(), all.cend(), [](const BootFlags &flags) {
                    return flags.successful && flags.isBootable();
                }))
                return {};
            return fail(
                code::conflict,
                QStringLiteral("Cannot overwrite the only slot that is known to boot"));
        });
    return disabled.and_then([&] { return slot(number); })
        .and_then([&](const Slot &slot) {
            return writeDisk(m_path, headerOffset(slot), QByteArray(kHeaderBytes, 0));
        })
        .and_then([&] { return sync(); });
}

Result<void> SystemDisk::writeImage(const Slot &slot, qint64 offset, QByteArrayView bytes) const
{
    QD_TRY_ASSIGN(current, writableSlot(*this, slot.partition.number));
    return checkImageRange(*current, offset, bytes.size()).and_then([&] {
        return writeDisk(m_path, current->partition.offsetBytes + offset, bytes);
    });
}

Result<QByteArray> SystemDisk::readImage(const Slot &slot, qint64 offset, qint64 size) const
{
    return checkImageRange(slot, offset, size).and_then([&] {
        return readDisk(m_path, slot.partition.offsetBytes + offset, size);
    });
}

Result<void> SystemDisk::sync() const
{
    return syncDisk(m_path);
}

Result<Manifest> SystemDisk::verify(int number, const QByteArrayList &publicKeys) const
{
    QD_TRY_ASSIGN(target, slot(number));
    auto manifest =
        readDisk(m_path, headerOffset(*target), kHeaderBytes).and_then([&](const auto &header) {
            return verifyHeader(header, publicKeys);
        });
    QD_TRY(manifest);
    const auto hash = checkImageRange(*target, 0, manifest->imageBytes).and_then([&] {
        return hashDisk(m_path, target->partition.offsetBytes, manifest->imageBytes);
    });
    QD_TRY(hash);
    if (*hash != manifest->imageSha256)
        return fail(
            code::corrupt, QStringLiteral("The image in %1 does not match the hash of release %2")
                               .arg(target->partition.label, manifest->version));
    return manifest;
}

Result<Manifest>
SystemDisk::activate(int number, const QByteArray &header, const QByteArrayList &publicKeys) const
{
    QD_TRY_ASSIGN(target, writableSlot(*this, number));
    const qint64 offset = headerOffset(*target);
    auto manifest =
        verifyHeader(header, publicKeys)
            .and_then([&](const Manifest &) { return writeDisk(m_path, offset, header); })
            .and_then([&] { return sync(); })
            .and_then([&] { return verify(number, publicKeys); });
    if (!manifest) {
        (void)writeDisk(m_path, offset, QByteArray(kHeaderBytes, 0)); // it holds no release
        return manifest;
    }
    const auto enabled = editBootFlags(m_path, number, [](QList<BootFlags> &all, qsizetype index) {
        all[index] = {0, 1, false};
        all = prioritized(all, index);
        return Result<void>();
    });
    return enabled.map([&] { return *manifest; });
}

} // namespace qd::update
