// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/app_transfers/upload_manifest.h"
#include "shared/os/files.h"
#include "tests/support/compose_files.h"
#include "tests/support/proof.h"
#include "tests/support/systems.h"

#include <QRandomGenerator>
#include <QTemporaryDir>

using namespace qd;
using tree::Type;

namespace {

std::string record(
    Type type, const std::string &path, const std::string &content = {},
    tree::Stamp replaces = tree::kAnyStamp)
{
    return tree::encode({{type, {0755}, {std::ssize(content), 5'000'000'000}, replaces}, path}) +
           content;
}

QString unpack(const QString &directory, const std::string &stream)
{
    tree::Unpacker unpacker({directory.toStdString(), "."});
    for (const char &byte : stream) {
        if (const auto failure = unpacker.feed({&byte, 1}))
            return QString::fromStdString(failure.message);
    }
    return {};
}

/// A read-only source ./media with these files, which all have the same stamp.
project::LocalFiles mediaWith(const QStringList &names)
{
    const std::string root = "./project/media";
    project::LocalFiles local;
    for (const QString &name : names) {
        std::string path = root + '/' + name.toStdString();
        for (Type type = Type::File; path != "./project"; type = Type::Directory) {
            local[path] = {{{type, {0644}, {1, 1}}, path}, root, false};
            path.erase(path.rfind('/'));
        }
    }
    return local;
}

QString encodedManifestOf(const project::LocalFiles &local)
{
    return project::Manifest::of(project::planUpload(local, {}, {})->after, {}, local).encode();
}

QString planAfter(const project::LocalFiles &uploaded, const project::LocalFiles &local)
{
    QStringList lines;
    for (const project::FileChange &each :
         project::describeUpload(local, project::Manifest::decode(encodedManifestOf(uploaded))))
        lines += each.text + (each.isLoss ? "!" : "");
    return lines.join(u"; ");
}

QStringList numbered(const QString &prefix, int count)
{
    QStringList names;
    for (int number = 0; number < count; ++number)
        names += prefix + QString::number(number);
    return names;
}

} // namespace

class TestUploads : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void aReplacedFileFreesNoRoom()
    {
        const tree::Entry added{{Type::File, {}, {5000}, {}}};
        const tree::Entry replaced{{Type::File, {}, {40'960}, {40'960}}};
        QCOMPARE(project::roomFor({added, added}), 4 * 4096);
        QCOMPARE(project::roomFor({added, replaced, replaced, replaced}), 32 * 4096);
    }

    void onlySmallReadOnlyFilesBecomeSecrets()
    {
        const auto project = test::convertTree(
            {{"compose.yaml", "services: {a: {build: ./app, volumes: ['./conf:/a:ro', "
                              "'./big:/b:ro', './data:/c']}}"},
             {"conf/x", "1"},
             {"data/x", "1"},
             {"big", QByteArray(2 << 20, 'x')}},
            {.transfers = true});
        QVERIFY(project && project->warnings.isEmpty());
        QStringList uploads;
        for (const compose::Upload &each : project->uploads)
            uploads += each.path + (each.isWritable ? "" : ":ro");
        QCOMPARE(uploads.join(u' '), "project/big:ro project/data");
        QCOMPARE(project->builds.value(0).arguments, QStringList("/shop/app"));
    }

    void aCutStreamLeavesTheOldFile()
    {
        const QTemporaryDir root;
        QCOMPARE(unpack(root.path(), record(Type::File, "./a", "old")), "");
        const std::string stream = record(Type::File, "./a", "newer", {3, 5'000'000'000});
        for (size_t size = 0; size <= stream.size(); ++size) {
            QCOMPARE(unpack(root.path(), stream.substr(0, size)), "");
            QCOMPARE(readOrEmpty(root.filePath("a")), size < stream.size() ? "old" : "newer");
            QCOMPARE(QDir(root.path()).entryList(QDir::Files | QDir::Hidden), QStringList("a"));
        }
        QD_NEEDS_UNIX("the receiver of uploads");
        QVERIFY(unpack(root.path(), stream).contains("was changed"));
    }

    void aDownloadStaysInItsDestination()
    {
        const QTemporaryDir root;
        QVERIFY(makeDirectory(root.filePath("in")));
        for (const std::string &stream :
             {record(Type::File, "./../x"), record(Type::File, "../x"),
              record(Type::File, root.filePath("x").toStdString()),
              record(Type::Link, "./up", "..") + record(Type::File, "./up/x"),
              record(Type::Removal, "./up")})
            QVERIFY(!unpack(root.filePath("in"), stream).isEmpty());
        QVERIFY(!QFile::exists(root.filePath("x")));
    }

    /// Files that the application has written have the size 2.
    void noHistoryReplacesTheApplicationsFiles()
    {
        for (quint32 seed = 0; seed < 200; ++seed) {
            QRandomGenerator random(seed);
            const bool applicationWrites = seed % 2 == 0;
            project::LocalFiles local;
            project::RemoteFiles remote;
            project::Ledger ledger;
            for (int64_t now = 1; now < 30; ++now) {
                const std::string path = "./project/" + std::to_string(random.bounded(6));
                if (applicationWrites && random.bounded(8) == 0)
                    remote[path] = {Type::File, {}, {2, now}};
                else
                    local[path] = {{{Type::File, {}, {1, now}}, path}, "./project"};
                const auto planned = project::planUpload(local, remote, ledger);
                QVERIFY(applicationWrites || planned);
                if (!planned)
                    continue;
                const project::UploadPlan &plan = *planned;
                int stepsUntilCrash = random.bounded(4);
                for (const tree::Entry &entry : plan.entries) {
                    if (stepsUntilCrash-- <= 0)
                        break;
                    QVERIFY(remote[entry.path].stamp == entry.replaces && entry.replaces.size != 2);
                    remote[entry.path] = entry;
                }
                const project::Ledger &stored = stepsUntilCrash > 0 ? plan.after : plan.before;
                ledger = project::decodeLedger(project::encodeLedger(stored)).value();
                QVERIFY(ledger == stored);
                if (stepsUntilCrash <= 0)
                    continue;
                for (const auto &[name, file] : local)
                    QVERIFY(remote.at(name).stamp == file.stamp || remote.at(name).stamp.size == 2);
                QVERIFY(project::planUpload(local, remote, ledger)->entries.empty());
            }
        }
    }

    void aDownloadWithMillisecondsResolvesAConflict()
    {
        const std::string path = "./project/a";
        const auto plan = [&path](int64_t here, int64_t there, const project::Ledger &ledger) {
            const project::LocalFile file{{{Type::File, {}, {1, here}}, path}};
            return project::planUpload(
                {{path, file}}, {{path, {Type::File, {}, {1, there}}}}, ledger);
        };
        QVERIFY(!plan(5'000'001, 5'000'123, {}));
        const auto copied = plan(5'000'000, 5'000'123, {});
        QVERIFY(copied && copied->entries.empty());
        const auto changedThere = plan(5'000'000, 7'000'123, copied->after);
        QVERIFY(changedThere && changedThere->entries.empty());
        QCOMPARE(plan(6'000'000, 5'000'123, copied->after)->entries.size(), 1U);
    }

    void aPlanNamesTheFiles()
    {
        const auto uploaded = mediaWith({"a", "b", "old/c"});
        QCOMPARE(planAfter(uploaded, uploaded), "");
        auto local = mediaWith({"a", "b", "new/d"});
        local["./project/media/b"].stamp.size = 2;
        QCOMPARE(
            planAfter(uploaded, local),
            "uploads ./media/new/d; replaces ./media/b; deletes ./media/old/c!");
        for (auto &each : local)
            each.second.isWritable = true;
        QCOMPARE(planAfter(uploaded, local), "uploads ./media/new/d; replaces ./media/b");
        QCOMPARE(planAfter(uploaded, {}), ""); // as for another service, or a missing disk
        QCOMPARE(
            planAfter(
                mediaWith(
                    numbered("old/", 30) << "a"
                                         << "b"),
                mediaWith({"a"})),
            "deletes ./media/b, ./media/old (30 files)!");
    }

    void aLargeDirectoryDoesNotHideTheOthers()
    {
        const auto uploaded = mediaWith(
            numbered("big/", 20'000) << "small/a"
                                     << "small/b");
        QVERIFY(encodedManifestOf(uploaded).size() < 1000);
        QCOMPARE(planAfter(uploaded, uploaded), "");
        QCOMPARE(
            planAfter(uploaded, mediaWith(numbered("big/", 19'999) << "small/a")),
            "may upload, replace or delete files in ./media/big/, which had 20000 and has 19999 "
            "here!; deletes ./media/small/b!");
        QCOMPARE(planAfter(uploaded, mediaWith({"small/a", "small/b"})), "deletes ./media/big/!");
    }

    void aDamagedManifestIsUnknown()
    {
        const auto local = mediaWith({"a"});
        for (const QString &text :
             {QString(), QString("////////"), encodedManifestOf(local).left(20)})
            QVERIFY(!project::Manifest::decode(text));
        QCOMPARE(project::describeUpload(local, {}).size(), 2);
    }

    void theLedgerKeepsItsFormat()
    {
        QByteArray stored = QByteArray::fromHex("00000001 00000003 2e2f61 00000001 68");
        for (char number = 1; number <= 7; ++number)
            stored += QByteArray(7, '\0') + number;
        const project::Ledger expected{{"./a", {{1, 2}, {3, 4}, {5, 6, 7}, "h"}}};
        QVERIFY(project::decodeLedger(stored).value() == expected);
        QVERIFY(!project::decodeLedger(stored.chopped(1)));
        QVERIFY(!project::decodeLedger(stored.replace(3, 1, "\2")));
    }
};

QD_TEST_MAIN(TestUploads)
#include "tst_uploads.moc"
