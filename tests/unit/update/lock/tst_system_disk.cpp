// SPDX-License-Identifier: GPL-3.0-or-later
// The A/B disk on image files: the boot rule, the life cycle of a slot, and interrupted writes.
#include "agent/update/disk/boot_record.h"
#include "agent/update/disk/disk_io.h"
#include "agent/update/disk/system_disk.h"
#include "agent/update/disk/version.h"
#include "tests/support/proof.h"

#include <QCryptographicHash>
#include <QRandomGenerator>
#include <QTemporaryDir>

using namespace qd;
using namespace qd::update;

namespace {

constexpr qint64 kSlotBytes = 1 << 20;
constexpr qint64 kSector = 512;
constexpr qint64 kTableSectors = 33; // the header and the entries

template <class T>
QString codeOf(const Result<T> &result)
{
    return result ? QStringLiteral("ok") : result.error().code;
}

QString flagsText(const SystemDisk &disk)
{
    const auto table = readPartitionTable(disk.path());
    if (!table)
        return table.error().text();
    QStringList parts;
    for (const BootFlags &flags : flagsOf(table->systemPartitions()))
        parts.append(QString::asprintf("%d,%d,%d", flags.priority, flags.tries, flags.successful));
    return parts.join(u' ');
}

Manifest manifestOf(const QByteArray &image, const QString &version = QStringLiteral("1.0.0"))
{
    return {
        version,
        kLocalBoard,
        image.size(),
        QCryptographicHash::hash(image, QCryptographicHash::Sha256).toHex(),
        QDateTime::fromSecsSinceEpoch(1'800'000'000, Qt::UTC),
        QStringLiteral("Notes \u00e9"),
        {"runc 1.1"}};
}

} // namespace

class TestSystemDisk : public QObject {
    Q_OBJECT

    QTemporaryDir m_directory;
    KeyPair m_keys = generateKeyPair().value();
    QByteArray m_image = QByteArray("image ").repeated(5'000);
    QByteArray m_header = signHeader(manifestOf(m_image), m_keys.privateKey).value();

    SystemDisk freshDisk()
    {
        return SystemDisk::createFile(m_directory.filePath("disk.img"), kSlotBytes).value();
    }

    Result<Manifest> install(const SystemDisk &disk, int number, const QByteArray &image)
    {
        return disk.invalidate(number)
            .and_then([&] { return disk.writeImage(disk.slot(number).value(), 0, image); })
            .and_then([&] { return disk.activate(number, m_header, {m_keys.publicKey}); });
    }

private Q_SLOTS:
    void versionsCompareAsNumbers()
    {
        QD_PROVES("U86");
        QVERIFY(isNewer("1000.0.0", "607.0.0"));
        QVERIFY(!isNewer("1.0.0", "1.0.0+build"));
        QVERIFY(!isNewer("0.0.0", "0.0"));
        const QStringList ascending{
            "0.1.0",   "0.1.0+git9.235959", "0.1.0+git10.000001", "0.1.0+git10.000001.1", "0.1.1",
            "0.1.1-2", "0.1.1-10"};
        for (const QString &a : ascending) {
            QVERIFY(checkPackageVersion(a));
            for (const QString &b : ascending)
                QCOMPARE(isNewer(a, b), ascending.indexOf(a) > ascending.indexOf(b));
        }
        for (const char *text :
             {"", "1.0", "1.0.0-", "1.0.0 vim", "1.0.0\n", "1.0.0*", "1:1.0.0", "1.0.0~1"})
            QCOMPARE(codeOf(checkPackageVersion(text)), code::badInput);
        for (const char *text :
             {"", "1.0", "1.0.0.0", "01.0.0", "1.0.0\n", "1.0.0-rc1", "9999999999.0.0"})
            QCOMPARE(codeOf(parseVersion(text)), code::badInput);
    }

    void anUpdateGoesThroughItsLifeCycle()
    {
        QD_PROVES("U74");
        const SystemDisk disk = freshDisk();
        QCOMPARE(flagsText(disk), "1,0,1 0,0,0");
        QVERIFY(install(disk, 4, m_image).value() == manifestOf(m_image));
        QCOMPARE(flagsText(disk), "1,0,1 2,1,0");
        QCOMPARE(disk.selectForBoot().value().manifest->version, "1.0.0");
        QCOMPARE(flagsText(disk), "1,0,1 2,0,0");
        QCOMPARE(codeOf(disk.invalidate(3)), code::conflict);
        QVERIFY(disk.markSuccessful(4));
        QCOMPARE(flagsText(disk), "1,0,1 2,0,1");
        QCOMPARE(codeOf(disk.writeImage(disk.slot(3).value(), 0, "x")), code::conflict);
        QVERIFY(install(disk, 3, m_image));
        QCOMPARE(flagsText(disk), "2,1,0 1,0,1");
    }

    void aSlotWithoutTriesIsNotBootedAgain()
    {
        QD_PROVES("U152");
        const SystemDisk disk = freshDisk();
        QCOMPARE(codeOf(disk.prioritize(4)), code::conflict);
        QVERIFY(install(disk, 4, m_image));
        QCOMPARE(disk.selectForBoot().value().partition.number, 4);
        QCOMPARE(disk.selectForBoot().value().partition.number, 3);
        QCOMPARE(codeOf(disk.prioritize(4)), code::conflict);
    }

    void theHashIsCheckedOnWhatWasWritten()
    {
        const SystemDisk disk = freshDisk();
        QByteArray damaged = m_image;
        damaged[damaged.size() - 1] = 'x';
        QCOMPARE(codeOf(install(disk, 4, damaged)), code::corrupt);
        QCOMPARE(flagsText(disk), "1,0,1 0,0,0");
        QVERIFY(!disk.slot(4)->manifest);
        QCOMPARE(codeOf(install(disk, 4, QByteArray(kSlotBytes, 'x'))), code::limit);
    }

    void theBootLoaderPassesOverADamagedSlot()
    {
        const SystemDisk disk = freshDisk();
        QVERIFY(install(disk, 4, m_image) && disk.markSuccessful(4));
        QVERIFY(writeDisk(disk.path(), disk.slot(4)->partition.offsetBytes, "rot"));
        const auto verifies = [&](const Slot &slot) {
            return disk.verify(slot.partition.number, {m_keys.publicKey}).map([](const auto &) {});
        };
        QCOMPARE(
            codeOf(disk.selectForBoot(verifies)), code::corrupt); // USR-A has no release either
        QCOMPARE(flagsText(disk), "1,0,1 2,0,1");
        const auto booted = disk.selectForBoot(
            [&](const Slot &slot) { return slot.manifest ? verifies(slot) : Result<void>(); });
        QCOMPARE(booted.value().partition.number, 3);
        QCOMPARE(flagsText(disk), "1,0,1 2,0,0");
    }

    void onlyATrustedSignatureIsAccepted()
    {
        const KeyPair other = generateKeyPair().value();
        QCOMPARE(codeOf(verifyHeader(m_header, {})), code::denied);
        QCOMPARE(codeOf(verifyHeader(m_header, {other.publicKey, "no key"})), code::denied);
        QCOMPARE(codeOf(verifyHeader(m_header, {other.publicKey, m_keys.publicKey})), "ok");
        QCOMPARE(codeOf(signHeader(manifestOf(m_image), m_keys.publicKey)), code::badInput);
        QRandomGenerator random(1);
        const int signedBytes = int(m_header.lastIndexOf("\"1.0.0\"}")) + 8 + 64;
        for (int round = 0; round < 200; ++round) {
            QByteArray changed = m_header;
            const int at = random.bounded(signedBytes);
            changed[at] = char(changed[at] ^ 1 << random.bounded(8));
            QVERIFY2(!verifyHeader(changed, {m_keys.publicKey}), QByteArray::number(at));
        }
    }

    /// A power cut leaves any subset of the changed sectors of the table that was being written.
    void anInterruptedTableWriteLeavesOldOrNewFlags()
    {
        const SystemDisk disk = freshDisk();
        const qint64 size = QFileInfo(disk.path()).size();
        const qint64 starts[] = {size - kTableSectors * kSector, kSector}; // backup, then primary
        const auto tables = [&] {
            return QByteArrayList{
                readDisk(disk.path(), starts[0], kTableSectors * kSector).value(),
                readDisk(disk.path(), starts[1], kTableSectors * kSector).value()};
        };
        const QByteArrayList before = tables();
        QVERIFY(install(disk, 4, m_image));
        const QByteArrayList after = tables();
        QRandomGenerator random(2);
        QSet<QString> outcomes;
        for (int round = 0; round < 40; ++round) {
            const int torn = round % 2;
            QVERIFY(writeDisk(disk.path(), starts[0], torn == 0 ? before[0] : after[0]));
            QVERIFY(writeDisk(disk.path(), starts[1], before[1]));
            for (qint64 at = 0; at < kTableSectors * kSector; at += kSector) {
                if (random.bounded(2) == 1)
                    QVERIFY(
                        writeDisk(disk.path(), starts[torn] + at, after[torn].mid(at, kSector)));
            }
            const QString flags = flagsText(disk);
            outcomes.insert(flags);
            QVERIFY(editBootFlags(disk.path(), flagsOf));
            QVERIFY(tables() == (flags == "1,0,1 0,0,0" ? before : after));
        }
        QCOMPARE(outcomes, (QSet<QString>{"1,0,1 0,0,0", "1,0,1 2,1,0"}));
    }

    void prioritizingKeepsTheOrderOfTheOthers()
    {
        QRandomGenerator random(3);
        for (int round = 0; round < 500; ++round) {
            QList<BootFlags> all;
            for (int i = 0; i < 4; ++i)
                all.append(BootFlags::fromAttributes(random.generate64()));
            all[0].successful = true;
            const QList<BootFlags> changed = prioritized(all, 0);
            QVERIFY(chooseBoot(changed) == 0);
            QCOMPARE(changed[1].priority < changed[2].priority, all[1].priority < all[2].priority);
            QCOMPARE(changed[3].isBootable(), all[3].isBootable());
            const quint64 bits = random.generate64();
            QCOMPARE(BootFlags::fromAttributes(bits).intoAttributes(bits), bits);
        }
    }

    void theBootRecordIsReadBack()
    {
        QVERIFY(!loadBootRecord(m_directory.path()).value().hasSlots());
        const BootRecord record{"/a=b/disk.img", 4, kLocalBoard, "1.0.0", "/e", "/s",
                                {"/k1", "/k2"}};
        QFile file(bootRecordPath(m_directory.path()));
        QVERIFY(file.open(QIODevice::WriteOnly | QIODevice::Unbuffered));
        file.write(record.toText() + "LATER=1\n");
        QCOMPARE(loadBootRecord(m_directory.path()).value().toText(), record.toText());
        file.write("PARTITION=\n");
        QCOMPARE(codeOf(loadBootRecord(m_directory.path())), code::corrupt);
    }
};

QD_TEST_MAIN(TestSystemDisk)
#include "tst_system_disk.moc"
