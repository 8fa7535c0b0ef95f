// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/os/replace_file.h"
#include "shared/os/text_file.h"
#include "tests/support/proof.h"

#include <QDir>
#include <QTemporaryDir>
#include <QTest>
#include <csignal>
#include <sys/resource.h>
#include <sys/stat.h>

using namespace qd;

class TestReplaceFile : public QObject {
    Q_OBJECT

    static QByteArray content(const QString &path) { return readFileBytes(path, 1 << 20).value(); }

    static int modeOf(const QString &path)
    {
        struct stat status = {};
        ::stat(qPrintable(path), &status);
        return int(status.st_mode & ACCESSPERMS);
    }

    static QStringList entries(const QTemporaryDir &directory)
    {
        return QDir(directory.path()).entryList(QDir::Files | QDir::Hidden);
    }

private Q_SLOTS:
    void aFailedWriteKeepsTheOldFileAndCannotBeCommitted()
    {
        const QTemporaryDir directory;
        const QString path = directory.filePath("file");
        QVERIFY(replaceFile(path, "old"));
        {
            auto file = FileReplacement::begin(path);
            QVERIFY(file);
            rlimit usual = {};
            getrlimit(RLIMIT_FSIZE, &usual);
            const rlimit small{4, usual.rlim_max};
            signal(SIGXFSZ, SIG_IGN);
            setrlimit(RLIMIT_FSIZE, &small);
            const auto written = file->write("more than four bytes");
            setrlimit(RLIMIT_FSIZE, &usual);
            QVERIFY(!written);
            QCOMPARE(written.error().text(), "Cannot write " + path + ": File too large");
            QVERIFY(!file->commit());
        }
        QCOMPARE(content(path), "old");
        QCOMPARE(entries(directory), QStringList{"file"});
    }

    void keepsTheModeUnlessOneIsGiven()
    {
        const QTemporaryDir directory;
        const QString path = directory.filePath("file");
        QVERIFY(replaceFile(path, "1", 0640));
        QVERIFY(replaceFile(path, "2"));
        QCOMPARE(modeOf(path), 0640);
        QVERIFY(copyFile(path, directory.filePath("copy"), 0600));
        QCOMPARE(modeOf(directory.filePath("copy")), 0600);
        QCOMPARE(content(directory.filePath("copy")), "2");
    }

    void writesThroughALinkAndIntoADevice()
    {
        const QTemporaryDir directory;
        QVERIFY(QFile::link("target", directory.filePath("link")));
        QVERIFY(replaceFile(directory.filePath("link"), "new"));
        QCOMPARE(content(directory.filePath("target")), "new");
        QVERIFY(replaceFile("/dev/null", "text"));
        QCOMPARE(replaceFile("/dev/full", "text").error().code, code::noSpace);
        QVERIFY(!replaceFile(directory.path(), "text"));
        QVERIFY(!replaceFile({}, "text"));
    }
};

QD_TEST_MAIN(TestReplaceFile)
#include "tst_replace_file.moc"
