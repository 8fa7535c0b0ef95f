// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/logs/log_styles.h"
#include "console/models/common/log_window.h"
#include "tests/support/proof.h"

#include <QJsonDocument>
#include <QJsonObject>
#include <QRandomGenerator>

using namespace qd;
using namespace qd::logs;

class TestLogStyles : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void sgrSetsTheStyle()
    {
        const QList<std::pair<QString, TextStyle>> cases{
            {"31", {1}},
            {"1;92;104", {10, 12, true}},
            {"31;41;39", {-1, 1}},
            {"1;31;", {}},
            {"38;5;200;1", {200, -1, true}},
            {"48;2;1;2;3", {-1, TextStyle::kRgb | 0x010203}},
            {"38:2::1:2:3", {TextStyle::kRgb | 0x010203}},
            {"58;5;31", {}},
            {"38", {}},
            {"8", {}}};
        for (const auto &[codes, style] : cases)
            QVERIFY2(
                styledRuns("\x1b[" + codes + "mx", true).last().style == style, qPrintable(codes));
    }

    void anythingElseIsUnchanged()
    {
        const QStringList texts{
            "\x1b[2J",
            "\x1b]0;title\a",
            "\x1b[>4m",
            "\x1b[31",
            "{}",
            "{\"a\": }",
            "{\"a\":1} {}",
            "{\"a\":" + QString(500, u'[') + QString(500, u']') + "}",
            "\x1b[m" + QString(kMaxStyledLength, u'x')};
        for (const QString &text : texts)
            QCOMPARE(styledText(text, true), text);
    }

    void jsonKeepsItsOrderAndNumbers()
    {
        const QString line = "[a/b] {\"z\": 12345678901234567890, "
                             "\"msg\":\"hi\",\"z\":{\"b\":[1,2]},\"level\":\"warn\"}";
        QCOMPARE(styledText(line, true), "[a/b] WARN hi z=12345678901234567890 z={\"b\":[1,2]}");
        QCOMPARE(styledText(line, false), line);
    }

    void anyStringSurvives()
    {
        QRandomGenerator random(1);
        const QString alphabet = "\"\\{}[],: \nmé";
        for (int round = 0; round < 2000; ++round) {
            QString text;
            for (int left = random.bounded(12); left > 0; --left)
                text += alphabet[random.bounded(int(alphabet.size()))];
            const auto json =
                QJsonDocument(QJsonObject{{text, text}}).toJson(QJsonDocument::Compact);
            QCOMPARE(styledText(QString::fromUtf8(json), true), text + u'=' + text);
            QCOMPARE(styledText(QString("\x1b[%1m").arg(round % 120) + text, true), text);
        }
    }

    void theFilterMatchesWhatIsShown()
    {
        models::LogWindow window;
        for (const char *text : {"\x1b[31mid\x1b[m=1", "{\"id\":1}", "other"}) {
            JournalLine line;
            line.message = text;
            window.append({line});
        }
        window.setFilter("id=1");
        QCOMPARE(window.count(), 2);
        QCOMPARE(window.textOf(0), "id=1");
        QCOMPARE(window.textOf(1), "{\"id\":1}");
    }
};

QD_TEST_MAIN(TestLogStyles)
#include "tst_log_styles.moc"
