// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QFile>
#include <QTest>

namespace qd::test {

/// Whether a test may continue after checking a time bound. A missed bound is a failure only with
/// QD_TIME_BOUNDS=1. Otherwise it is recorded, and `./qd test --full` reruns the test alone.
inline bool acceptTimeBound(bool met, const char *bound)
{
    if (met || qgetenv("QD_TIME_BOUNDS") == "1")
        return met;
    qInfo("Time bound missed (not enforced): %s", bound);
    if (qEnvironmentVariableIsEmpty("QD_MISSED_BOUNDS"))
        return true;
    QFile record(qEnvironmentVariable("QD_MISSED_BOUNDS"));
    const QByteArray line = qgetenv("QD_TEST_NAME") + '\t' + bound + '\n';
    return record.open(QIODevice::Append) && record.write(line) == line.size();
}

} // namespace qd::test

/// QVERIFY for a condition that a busy machine can violate: `QD_TIME_BOUND(elapsedMs <= 50);`.
#define QD_TIME_BOUND(condition)                                                                   \
    QVERIFY2(::qd::test::acceptTimeBound(condition, #condition), "time bound missed")
