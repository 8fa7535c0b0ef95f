// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/options/go_duration.h"
#include "tests/support/proof.h"

using qd::options::parseGoDurationMs;

class TestGoDuration : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void addsTheParts()
    {
        QCOMPARE(parseGoDurationMs("1h30m").value_or(-1), 5'400'000.0);
        QCOMPARE(parseGoDurationMs(".5s1.ms").value_or(-1), 501.0);
        QCOMPARE(parseGoDurationMs("500us250µs250000ns").value_or(-1), 1.0);
        QCOMPARE(parseGoDurationMs("0s").value_or(-1), 0.0);
    }

    void rejectsOtherText()
    {
        for (const char *text : {"", "0", "s", ".s", "-1s", "1d", " 1s", "1s\n", "1234567890s"})
            QVERIFY2(!parseGoDurationMs(text), text);
    }
};

QD_TEST_MAIN(TestGoDuration)
#include "tst_go_duration.moc"
