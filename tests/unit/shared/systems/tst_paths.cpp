// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/compose/host.h"
#include "shared/os/paths.h"
#include "shared/os/utf16.h"
#include "tests/support/proof.h"

#include <QRandomGenerator>

using namespace qd;

namespace {

QString randomName(QRandomGenerator &random)
{
    const QStringList pieces =
        QString("CON|nul|COM|1|²|.|..| |\\|/|:|C:|*|\n|a|数|%|CONIN$").split(u'|');
    QString name;
    for (int i = random.bounded(1, 5); i > 0; --i)
        name += pieces[random.bounded(int(pieces.size()))];
    return name;
}

compose::Files filesOf(const QMap<QString, QByteArray> &contents)
{
    const auto info = [contents](const QString &path) {
        return compose::FileInfo{
            contents.contains(path), false, os::looksExecutable(path, contents[path])};
    };
    return {info, {}, [contents](const QString &path, qsizetype) { return contents[path]; }};
}

} // namespace

class TestPaths : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void pathsAreJoinedAsOnTheirSystem()
    {
        const QList<QStringList> rows{
            {"C:/a", R"(.\b\..\数)", "C:/a/数"},
            {R"(c:\a)", "../../..", "C:/"},
            {"C:/a", R"(d:\x\)", "D:/x"},
            {"C:/a", R"(\x)", "C:/x"},
            {"C:/a", R"(\\nas\home\..\x)", "//nas/home/x"},
            {"C:/a", "//var/run/docker.sock", "/var/run/docker.sock"},
            {"//nas/home/a", "//nas/home/a/b", "//nas/home/a/b"},
            {"/", R"(..\x)", R"(/..\x)"},
            {"/a", "C:/x", "/a/C:/x"}};
        for (const QStringList &row : rows)
            QCOMPARE(os::joinPath(row[0], row[1]), row[2]);
        QCOMPARE(os::relativePath("C:/Shop", "c:/shop/Data"), "Data");
        QCOMPARE(os::splitMount("C:/a", R"(D:\x:/x:ro)"), QStringList({R"(D:\x)", "/x", "ro"}));
        QCOMPARE(os::splitMount("C:/a", "d:/x:ro"), QStringList({"d", "/x", "ro"}));
    }

    void relativePathInvertsJoinPath()
    {
        QRandomGenerator random(1);
        const auto randomPath = [&random] {
            QString path = random.bounded(3) > 0 ? "C:/" : "D:/";
            for (int i = random.bounded(4); i > 0; --i)
                path = os::joinPath(path, QString::number(random.bounded(2)));
            return path;
        };
        for (int i = 0; i < 1'000; ++i) {
            const QString directory = randomPath();
            const QString path = randomPath();
            QCOMPARE(os::joinPath(directory, os::relativePath(directory, path)), path);
        }
    }

    void aContainersNameBecomesOneOrdinaryFile()
    {
        const QMap<QString, QString> names{
            {R"(..\x)", "..%5Cx"}, {"CON", "%43ON"},       {"nul .txt", "%6Eul .txt"},
            {"COM²", "%43OM²"},    {"a:b", "a%3Ab"},       {"..", ".%2E"},
            {"a ", "a%20"},        {"console", "console"}, {".数 1%", ".数 1%"}};
        for (const auto &[given, saved] : names.asKeyValueRange())
            QCOMPARE(os::windowsFileName(given), saved);
        QRandomGenerator random(1);
        for (int i = 0; i < 5'000; ++i) {
            const QString name = os::windowsFileName(randomName(random));
            QCOMPARE(os::windowsFileName(name), name);
            QCOMPARE(os::joinPath("C:/to", name), "C:/to/" + name);
            QVERIFY(!name.contains(u'/') && !name.contains(u':') && !name.endsWith(u'.'));
            QVERIFY(
                !QStringList({"con", "nul", "com1"})
                     .contains(name.section(u'.', 0, 0).trimmed().toLower()) ||
                name.startsWith(u' '));
        }
        for (const char *path : {"C:/a/NUL", "C:/a:b", "C:/a./b", "//nas/a", "C:a", "C:/a/../b"})
            QVERIFY2(!os::isPlainWindowsPath(path), path);
    }

    void damagedUtf16IsNotConverted()
    {
        QCOMPARE(os::fromMarkedUtf16(QByteArray::fromHex("feff6570")), "数");
        for (const char *hex : {"fffe61", "fffe00d86100", "fffe000061000000", "6100"})
            QCOMPARE(os::fromMarkedUtf16(QByteArray::fromHex(hex)).toHex(), hex);
    }

    void aProjectFromWindowsConvertsOnAnySystem()
    {
        const QString text =
            "services:\r\n  a:\r\n    image: i\r\n    volumes:\r\n"
            "    - .\\run.sh:/run.sh\r\n    - c:\\shop\\数:/a\r\n    - D:\\media:/b\r\n"
            "    - ~\\x:/c\r\n    - /srv:/d\r\n";
        const QByteArray wide =
            QStringEncoder(QStringEncoder::Utf16LE, QStringEncoder::Flag::WriteBom)(text);
        const auto files =
            filesOf({{"C:/Shop/compose.yaml", wide}, {"C:/Shop/run.sh", "#!/bin/sh\r\n"}});
        compose::Options options{.directory = "C:/Shop/below", .transfers = true};
        options.environment["USERPROFILE"] = R"(C:\Users\me)";
        const auto project = compose::convert(options, files);
        QVERIFY2(project, qPrintable(project ? "" : project.error().text()));
        QStringList paths;
        for (const compose::Upload &upload : project->uploads) {
            paths += upload.path;
            QCOMPARE(
                compose::localPathOf(project->directory, upload.path).toLower(),
                upload.source.toLower());
        }
        paths.sort();
        QCOMPARE(
            paths.join(u' '), "project/_parent/Users/me/x project/_parent/_parent/D:/media "
                              "project/run.sh project/数");
        QVERIFY(project->warnings.value(0).message.startsWith("run.sh has CRLF"));
        options.directory = "C:/";
        QVERIFY(!compose::convert(options, files));
    }

    void oneDirectoryHasOneSpellingOnWindows()
    {
        const auto errorOf = [](const QString &directory, const QByteArray &source) {
            const QByteArray text =
                "services: {a: {image: a, volumes: ['./data:/d']}, b: {image: b, volumes: ['" +
                source + ":/d']}}";
            const auto project = compose::convert(
                {.directory = directory, .transfers = true},
                filesOf({{directory + "/compose.yaml", text}}));
            return project ? QString() : project.error().text();
        };
        QVERIFY(errorOf("C:/Shop", "./Data").contains("has data for Data"));
        QVERIFY(errorOf("C:/Shop", "./DATA/logs").contains("has data for DATA"));
        QCOMPARE(errorOf("C:/Shop", "./data/Logs"), "");
        QCOMPARE(errorOf("/shop", "./Data"), "");
    }
};

QD_TEST_MAIN(TestPaths)
#include "tst_paths.moc"
