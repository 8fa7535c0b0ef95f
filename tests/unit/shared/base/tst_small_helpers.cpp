// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/invalid.h"
#include "shared/base/json_text.h"
#include "shared/base/single_shot_timer.h"
#include "shared/base/string_utils.h"
#include "tests/support/proof.h"

#include <QSignalSpy>

using namespace qd;

class TestSmallHelpers : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void requiresACondition()
    {
        QVERIFY(require(true, "no"));
        QCOMPARE(require(false, "no").error().code, code::badInput);
    }

    void writesAndReadsJson()
    {
        QCOMPARE(compactJson(QJsonObject{{"a", QJsonArray{1, 2}}}), "{\"a\":[1,2]}");
        QCOMPARE(compactJson(QJsonArray()), "[]");
        QCOMPARE(compactJson("a\n"), "\"a\\n\"");
        QCOMPARE(compactJson(QJsonValue()), "null");
        QVERIFY(parseJsonDocument("[1]")->isArray());
        QVERIFY(!parseJsonDocument({}));
        QCOMPARE(
            parseJsonDocument("{} x", "at {offset}: {reason}").error().message,
            "at 3: garbage at the end of the document");
    }

    void matchesText()
    {
        QVERIFY(matchesWhole("b", "a|b"));
        QVERIFY(!matchesWhole("ab", "a|b") && !matchesWhole("b\n", "a|b"));
        QVERIFY(isPathWithin("/a", "/a") && isPathWithin("/a/b", "/a") && isPathWithin("/a", "/"));
        QVERIFY(!isPathWithin("/ab", "/a") && !isPathWithin("/", "/a"));
    }

    void formatsNumbers()
    {
        QCOMPARE(formatSize(1536), "1.5 KiB");
        QCOMPARE(hex64(255), "00000000000000ff");
        QCOMPARE(sha256Hex("abc").left(8), "ba7816bf");
        QVERIFY(matchesWhole(randomHex(8), "[0-9a-f]{16}"));
    }

    void coalescesRequests()
    {
        int runs = 0;
        SingleShotTimer timer([&runs] { ++runs; }, 1);
        QSignalSpy fired(&timer, &QTimer::timeout);
        timer.schedule();
        const int id = timer.timerId();
        timer.schedule();
        QCOMPARE(timer.timerId(), id);
        QVERIFY(fired.wait());
        QCOMPARE(runs, 1);
        QVERIFY(!timer.isActive());
    }
};

QD_TEST_MAIN(TestSmallHelpers)
#include "tst_small_helpers.moc"
