// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/disk/partition_table.h"

#include "agent/update/disk/disk_io.h"

#include <QFile>
#include <fcntl.h>
#include <libfdisk.h>
#include <sys/file.h>

namespace qd::update {
namespace {

using FdiskContext = std::unique_ptr<fdisk_context, decltype(&fdisk_unref_context)>;
using FdiskPartition = std::unique_ptr<fdisk_partition, decltype(&fdisk_unref_partition)>;

/// libfdisk on a disk that is locked with flock(), which udev also respects.
struct LockedDisk {
    FileDescriptor file;
    FdiskContext context;
};

Result<LockedDisk> lockDisk(const QString &disk, bool isReadOnly)
{
    auto file = openDisk(disk, isReadOnly ? O_RDONLY : O_RDWR);
    QD_TRY(file);
    while (flock(file->get(), isReadOnly ? LOCK_SH : LOCK_EX) != 0) {
        if (errno != EINTR)
            return diskError("Cannot lock", disk, errno);
    }
    FdiskContext context(fdisk_new_context(), fdisk_unref_context);
    fdisk_disable_dialogs(context.get(), 1);
    fdisk_enable_bootbits_protection(context.get(), 1);
    if (const int error = fdisk_assign_device_by_fd(
            context.get(), file->get(), QFile::encodeName(disk).constData(), isReadOnly))
        return diskError("Cannot read the partition table of", disk, -error);
    return LockedDisk{std::move(*file), std::move(context)};
}

Result<PartitionTable> tableOf(fdisk_context *context, const QString &disk)
{
    if (!fdisk_is_labeltype(context, FDISK_DISKLABEL_GPT))
        return fail(code::corrupt, QStringLiteral("%1 has no valid GPT").arg(disk));
    PartitionTable table;
    table.sectorBytes = qint64(fdisk_get_sector_size(context));
    table.diskBytes = qint64(fdisk_get_nsectors(context)) * table.sectorBytes;
    for (size_t i = 0; i < fdisk_get_npartitions(context); ++i) {
        fdisk_partition *raw = nullptr;
        if (fdisk_is_partition_used(context, i) != 1 || fdisk_get_partition(context, i, &raw) != 0)
            continue;
        const FdiskPartition entry(raw, fdisk_unref_partition);
        uint64_t attributes = 0;
        fdisk_gpt_get_partition_attrs(context, i, &attributes);
        table.partitions.append(
            {int(i) + 1, qint64(fdisk_partition_get_start(raw)) * table.sectorBytes,
             qint64(fdisk_partition_get_size(raw)) * table.sectorBytes,
             QString::fromUtf8(fdisk_partition_get_name(raw)),
             QString::fromLatin1(fdisk_parttype_get_string(fdisk_partition_get_type(raw)))
                 .toUpper(),
             QString::fromLatin1(fdisk_partition_get_uuid(raw)).toUpper(), attributes});
    }
    return table;
}

/// libfdisk writes and syncs the backup table before it touches the primary one.
Result<void> writeTable(const LockedDisk &locked, const QString &disk)
{
    errno = 0;
    if (const int error = fdisk_write_disklabel(locked.context.get()))
        return diskError("Cannot write the partition table of", disk, -error);
    if (fsync(locked.file.get()) != 0)
        return diskError("Cannot write the partition table of", disk, errno);
    return {};
}

int addPartition(fdisk_context *context, const Partition &partition)
{
    const auto sectorBytes = qint64(fdisk_get_sector_size(context));
    const auto index = size_t(partition.number - 1);
    const FdiskPartition entry(fdisk_new_partition(), fdisk_unref_partition);
    fdisk_parttype *const type = fdisk_label_parse_parttype(
        fdisk_get_label(context, nullptr), partition.type.toLatin1().constData());
    fdisk_partition_set_type(entry.get(), type);
    fdisk_unref_parttype(type);
    fdisk_partition_set_partno(entry.get(), index);
    fdisk_partition_set_start(entry.get(), fdisk_sector_t(partition.offsetBytes / sectorBytes));
    fdisk_partition_set_size(entry.get(), fdisk_sector_t(partition.sizeBytes / sectorBytes));
    fdisk_partition_size_explicit(entry.get(), 1);
    fdisk_partition_set_name(entry.get(), partition.label.toUtf8().constData());
    if (!partition.uuid.isEmpty())
        fdisk_partition_set_uuid(entry.get(), partition.uuid.toLatin1().constData());
    if (const int error = fdisk_add_partition(context, entry.get(), nullptr))
        return error;
    return fdisk_gpt_set_partition_attrs(context, index, partition.attributes);
}

} // namespace

QList<Partition> PartitionTable::systemPartitions() const
{
    QList<Partition> system = partitions;
    system.removeIf([](const Partition &partition) { return partition.type != kUsrType; });
    return system;
}

Result<PartitionTable> readPartitionTable(const QString &disk)
{
    QD_TRY_ASSIGN(locked, lockDisk(disk, true));
    return tableOf(locked->context.get(), disk);
}

Result<void> createPartitionTable(const QString &disk, const QList<Partition> &partitions)
{
    QD_TRY_ASSIGN(locked, lockDisk(disk, false));
    int error = fdisk_create_disklabel(locked->context.get(), "gpt");
    for (const Partition &partition : partitions) {
        if (error == 0)
            error = addPartition(locked->context.get(), partition);
    }
    if (error != 0)
        return diskError("Cannot partition", disk, -error);
    return writeTable(*locked, disk);
}

Result<void> editBootFlags(const QString &disk, const FlagEdit &edit)
{
    QD_TRY_ASSIGN(locked, lockDisk(disk, false));
    QD_TRY_ASSIGN(table, tableOf(locked->context.get(), disk));
    const QList<Partition> system = table->systemPartitions();
    QD_TRY_ASSIGN(flags, edit(system));
    for (qsizetype i = 0; i < system.size(); ++i) {
        if (const int error = fdisk_gpt_set_partition_attrs(
                locked->context.get(), size_t(system[i].number - 1),
                flags->at(i).intoAttributes(system[i].attributes)))
            return diskError("Cannot change the partition table of", disk, -error);
    }
    return writeTable(*locked, disk);
}

Result<void> editBootFlags(const QString &disk, int number, const SlotFlagEdit &edit)
{
    return editBootFlags(disk, [&](const QList<Partition> &system) -> Result<QList<BootFlags>> {
        QList<BootFlags> flags = flagsOf(system);
        for (qsizetype i = 0; i < system.size(); ++i) {
            if (system[i].number == number)
                return edit(flags, i).map([&] { return flags; });
        }
        return fail(
            code::notFound, QStringLiteral("Partition %2 of %1 is not a system partition")
                                .arg(disk, QString::number(number)));
    });
}

QList<BootFlags> flagsOf(const QList<Partition> &partitions)
{
    QList<BootFlags> flags;
    for (const Partition &partition : partitions)
        flags.append(partition.flags());
    return flags;
}

} // namespace qd::update
