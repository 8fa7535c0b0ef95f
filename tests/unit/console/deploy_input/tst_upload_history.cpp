// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/uploads/history.h"

#include <QRandomGenerator>
#include <QTest>

using namespace qd;
using namespace qd::uploads;

namespace {

struct Claim {
    History history;
    QMap<QString, FileState> disk;
    qint64 nowNs = 1'798'761'600'123'456'789;

    Stamps stamps() const
    {
        return [this](const QString &path) { return disk.value(path).stamp(); };
    }
    QStringList contents() const
    {
        QStringList all;
        for (const FileState &file : disk) {
            if (file.exists())
                all += file.path + file.hash;
        }
        return all;
    }
    /// An empty text deletes the file.
    void upload(const QString &from, const QString &to, const QMap<QString, QByteArray> &files)
    {
        QList<FileChange> changes;
        for (const auto &[name, text] : files.asKeyValueRange()) {
            const QString path = "./project/" + name;
            const tree::Entry entry{
                {tree::Type::File, {}, {text.size(), ++nowNs}}, path.toStdString()};
            changes += FileChange{
                disk.value(path, {path}),
                text.isEmpty() ? FileState{path} : history.store(entry, text)};
        }
        known.insert(history.contents);
        history.contents = known;
        history.add(from, to, changes, stamps());
        history = History::decode(history.encode()).value();
        put(changes);
    }
    void put(const QList<FileChange> &changes)
    {
        for (const FileChange &change : changes)
            disk[change.after.path] = change.after;
    }

    QMap<QString, QString> known; ///< what an upload would read from the disk
};

} // namespace

class TestUploadHistory : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void eachKeptVersionComesBackAlsoAfterAnInterruption()
    {
        QRandomGenerator random(5);
        Claim claim;
        QString running = "0";
        QMap<QString, QStringList> expected{{running, {}}};
        for (int round = 1; round < 300; ++round) {
            QMap<QString, QByteArray> files;
            for (int count = 0; count < 3; ++count)
                files[QString::number(random.bounded(8))] =
                    random.bounded(4) ? QByteArray::number(round) : "";
            claim.upload(running, QString::number(round), files);
            QVERIFY(claim.history.find(running));
            expected[claim.history.current] = claim.contents();
            running =
                claim.history.versions.at(random.bounded(claim.history.versions.size())).checksum;
            claim.put(claim.history.changesFor(running, claim.stamps())
                          .value()
                          .mid(0, random.bounded(3)));
            claim.put(claim.history.changesFor(running, claim.stamps()).value());
            claim.history.current = running;
            QCOMPARE(claim.contents(), expected[running]);
        }
    }

    void whatTheApplicationWroteHoldsBackAll()
    {
        Claim claim;
        claim.upload("0", "1", {{"db", "a"}, {"wal", "a"}});
        claim.upload("1", "2", {{"db", "b"}, {"wal", "b"}});
        claim.upload("2", "3", {{"conf", "c"}});
        ++claim.disk["./project/db"].modifiedNs;
        QCOMPARE(claim.history.changesFor("2", claim.stamps()).value().size(), 1);
        QCOMPARE(claim.history.changesFor("1", claim.stamps()).error().code, code::conflict);
        claim.disk.remove("./project/db");
        QVERIFY(!claim.history.changesFor("1", claim.stamps()));
    }

    void version1OpensAndDamageIsRefused()
    {
        const QByteArray stored =
            R"({"version":1,"current":"b","contents":{"h":"eA=="},"versions":[)"
            R"({"checksum":"a","files":[{"path":"./project/f","size":-1}]},)"
            R"({"checksum":"b","files":[{"path":"./project/f","size":1,"modifiedNs":7,)"
            R"("mode":420,"user":1,"group":2,"hash":"h"}]}]})";
        QVERIFY(History::decode(stored).value().recognize(0, {1, 7}));
        const QList<QByteArrayList> edits{
            {"n\":1", "n\":2"},
            {"t\":\"b", "t\":\"c"},
            {"./project", "/etc"},
            {"eA==", ""},
            {"f\",\"size\":-", "g\",\"size\":-"}};
        for (const QByteArrayList &edit : edits)
            QVERIFY2(
                !History::decode(QByteArray(stored).replace(edit[0], edit[1])),
                edit[0].constData());
    }
};

QTEST_GUILESS_MAIN(TestUploadHistory)
#include "tst_upload_history.moc"
