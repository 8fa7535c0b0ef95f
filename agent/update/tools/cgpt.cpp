// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/disk/boot_record.h"
#include "agent/update/disk/disk_io.h"
#include "agent/update/disk/partition_table.h"
#include "agent/update/tools/commands.h"
#include "agent/update/tools/verb_table.h"

#include <QFileInfo>
#include <QRegularExpression>

namespace qd::update::tools {
namespace {

struct PartitionKind {
    const char *name;
    const char *guid;
    const char *description;
};

constexpr PartitionKind kPartitionKinds[] = {
    {"coreos-rootfs", "5DFBF5F4-2848-4BAC-AA5E-0D9A20B745A6", "Alias for coreos-rootfs"},
    {"coreos-usr", "5DFBF5F4-2848-4BAC-AA5E-0D9A20B745A6", ""},
    {"coreos-resize", "3884DD41-8582-4404-B9A8-E9B84F2DF50E", "CoreOS auto-resize"},
    {"coreos-reserved", "C95DC21A-DF0E-4340-8D7B-26CBFA9A03E0", "CoreOS reserved"},
    {"efi", "C12A7328-F81F-11D2-BA4B-00A0C93EC93B", "EFI System Partition"},
    {"bios", "21686148-6449-6E6F-744E-656564454649", "BIOS Boot Partition"},
    {"data", "0FC63DAF-8483-4772-8E79-3D69D8477DE4", "Alias for linux-data"},
    {"linux-data", "0FC63DAF-8483-4772-8E79-3D69D8477DE4", ""}};

constexpr qint64 kGptEntriesBytes = 16'384;
constexpr quint64 kLegacyBootable = 4;

struct PartitionAddress {
    QString disk;
    int number = 0; ///< 0: the whole disk
};

/// As the kernel names partitions. An image file's partitions get such names too.
QString partitionPath(const QString &disk, int number)
{
    return disk + (disk.back().isDigit() ? "p" : "") + QString::number(number);
}

/// A disk with -i, or a partition's name.
Result<PartitionAddress> partitionAddress(const VerbArguments &arguments)
{
    static const QRegularExpression form(R"(\A(?|(.*[0-9])p|(.*[^0-9]))([0-9]{1,3})\z)");
    const QString &name = arguments.operands[0];
    if (arguments.has("index"))
        return arguments.number("index", 1, 128).map([&](int number) {
            return PartitionAddress{name, number};
        });
    const QFileInfo file(name);
    const auto match = form.match(file.isSymLink() ? file.canonicalFilePath() : name);
    if (!file.isFile() && match.hasMatch() && QFileInfo::exists(match.captured(1)))
        return PartitionAddress{match.captured(1), match.captured(2).toInt()};
    return PartitionAddress{name, 0};
}

Result<void> editPartition(const VerbArguments &arguments, const SlotFlagEdit &edit)
{
    QD_TRY_ASSIGN(address, partitionAddress(arguments));
    if (address->number == 0)
        return fail(
            code::badInput, QStringLiteral("\"%1\" is not a partition; name one, or add -i NUMBER")
                                .arg(address->disk));
    return editBootFlags(address->disk, address->number, edit);
}

void printTableRow(
    const QString &start, const QString &size, const QString &part, const QString &text)
{
    printLine(
        start.rightJustified(12) + size.rightJustified(12) + part.rightJustified(8) + "  " + text);
}

void printSectors(qint64 start, qint64 size, const QString &text, const QString &part = {})
{
    printTableRow(QString::number(start), QString::number(size), part, text);
}

void printPartition(const Partition &partition, qint64 sectorBytes)
{
    printSectors(
        partition.offsetBytes / sectorBytes, partition.sizeBytes / sectorBytes,
        "Label: \"" + partition.label + u'"', QString::number(partition.number));
    const auto *const kind = std::ranges::find_if(
        kPartitionKinds, [&](const PartitionKind &each) { return partition.type == each.guid; });
    printTableRow(
        {}, {}, {},
        "Type: " + (kind == std::end(kPartitionKinds) ? partition.type : kind->description));
    printTableRow({}, {}, {}, "UUID: " + partition.uuid);
    const BootFlags flags = partition.flags();
    if (partition.type == kUsrType)
        printTableRow(
            {}, {}, {},
            QString::asprintf(
                "Attr: priority=%d tries=%d successful=%d", flags.priority, flags.tries,
                flags.successful));
    else if (partition.attributes & kLegacyBootable)
        printTableRow({}, {}, {}, "Attr: Legacy BIOS Bootable");
}

void printTable(const PartitionTable &table)
{
    const qint64 entries = kGptEntriesBytes / table.sectorBytes;
    const qint64 last = table.diskBytes / table.sectorBytes - 1;
    printTableRow("start", "size", "part", "contents");
    printSectors(0, 1, "PMBR");
    printSectors(1, 1, "Pri GPT header");
    printSectors(2, entries, "Pri GPT table");
    for (const Partition &partition : table.partitions)
        printPartition(partition, table.sectorBytes);
    printSectors(last - entries, entries, "Sec GPT table");
    printSectors(last, 1, "Sec GPT header");
}

Result<void> showPartitions(const VerbArguments &arguments)
{
    const auto address = partitionAddress(arguments);
    const auto table = address.and_then([](const auto &at) { return readPartitionTable(at.disk); });
    QD_TRY(table);
    if (address->number == 0 && arguments.options.isEmpty()) {
        printTable(*table);
        return {};
    }
    const auto found = std::ranges::find(table->partitions, address->number, &Partition::number);
    if (found == table->partitions.end())
        return fail(code::notFound, QStringLiteral("No such partition; give its number with -i"));
    const BootFlags flags = found->flags();
    const std::pair<const char *, int> values[] = {
        {"priority", flags.priority}, {"tries", flags.tries}, {"successful", flags.successful}};
    for (const auto &[name, value] : values) {
        if (arguments.has(name))
            printLine(QString::number(value));
    }
    if (arguments.options.size() == (arguments.has("index") ? 1 : 0)) {
        printTableRow("start", "size", "part", "contents");
        printPartition(*found, table->sectorBytes);
    }
    return {};
}

Result<QString> bootDisk()
{
    if (const QString disk = qEnvironmentVariable("CGPT_DISK"); !disk.isEmpty())
        return disk;
    const auto boot = loadBootRecord(QStringLiteral("/run/quarterdeck"));
    if (boot && !boot->hasSlots())
        return fail(
            code::notFound, QStringLiteral("This machine did not boot from a slot; name a disk"));
    return boot.map([](const BootRecord &record) { return record.disk; });
}

Result<void> findPartitions(const VerbArguments &arguments)
{
    QString type = arguments.text("type").toUpper();
    for (const PartitionKind &kind : kPartitionKinds) {
        if (arguments.text("type") == kind.name)
            type = kind.guid;
    }
    const auto disk = arguments.operands.isEmpty() ? bootDisk() : arguments.operands[0];
    QD_TRY_ASSIGN(table, disk.and_then(readPartitionTable));
    bool hasMatch = false;
    for (const Partition &partition : table->partitions) {
        if ((arguments.has("type") && partition.type != type) ||
            (arguments.has("label") && partition.label != arguments.text("label")))
            continue;
        hasMatch = true;
        printLine(partitionPath(*disk, partition.number));
    }
    if (!hasMatch)
        return fail(code::notFound, QStringLiteral("No partition of %1 matches").arg(*disk));
    return {};
}

Result<void> setBootFlags(const VerbArguments &arguments)
{
    return editPartition(arguments, [&](QList<BootFlags> &all, qsizetype index) -> Result<void> {
        const auto valueOr = [&](const QString &name, int maximum, int current) {
            return arguments.has(name) ? arguments.number(name, 0, maximum) : Result<int>(current);
        };
        const Result<int> values[] = {
            valueOr("priority", 15, all[index].priority), valueOr("tries", 15, all[index].tries),
            valueOr("successful", 1, all[index].successful)};
        for (const Result<int> &value : values) {
            QD_TRY(value);
        }
        all[index] = {*values[0], *values[1], *values[2] == 1};
        return {};
    });
}

Result<void> prioritizePartition(const VerbArguments &arguments)
{
    return editPartition(arguments, [](QList<BootFlags> &all, qsizetype index) -> Result<void> {
        all = prioritized(all, index);
        if (!all[index].isBootable())
            return fail(
                code::conflict,
                QStringLiteral(
                    "The slot is empty or has never booted successfully, so it would not boot"));
        return {};
    });
}

Result<void> repairTable(const VerbArguments &arguments)
{
    return partitionAddress(arguments).and_then(
        [](const PartitionAddress &address) { return editBootFlags(address.disk, flagsOf); });
}

} // namespace

int runCgpt(const QStringList &arguments)
{
    const options::Spec index{"index", true, u'i'};
    const auto flagOptions = [&index](bool takeValues) {
        return QList<options::Spec>{
            index,
            {"priority", takeValues, u'P'},
            {"tries", takeValues, u'T'},
            {"successful", takeValues, u'S'}};
    };
    const QList<Verb> verbs{
        {"show", "[-i NUMBER [-P|-T|-S]] DISK", flagOptions(false), {}, 1, 1, showPartitions},
        {"find",
         "[-t TYPE] [-l LABEL] [DISK]",
         {{"type", true, u't'}, {"label", true, u'l'}},
         {},
         0,
         1,
         findPartitions},
        {"add",
         "[-P PRIORITY] [-T TRIES] [-S 0|1] PARTITION | -i NUMBER DISK",
         flagOptions(true),
         {},
         1,
         1,
         setBootFlags},
        {"prioritize", "PARTITION | -i NUMBER DISK", {index}, {}, 1, 1, prioritizePartition},
        {"repair", "DISK", {}, {}, 1, 1, repairTable}};
    return runVerb(QStringLiteral("cgpt"), verbs, arguments);
}

} // namespace qd::update::tools
