// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/native/blocking.h"
#include "agent/containers/native/container_files.h"
#include "agent/containers/native/root_directory.h"
#include "shared/os/files.h"
#include "shared/os/remove_tree.h"
#include "tests/support/proof.h"

#include <QDir>
#include <QTemporaryDir>
#include <QTest>
#include <atomic>
#include <sys/stat.h>
#include <thread>

using namespace qd;
using namespace qd::nativeruntime;

/// Files in an image or a container resolve inside its root.
class TestRootDirectory : public QObject {
    Q_OBJECT

    QString path(const QString &name) const { return m_directory->filePath(name); }

    void put(const QString &name, const QByteArray &content) const
    {
        QVERIFY(makeDirectory(QFileInfo(path(name)).path()));
        QVERIFY(writeFile(path(name), content));
    }

    void link(const QString &target, const QString &name) const
    {
        QCOMPARE(symlink(qPrintable(target), qPrintable(path(name))), 0);
    }

    RootDirectory root() const { return RootDirectory::open(path("root")).value(); }

    QString outcome(const QString &name, qsizetype maxBytes = 100) const
    {
        const auto bytes = root().readFile(name, maxBytes);
        return bytes ? QString::fromLatin1(*bytes) : bytes.error().code;
    }

    std::optional<QTemporaryDir> m_directory;

private Q_SLOTS:
    void init()
    {
        m_directory.emplace();
        put("outside/passwd", "app:x:0:0");
        put("root/etc/passwd", "app:x:1000:1000");
    }

    void linksStayInside()
    {
        link(path("outside/passwd"), "root/absolute");
        link("../outside/passwd", "root/relative");
        link("/../../etc/passwd", "root/inside");
        for (const char *name : {"/absolute", "/relative", "../outside/passwd"})
            QCOMPARE(outcome(name), code::notFound);
        QCOMPARE(outcome("/inside"), "app:x:1000:1000");
    }

    void onlySmallRegularFilesAreRead()
    {
        QCOMPARE(mkfifo(qPrintable(path("root/etc/group")), 0600), 0);
        QCOMPARE(outcome("/etc/group"), code::badInput);
        QVERIFY(!root().lookUpUser("app"));
        QCOMPARE(outcome("/etc"), code::badInput);
        QCOMPARE(outcome("/etc/passwd", 5), code::limit);
    }

    void aSwappedLinkNeverLeadsOutside_data()
    {
        QTest::addColumn<bool>("isAbsolute");
        QTest::newRow("absolute") << true;
        QTest::newRow("relative") << false;
    }

    void aSwappedLinkNeverLeadsOutside()
    {
        QFETCH(bool, isAbsolute);
        constexpr int kRounds = 10'000;
        link(isAbsolute ? path("outside") : "../outside", "root/other");
        const QByteArray etc = path("root/etc").toLocal8Bit();
        const QByteArray other = path("root/other").toLocal8Bit();
        std::atomic<int> swaps = 0;
        std::atomic<bool> canSwap = true;
        const std::jthread swapper([&](const std::stop_token &stop) {
            while (!stop.stop_requested() && canSwap) {
                canSwap = renameat2(AT_FDCWD, etc, AT_FDCWD, other, RENAME_EXCHANGE) == 0;
                ++swaps;
            }
        });
        const RootDirectory container = root();
        int found = 0;
        int missed = 0;
        while (canSwap && (swaps < kRounds || found + missed < kRounds || !found || !missed)) {
            const auto user = container.lookUpUser("app");
            QVERIFY(!user || user->uid == 1000);
            ++(user ? found : missed);
        }
        QVERIFY(canSwap);
    }

    void aVolumeIsSeededFromInside()
    {
        link(path("outside"), "root/escape");
        link("/etc", "root/alias");
        link(path("outside/passwd"), "root/etc/link");
        const Layout layout{path("state"), path("run"), {}};
        Record record;
        record.id = QString(32, 'a');
        record.imageRoot = path("root");
        record.launch.mounts = {{"empty", "/escape"}, {"seeded", "/alias"}};
        QVERIFY(createData(layout, record));
        QVERIFY(createBundle(layout, record, {}));
        QVERIFY(QDir(layout.volume("empty")).isEmpty());
        QCOMPARE(QFileInfo(layout.volume("seeded") + "/passwd").size(), 15);
        QVERIFY(QFileInfo(layout.volume("seeded") + "/link").isSymLink());
        QVERIFY(removeTree(layout.volume("seeded")));
        QVERIFY(QFileInfo::exists(path("outside/passwd")));
    }
};

QD_TEST_MAIN(TestRootDirectory)
#include "tst_root_directory.moc"
