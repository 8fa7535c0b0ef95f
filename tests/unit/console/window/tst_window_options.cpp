// SPDX-License-Identifier: GPL-3.0-or-later
// The console's command line: what it says, and what is wrong with it in a sentence.
#include "console/ui/window/options.h"
#include "tests/support/proof.h"

using namespace qd;

class TestWindowOptions : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void readsWhatIsSaid();
    void saysWhatIsWrong_data();
    void saysWhatIsWrong();
    void detectsHelpAndVersion();
};

void TestWindowOptions::readsWhatIsSaid()
{
    const auto plain = window::readOptions({QStringLiteral("quarterdeck")});
    QVERIFY(plain.has_value());
    QVERIFY(!plain->dark && !plain->local && plain->demoKind.isEmpty());
    QVERIFY(!plain->size && !plain->readOnly);

    const auto full = window::readOptions(
        {QStringLiteral("quarterdeck"), QStringLiteral("--config"), QStringLiteral("/tmp/c"),
         QStringLiteral("--profile"), QStringLiteral("harbour"), QStringLiteral("--theme"),
         QStringLiteral("light"), QStringLiteral("--size"), QStringLiteral("1920x1080"),
         QStringLiteral("--local"), QStringLiteral("--nodes"), QStringLiteral("5")});
    QVERIFY(full.has_value());
    QCOMPARE(full->configFolder, QStringLiteral("/tmp/c"));
    QCOMPARE(full->profiles, QStringList{"harbour"});
    QVERIFY(full->dark == false && full->local);
    QCOMPARE(full->localNodes, 5);
    QCOMPARE(full->size.value_or(QSize()), QSize(1920, 1080));

    const auto several = window::readOptions(
        {"quarterdeck", "--profile", "a", "--open", "x", "--profile", "b", "--read-only"});
    QVERIFY(several.has_value());
    QCOMPARE(several->profiles, (QStringList{"a", "b"}));
    QCOMPARE(several->captures, QStringList{"x"});
    QVERIFY(several->readOnly);

    // Pictures are of an invented cluster, whatever else is said.
    const auto pictures = window::readOptions(
        {QStringLiteral("quarterdeck"), QStringLiteral("--screenshot"), QStringLiteral("/tmp/p")});
    QVERIFY(pictures.has_value());
    QCOMPARE(pictures->demoKind, QStringLiteral("normal"));
}

void TestWindowOptions::saysWhatIsWrong_data()
{
    QTest::addColumn<QStringList>("words");
    QTest::addColumn<QString>("sentence");
    const auto row = [](const char *name, const QStringList &words, const char *sentence) {
        QTest::newRow(name) << words << QString::fromLatin1(sentence);
    };
    row("option", {QStringLiteral("--colour")}, "Unknown option 'colour'.");
    row("value", {QStringLiteral("--profile")}, "Missing value after '--profile'.");
    row("word", {QStringLiteral("harbour")}, "Unexpected argument \"harbour\". See --help.");
    row("theme", {QStringLiteral("--theme"), QStringLiteral("pink")},
        "Unknown theme \"pink\". Available: dark, light.");
    row("demo", {QStringLiteral("--demo-kind"), QStringLiteral("bogus")},
        "Unknown demo \"bogus\". Available: normal, hostile, mesh, empty, loading, failing, N, "
        "keys:N, fleet:N.");
    row("number", {QStringLiteral("--demo-kind"), QStringLiteral("keys:many")},
        "Unknown demo \"keys:many\". Available: normal, hostile, mesh, empty, loading, failing, N, "
        "keys:N, fleet:N.");
    row("size", {QStringLiteral("--size"), QStringLiteral("12")},
        "Invalid size \"12\"; expected WxH from 320x240 to 8192x8192.");
    row("huge", {QStringLiteral("--size"), QStringLiteral("99999x99999")},
        "Invalid size \"99999x99999\"; expected WxH from 320x240 to 8192x8192.");
    row("nodes", {QStringLiteral("--local"), QStringLiteral("--nodes"), QStringLiteral("0")},
        "--nodes must be from 1 to 9.");
}

void TestWindowOptions::saysWhatIsWrong()
{
    QFETCH(QStringList, words);
    QFETCH(QString, sentence);
    const auto options = window::readOptions(QStringList{QStringLiteral("quarterdeck")} + words);
    QVERIFY(!options.has_value());
    QCOMPARE(options.error().code, code::badInput);
    QCOMPARE(options.error().message, sentence);
}

void TestWindowOptions::detectsHelpAndVersion()
{
    for (const char *option : {"--help", "-h", "--version", "-v"})
        QVERIFY(window::requestsHelpOrVersion({"quarterdeck", "--demo", option}));
    QVERIFY(!window::requestsHelpOrVersion({"quarterdeck", "--demo"}));
    QVERIFY(!window::requestsHelpOrVersion({"quarterdeck", "--profile", "--help"}));
}

QD_TEST_MAIN(TestWindowOptions)
#include "tst_window_options.moc"
