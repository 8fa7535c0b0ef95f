// SPDX-License-Identifier: GPL-3.0-or-later
// Journal files as we write them, read and judged by Debian's journalctl.
#include "agent/units/journal/hashes.h"
#include "agent/units/journal/journal_file.h"
#include "agent/units/journal/journal_folder.h"
#include "tests/support/proof.h"

#include <QDateTime>
#include <QDeadlineTimer>
#include <QDir>
#include <QJsonDocument>
#include <QJsonObject>
#include <QProcess>
#include <QRandomGenerator>
#include <QTemporaryDir>
#include <QTest>
#include <atomic>
#include <csignal>
#include <sys/mman.h>
#include <sys/wait.h>

using namespace qd;
using namespace qd::journal;

namespace {

constexpr quint64 kMiB = 1024 * 1024;
constexpr qint64 kHourMs = 3'600'000;
/// Files that are older than a month are closed.
const qint64 kBegin = (QDateTime::currentMSecsSinceEpoch() - kHourMs) * 1000;

FileOrigin someOrigin()
{
    FileOrigin out;
    out.machineId.fill(0xaa);
    out.bootId.fill(0xbb);
    out.fields = {{"_BOOT_ID", QByteArray(32, 'b')}, {"_MACHINE_ID", QByteArray(32, 'a')}};
    return out;
}

JournalEntry entryAt(int number, const QByteArray &message)
{
    JournalEntry out;
    out.realtimeUs = kBegin + number;
    out.monotonicUs = 1000 + number;
    return out.add("MESSAGE", message);
}

QByteArray journalctl(const QString &path, const QStringList &more)
{
    QProcess process;
    process.setProcessChannelMode(QProcess::MergedChannels);
    const QString which = QFileInfo(path).isDir() ? QStringLiteral("-D") : QStringLiteral("--file");
    process.start(QStringLiteral("journalctl"), QStringList{which, path} + more);
    process.waitForFinished(60'000);
    return process.exitCode() == 0
               ? process.readAll()
               : "status " + QByteArray::number(process.exitCode()) + ": " + process.readAll();
}

QByteArray verdict(const QString &path)
{
    return journalctl(path, {QStringLiteral("--verify")});
}

QByteArrayList messagesIn(const QString &path, const QStringList &more = {})
{
    const QByteArray out = journalctl(path, QStringList{QStringLiteral("-qocat")} + more).trimmed();
    return out.isEmpty() ? QByteArrayList() : out.split('\n');
}

QStringList journalFiles(const QTemporaryDir &dir)
{
    return QDir(dir.path()).entryList({QStringLiteral("*.journal*")}, QDir::Files, QDir::Name);
}

} // namespace

class TestJournalFile : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void theHashesAreTheirAuthors();
    void journalctlFindsEachEntryByItsFields();
    void anyEntryMakesASoundFile();
    void aFileThatWasClosedGoesOn();
    void aFileThatGrewWithoutItsHeaderStaysReadable();
    void aKilledWriterIsFollowedByTheNext();
    void aFullFileIsFollowedByAnother();
    void aClockThatIsSetBackBeginsAnotherFile();
    void aDamagedFileIsSetAside();
};

void TestJournalFile::theHashesAreTheirAuthors()
{
    QByteArray bytes;
    std::array<quint8, 16> key{};
    for (int i = 0; i < 16; ++i)
        key.at(size_t(i)) = quint8(i);
    for (int i = 0; i < 15; ++i)
        bytes.append(char(i));
    QCOMPARE(sipHash(bytes, key), 0xa129ca6149be45e5ULL);
    QCOMPARE(jenkinsHash("Four score and seven years ago"), 0x17770551ce7226e6ULL);
    QCOMPARE(jenkinsHash(""), 0xdeadbeefdeadbeefULL);
}

void TestJournalFile::journalctlFindsEachEntryByItsFields()
{
    QD_PROVES("S9", "S26");
    QTemporaryDir dir;
    const QString path = dir.filePath(QStringLiteral("a.journal"));
    auto file = JournalFile::create(path, someOrigin(), 64 * kMiB);
    QVERIFY2(file.has_value(), file ? "" : qPrintable(file.error().text()));
    const QList<JournalField> speakers[] = {
        {{"_SYSTEMD_UNIT", "a.service"}, {"_PID", "17"}}, {{"_SYSTEMD_UNIT", "b.service"}}};
    constexpr int kEntries = 5000;
    for (int i = 0; i < kEntries; ++i) {
        JournalEntry entry = entryAt(i, "line " + QByteArray::number(i));
        entry.common = speakers[i % 2];
        QVERIFY((*file)->append(entry.add("PRIORITY", QByteArray::number(i % 7))).has_value());
    }
    // While it is being written as well as afterwards.
    const QString unit = QStringLiteral("_SYSTEMD_UNIT=b.service");
    QCOMPARE(messagesIn(path, {unit, QStringLiteral("-p3..3")}).size(), kEntries / 14);
    QCOMPARE(
        messagesIn(path, {unit, QStringLiteral("-n2")}),
        QByteArrayList({"line 4997", "line 4999"}));
    QCOMPARE(messagesIn(path, {QStringLiteral("MESSAGE=line 77")}), QByteArrayList{"line 77"});
    (*file)->archive();
    file->reset();
    QVERIFY2(verdict(path).startsWith("PASS"), verdict(path));
    QCOMPARE(messagesIn(path).size(), kEntries);
    const QByteArrayList units =
        journalctl(path, {QStringLiteral("-F_SYSTEMD_UNIT")}).trimmed().split('\n');
    QCOMPARE(
        QSet<QByteArray>(units.begin(), units.end()), QSet<QByteArray>({"a.service", "b.service"}));
}

/// Names that are none, values of any bytes and lengths, fields that come twice.
void TestJournalFile::anyEntryMakesASoundFile()
{
    const auto seed = QRandomGenerator::global()->generate();
    qInfo("seed %u", seed);
    QRandomGenerator random(seed);
    const QByteArrayList names{"MESSAGE",           "A",  "_B", "lower", "", "1ST", "__CURSOR",
                               QByteArray(65, 'A'), "A=B"};
    QTemporaryDir dir;
    const QString path = dir.filePath(QStringLiteral("a.journal"));
    auto file = JournalFile::create(path, someOrigin(), 64 * kMiB);
    QVERIFY(file.has_value());
    const auto some = [&] {
        QList<JournalField> out;
        for (quint32 i = random.bounded(12U); i > 0; --i) {
            QByteArray value(qsizetype(1U << random.bounded(14U)) - 1, char(random.bounded(256U)));
            out.append({names.at(qsizetype(random.bounded(quint32(names.size())))), value});
        }
        return out;
    };
    QList<QList<JournalField>> speakers;
    for (int i = 0; i < 20; ++i)
        speakers.append(some());
    int written = 0;
    for (int i = 0; i < 800; ++i) {
        JournalEntry entry = entryAt(i, "x");
        entry.fields = some();
        entry.common = speakers.at(qsizetype(random.bounded(20U)));
        const auto done = (*file)->append(entry);
        QVERIFY(done || done.error().code == code::badInput);
        written += done ? 1 : 0;
    }
    (*file)->archive();
    file->reset();
    QVERIFY2(verdict(path).startsWith("PASS"), verdict(path));
    const QByteArray all = journalctl(path, {QStringLiteral("-qojson"), QStringLiteral("--all")});
    QCOMPARE(all.count('\n'), written);
}

void TestJournalFile::aFileThatWasClosedGoesOn()
{
    QTemporaryDir dir;
    for (int run = 0; run < 3; ++run) {
        JournalFolder folder(dir.path(), someOrigin());
        QVERIFY(folder.open().has_value());
        QVERIFY(folder.write(entryAt(run, "run " + QByteArray::number(run))).has_value());
    }
    QCOMPARE(journalFiles(dir).size(), 1);
    QCOMPARE(messagesIn(dir.path()), QByteArrayList({"run 0", "run 1", "run 2"}));
    QVERIFY2(verdict(dir.path()).startsWith("PASS"), verdict(dir.path()));
}

void TestJournalFile::aFileThatGrewWithoutItsHeaderStaysReadable()
{
    constexpr int kEntries = 300;
    QTemporaryDir dir;
    QVERIFY(JournalFolder(dir.path(), someOrigin()).open().has_value());
    QFile file(dir.filePath(journalFiles(dir).value(0)));
    const qint64 size = file.size();
    QVERIFY(file.resize(2 * size));
    JournalFolder next(dir.path(), someOrigin());
    QVERIFY(next.open().has_value());
    for (int i = 0; i < kEntries; ++i)
        QVERIFY(next.write(entryAt(i, QByteArray::number(i).leftJustified(size / kEntries, 'x'))));
    QCOMPARE(file.size(), 2 * size);
    QVERIFY2(verdict(dir.path()).startsWith("PASS"), verdict(dir.path()));
    QCOMPARE(messagesIn(dir.path()).size(), kEntries);
}

/// Killed in the middle of an entry, most of the time: the next one goes on with the same file.
void TestJournalFile::aKilledWriterIsFollowedByTheNext()
{
    QTemporaryDir dir;
    void *const shared = mmap(
        nullptr, sizeof(std::atomic<int>), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1,
        0);
    QVERIFY(shared != MAP_FAILED);
    auto &written = *new (shared) std::atomic<int>(0);
    constexpr int kKills = 15;
    for (int kills = 0; kills < kKills; ++kills) {
        const int before = written;
        const pid_t pid = fork();
        if (pid == 0) {
            JournalFolder folder(dir.path(), someOrigin());
            (void)folder.open();
            for (int i = before + 1;; ++i) {
                if (folder.write(entryAt(i, QByteArray::number(i)).add("N", "1")))
                    written = i;
            }
        }
        const QDeadlineTimer patience(10'000);
        while (written < before + 200 + kills && !patience.hasExpired()) {
        }
        kill(pid, SIGKILL);
        waitpid(pid, nullptr, 0);
        QVERIFY(written >= before + 200);
    }
    JournalFolder next(dir.path(), someOrigin());
    QVERIFY(next.open().has_value());
    QCOMPARE(journalFiles(dir).size(), 1);
    QVERIFY2(verdict(dir.path()).startsWith("PASS"), verdict(dir.path()));
    // All that was said to be written is there; at most one more each time, and that one whole.
    const QByteArrayList found = messagesIn(dir.path());
    QVERIFY(found.size() >= written && found.size() <= written + kKills);
    for (qsizetype i = 1; i < found.size(); ++i) {
        const int step = found.at(i).toInt() - found.at(i - 1).toInt();
        QVERIFY2(step == 0 || step == 1, found.at(i));
    }

    // After a loss of power nobody knows which pages the disk had: it is read, and not written to.
    QTemporaryDir later;
    const QString active = journalFiles(dir).value(0);
    QVERIFY(QFile::copy(dir.filePath(active), later.filePath(active)));
    FileOrigin origin = someOrigin();
    origin.bootId.fill(0xcc);
    JournalFolder after(later.path(), origin);
    QVERIFY(after.open().has_value());
    QCOMPARE(journalFiles(later).filter(QStringLiteral("~")).size(), 1);
    QCOMPARE(messagesIn(later.path()), found);
    munmap(shared, sizeof(std::atomic<int>));
}

void TestJournalFile::aFullFileIsFollowedByAnother()
{
    QTemporaryDir dir;
    JournalFolder folder(dir.path(), someOrigin());
    Settings settings;
    settings.maxFile = 8 * kMiB;
    settings.maxUse = 64 * kMiB;
    folder.obey(settings);
    QVERIFY(folder.open().has_value());
    constexpr int kEntries = 300;
    for (int i = 0; i < kEntries; ++i) {
        const QByteArray message =
            QByteArray::number(i) + ' ' + QByteArray(100'000, char('a' + i % 26));
        QVERIFY(folder.write(entryAt(i, message)).has_value());
    }
    QVERIFY(folder.rotate().has_value());
    QVERIFY2(journalFiles(dir).size() >= 5, qPrintable(journalFiles(dir).join(u' ')));
    // Counted on from file to file, and told in order.
    const QByteArrayList found = messagesIn(dir.path());
    QCOMPARE(found.size(), kEntries);
    for (int i = 0; i < kEntries; ++i)
        QVERIFY(found.at(i).startsWith(QByteArray::number(i) + ' '));
    QVERIFY2(!verdict(dir.path()).contains("FAIL"), verdict(dir.path()));
    // journalctl knows what is closed, and may clear it.
    const QByteArray cleared = journalctl(dir.path(), {QStringLiteral("--vacuum-files=2")});
    QVERIFY2(journalFiles(dir).size() <= 3, cleared + journalFiles(dir).join(u' ').toUtf8());
    QVERIFY(folder.write(entryAt(kEntries, "still")).has_value());
    QCOMPARE(messagesIn(dir.path()).last(), QByteArray("still"));
}

void TestJournalFile::aClockThatIsSetBackBeginsAnotherFile()
{
    QTemporaryDir dir;
    JournalFolder folder(dir.path(), someOrigin());
    QVERIFY(folder.open().has_value());
    QVERIFY(folder.write(entryAt(1000, "late")).has_value());
    JournalEntry early = entryAt(2000, "early");
    early.realtimeUs = kBegin;
    QVERIFY(folder.write(early).has_value());
    QCOMPARE(journalFiles(dir).size(), 2);
    QCOMPARE(messagesIn(dir.path()), QByteArrayList({"late", "early"}));
}

void TestJournalFile::aDamagedFileIsSetAside()
{
    QTemporaryDir dir;
    const QString active = dir.filePath(QStringLiteral("system@unitd.journal"));
    const auto write = [&](const QByteArray &message) {
        JournalFolder folder(dir.path(), someOrigin());
        const auto opened = folder.open();
        return opened && folder.write(entryAt(1, message));
    };
    QVERIFY(write("before"));
    QFile file(active);
    QVERIFY(file.open(QIODevice::ReadWrite));
    QByteArray head = file.read(264);
    for (const int at : {0, 12, 24, 40, 88, 104, 112, 136}) { // signature ... tail object
        QByteArray damaged = head;
        damaged[at] = char(damaged.at(at) ^ 0x55);
        damaged[at + 5] = char(damaged.at(at + 5) ^ 0x55);
        file.seek(0);
        file.write(damaged);
        file.flush();
        QVERIFY2(write("after"), QByteArray::number(at));
        QCOMPARE(journalFiles(dir).size(), 2);
        QVERIFY(QFile::remove(active));
        const QString aside = journalFiles(dir).value(0);
        QVERIFY(aside.endsWith(u'~'));
        QVERIFY(QFile::rename(dir.filePath(aside), active));
    }
    // Behind the header: places that lead nowhere end no process.
    file.seek(0);
    file.write(head);
    file.seek(264);
    file.write(QByteArray(100'000, '\x7f'));
    file.flush();
    QVERIFY(write("after"));
}

QD_TEST_MAIN(TestJournalFile)
#include "tst_journal_file.moc"
