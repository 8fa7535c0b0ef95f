// SPDX-License-Identifier: GPL-3.0-or-later
// update.conf: its syntax, the look-up order, maintenance windows, and the files of the two units.
#include "agent/update/settings/resolve.h"
#include "agent/update/settings/window.h"
#include "tests/support/proof.h"

#include <QRandomGenerator>
#include <QSaveFile>
#include <QTemporaryDir>
#include <QTimeZone>

using namespace qd;
using namespace qd::update;

namespace {

template <class T>
QString errorOf(const Result<T> &result)
{
    return result ? QString() : result.error().text();
}

ConfValues layer(const QByteArray &text)
{
    return parseConf(text, "conf").value();
}

Settings resolved(const QByteArray &text)
{
    return resolveSettings({layer(text)}, true);
}

QString nextOpen(const char *start, const char *length, const char *now, const char *zone = "UTC")
{
    QDateTime time = QDateTime::fromString(now, "yyyy-MM-dd HH:mm");
    time.setTimeZone(QTimeZone(zone));
    return Window::parse(start, length).value()->nextOpen(time).toString("yyyy-MM-dd HH:mm");
}

/// A node's directories below a temporary one.
struct ScratchNode {
    QTemporaryDir directory;
    BootRecord boot{
        .disk = "disk",
        .configDirectory = directory.filePath("etc"),
        .defaultsDirectory = directory.filePath("share")};

    void write(const QString &name, const QByteArray &content) const
    {
        QDir().mkpath(QFileInfo(directory.filePath(name)).path());
        QSaveFile file(directory.filePath(name));
        QVERIFY(file.open(QIODevice::WriteOnly) && file.write(content) >= 0 && file.commit());
    }
    QByteArray conf() const
    {
        QFile file(directory.filePath("etc/update.conf"));
        return file.open(QIODevice::ReadOnly) ? file.readAll() : QByteArray();
    }
};

} // namespace

class TestUpdateSettings : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void valuesAreUnquoted()
    {
        const ConfValues values =
            layer("\xEF\xBB\xBF"
                  "A=plain # note\r\n# comment\r\n\r\n\tB\t=\t\"x \\\" # y\" # note\r\n"
                  "export C='$a\\'\r\nD=Thu 04:00\r\nE=first\r\nE=a#b");
        QStringList texts;
        for (const ConfValue &value : values)
            texts.append(value.text);
        QCOMPARE(texts, (QStringList{"plain", "x \" # y", "$a\\", "Thu 04:00", "a#b"}));
    }

    void syntaxErrorsNameTheLine()
    {
        QCOMPARE(errorOf(parseConf("A=1\nGROUP beta", "f")), "f, line 2: expected KEY=VALUE");
        QCOMPARE(errorOf(parseConf("GROUP=\"beta", "f")), "f, line 1: GROUP: unbalanced quotes");
        QVERIFY(errorOf(parseConf(QByteArray("\xFF\xFEG\0=\0", 6), "f")).contains("UTF-16"));
        QVERIFY(parseConf(QByteArray(kMaxUpdateConfBytes, '#'), "f"));
        QCOMPARE(
            parseConf(QByteArray(kMaxUpdateConfBytes + 1, '#'), "f").error().code, code::limit);
    }

    void mergeKeepsOtherLines()
    {
        QCOMPARE(
            mergeConf(
                "# mine\r\nB=1\r\nX='y'\r\nB=2\r\nC=3", {{"A", "a b"}, {"B", "$4"}, {"C", ""}})
                .value(),
            "# mine\r\nB=\"\\$4\"\r\nX='y'\r\nA=\"a b\"\r\n");
        QVERIFY(!mergeConf({}, {{"GROUP", "a\nSERVER=http://b"}}));
    }

    void anyMergedValueIsReadBack()
    {
        const QString alphabet = QStringLiteral("ab #=\"'\\$`;\u00e9\u00a0\u2028");
        QRandomGenerator random(1);
        QByteArray text = "KEPT=1\n";
        for (int round = 0; round < 2000; ++round) {
            const QString key(QChar('A' + random.bounded(4)));
            QString value;
            for (int length = random.bounded(7); length > 0; --length)
                value += alphabet.at(random.bounded(int(alphabet.size())));
            text = mergeConf(text, {{key, value}}).value();
            QCOMPARE(layer(text).value(key).text, value);
            QCOMPARE(layer(text).value("KEPT").text, "1");
        }
    }

    void eachKeyComesFromTheFirstLayerThatSetsIt()
    {
        QD_PROVES("U80", "U89");
        QCOMPARE(resolveSettings({}, false), Settings());
        QCOMPARE(resolved("").strategy, Strategy::BestEffort);
        const Settings settings = resolveSettings(
            {layer("LOCKSMITHD_REBOOT_WINDOW_START=Thu 04:00\nGROUP="),
             layer("GROUP=0a809ab1-c01c-4a6b-8ac8-6b17cb9bae09\nREBOOT_WINDOW_START=1:00\n"
                   "REBOOT_WINDOW_LENGTH=1h\nREBOOT_STRATEGY=etcd-lock\nRATE_LIMIT=2k"),
             layer("GROUP=stable\nSERVER=http://127.0.0.1/v1/update/\nHEALTH_TIMEOUT=2m\n"
                   "REBOOT_NOTICE=0\nHEALTH_UNITS=a.service, b@1.service")},
            true);
        const Settings expected{
            .group = "0a809ab1-c01c-4a6b-8ac8-6b17cb9bae09",
            .server = "http://127.0.0.1/v1/update/",
            .rateLimit = 2048,
            .strategy = Strategy::EtcdLock,
            .windowStart = "Thu 04:00",
            .windowLength = "1h",
            .noticeSeconds = 0,
            .healthUnits = {"a.service", "b@1.service"},
            .healthTimeoutSeconds = 120};
        QCOMPARE(settings, expected);
    }

    void anInvalidValueStopsOnlyItsPart()
    {
        const Settings settings = resolved("GROUP=beta\nREBOOT_STRATEGY=never");
        QCOMPARE(settings.engineError, QString());
        QVERIFY(settings.rebootError.startsWith("conf, line 2: REBOOT_STRATEGY: invalid value"));
        for (const char *line :
             {"GROUP=a/b", "SERVER=ftp://a", "RATE_LIMIT=fast", "HEALTH_DELAY=-1",
              "HEALTH_TIMEOUT=9999h", "ALLOW_DOWNGRADE=maybe"}) {
            QVERIFY2(resolved(line).engineError.startsWith("conf, line 1: "), line);
            QCOMPARE(resolved(line).rebootError, QString());
        }
        QVERIFY(resolved("REBOOT_WINDOW_START=4:00\nREBOOT_WINDOW_LENGTH=1")
                    .rebootError.startsWith("conf, line 2: REBOOT_WINDOW_LENGTH: "));
    }

    void proxyVariablesFollowCurl()
    {
        const QByteArray base = "SERVER=https://up.example.org/\nALL_PROXY=socks5://all:1\n";
        QCOMPARE(resolved(base + "HTTP_PROXY=plain:2").proxy, "socks5://all:1");
        QCOMPARE(resolved(base + "HTTPS_PROXY=tls:3").proxy, "http://tls:3");
        for (const char *entry : {"*", "a,.example.org", "example.org", "a, UP.example.org"})
            QCOMPARE(resolved(base + "NO_PROXY=" + entry).proxy, QString());
        QCOMPARE(resolved(base + "NO_PROXY=ample.org").proxy, "socks5://all:1");
        QCOMPARE(resolved(base + "SERVER=http://10.1.2.3\nno_proxy=10.0.0.0/8").proxy, QString());
        const QString error = resolved(base + "ALL_PROXY=ftp://me:secret@a").engineError;
        QVERIFY(error.contains("ALL_PROXY") && !error.contains("secret"));
        const Settings own = resolved("HTTPS_PROXY=tls:3\nNO_PROXY=example.org");
        QCOMPARE(withServer(own, "https://up.example.com/").proxy, "http://tls:3");
        QCOMPARE(withServer(own, "https://up.example.org/").proxy, QString());
    }

    void invalidWindowsAreRejected()
    {
        QVERIFY(!Window::parse("", "").value());
        QCOMPARE(Window::parse("sun 0:05", "1.5h30s").value()->lengthSeconds, 5430);
        for (const QString pair :
             {"04:00|", "|1h", "24:00|1h", "4:60|1h", "Xyz 04:00|1h", "4|1h", "04:00|0s",
              "04:00|-1h", "04:00|60", "04:00|1d", "04:00|24h", "Mon 04:00|168h"})
            QVERIFY2(
                !Window::parse(pair.section('|', 0, 0), pair.section('|', 1)), qPrintable(pair));
    }

    void windowsOpenDailyOrWeekly()
    {
        // 2027-01-07 is a Thursday.
        QCOMPARE(nextOpen("23:00", "2h", "2027-01-07 22:59"), "2027-01-07 23:00");
        QCOMPARE(nextOpen("23:00", "2h", "2027-01-08 00:59"), "2027-01-08 00:59");
        QCOMPARE(nextOpen("23:00", "2h", "2027-01-08 01:00"), "2027-01-08 23:00");
        QCOMPARE(nextOpen("Thu 04:00", "1h", "2027-01-07 05:00"), "2027-01-14 04:00");
        QCOMPARE(nextOpen("Thu 04:00", "167h", "2027-01-14 02:59"), "2027-01-14 02:59");
        // Daylight saving time skips 02:30 on that day.
        QCOMPARE(nextOpen("02:30", "10m", "2027-03-28 00:00", "Europe/Berlin"), "2027-03-28 03:30");
    }

    void configureValidatesAndMerges()
    {
        const ScratchNode node;
        node.write("share/update.conf", "GROUP=beta\n");
        node.write("etc/update.conf", "# mine\nLOCKSMITHD_REBOOT_STRATEGY=off\n");
        const auto source = startSettings(node.boot, node.directory.path());
        QCOMPARE(errorOf(source->configure({.group = "alpha", .strategy = "reboot"})), QString());
        QCOMPARE(source->current().strategy, Strategy::Reboot);
        QVERIFY(!source->configure({.group = "edge", .strategy = "never"}));
        QVERIFY(!source->configure({.windowStart = "04:00"}));
        node.write("locksmithd.service.env", QByteArray("LOCKSMITHD_GROUP=lb\0", 20));
        QCOMPARE(source->configure({.lockGroup = "db"}).error().code, code::conflict);
        QCOMPARE(node.conf(), "# mine\nGROUP=alpha\nREBOOT_STRATEGY=reboot\n");
        QCOMPARE(errorOf(source->configure({.group = ""})), QString());
        QCOMPARE(source->current().group, "beta");
    }

    void theUnitsReloadAndStopTheirParts()
    {
        const ScratchNode node;
        QVERIFY(QDir(node.directory.path()).mkdir("units"));
        const auto source = startSettings(node.boot, node.directory.path());
        const Settings &settings = source->current();
        node.write("etc/update.conf", "SERVER=http://127.0.0.1:1/\n");
        node.write("update-engine.service.env", QByteArray("A=1\0ALL_PROXY=p:1\0", 18));
        QTRY_COMPARE_WITH_TIMEOUT(settings.proxy, "http://p:1", 60'000);
        node.write("update-engine.service.env", "stopped\n");
        QTRY_VERIFY_WITH_TIMEOUT(settings.isEngineStopped, 60'000);
        QVERIFY(!settings.isLocksmithStopped);
        QVERIFY(QFile::link("/dev/null", node.directory.filePath("units/locksmithd.service")));
        QTRY_VERIFY_WITH_TIMEOUT(settings.isLocksmithStopped, 60'000);
        node.write("etc/update.conf", "REBOOT_STRATEGY off\n");
        QVERIFY(loadSettings(node.boot, node.directory.path()).rebootError.contains("line 1"));
    }
};

QD_TEST_MAIN(TestUpdateSettings)
#include "tst_update_settings.moc"
