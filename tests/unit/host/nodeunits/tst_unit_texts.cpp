// SPDX-License-Identifier: GPL-3.0-or-later
// The files of a node's units: where an edit goes, and that it never goes over another's.
#include "agent/host/nodeunits/mount_use.h"
#include "agent/host/nodeunits/unit_texts.h"
#include "tests/support/proof.h"

#include <QDir>
#include <QTemporaryDir>

using namespace qd;
using namespace qd::nodeunits;

namespace {

QString s(const char *text)
{
    return QString::fromUtf8(text);
}

} // namespace

class TestUnitTexts : public QObject {
    Q_OBJECT
    QTemporaryDir m_folder;

private Q_SLOTS:
    void anEditGoesWhereSystemctlPutsIt()
    {
        // As systemd 252 tells its UnitPath.
        QCOMPARE(
            administratorsFolder(
                {s("/etc/systemd/system.control"), s("/run/systemd/system.control"),
                 s("/run/systemd/transient"), s("/etc/systemd/system"),
                 s("/etc/systemd/system.attached"), s("/lib/systemd/system")}),
            s("/etc/systemd/system"));
        QVERIFY(administratorsFolder({s("/run/systemd/system")}).isEmpty());
        QCOMPARE(
            overridePath(s("/etc/systemd/system"), s("a.service")),
            s("/etc/systemd/system/a.service.d/override.conf"));
    }

    void aFileIsWrittenOnlyOverWhatWasSeen()
    {
        const QString path = overridePath(m_folder.path(), s("a.service"));
        const auto first = writeText(path, s("[Service]\nNice=1\n"), {});
        QVERIFY(first.has_value());
        QCOMPARE(first->text, s("[Service]\nNice=1\n"));
        QCOMPARE(first->sum.size(), 64);
        const auto blind = writeText(path, s("[Service]\nNice=2\n"), {});
        QCOMPARE(blind.error().code, code::conflict);
        QCOMPARE(readText(path)->text, first->text);
        const auto second = writeText(path, s("[Service]\nNice=2\n"), first->sum);
        QVERIFY(second.has_value());
        QCOMPARE(
            QDir(m_folder.path()).entryList({s("*.#*")}, QDir::Files | QDir::Hidden).size(), 0);
        const auto none = writeText(path, s("\n"), second->sum);
        QVERIFY(none.has_value());
        QVERIFY(none->sum.isEmpty());
        QVERIFY(!QDir(m_folder.filePath(s("a.service.d"))).exists());
    }

    void whatALinkLeadsToIsNotWritten()
    {
        const QString shipped = m_folder.filePath(s("shipped"));
        QFile file(shipped);
        QVERIFY(file.open(QIODevice::WriteOnly));
        file.write("theirs\n");
        file.close();
        const QString path = m_folder.filePath(s("b.service"));
        QVERIFY(QFile::link(shipped, path));
        QVERIFY(writeText(path, s("mine\n"), readText(path)->sum).has_value());
        QCOMPARE(readText(shipped)->text, s("theirs\n"));
        QCOMPARE(readText(path)->text, s("mine\n"));
    }

    void aUnitIsItsFileAndItsDropIns()
    {
        const QString path = m_folder.filePath(s("c.conf"));
        QVERIFY(writeText(path, s("x\n"), {}).has_value());
        const auto all =
            readTexts({{s("FragmentPath"), shippedPath()}, {s("DropInPaths"), QStringList{path}}});
        QVERIFY(all.has_value());
        QCOMPARE(all->size(), 2);
        QCOMPARE(all->at(1).text, s("x\n"));
        QVERIFY(all->at(0).sum.isEmpty()); // it is gone
    }

    void onlyWhatAnswersForSureIsMeasured()
    {
        NodeUnit root;
        root.where = s("/");
        root.fileSystem = s("nfs4");
        measure(root);
        QCOMPARE(root.size, 0);
        root.fileSystem = s("ext4");
        measure(root);
        QVERIFY(root.size > 0 && root.used <= root.size);
        QVERIFY(mayNotAnswer(s("fuse.sshfs")));
    }

private:
    QString shippedPath() const { return m_folder.filePath(s("gone.service")); }
};

QD_TEST_MAIN(TestUnitTexts)
#include "tst_unit_texts.moc"
