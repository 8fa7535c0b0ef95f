// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/async/backoff.h"
#include "shared/async/file_worker.h"
#include "shared/async/notifier.h"
#include "shared/async/retry.h"
#include "shared/async/shared_tasks.h"
#include "tests/support/proof.h"

using namespace qd;
using namespace std::chrono_literals;

namespace {

Result<int> positive(int number)
{
    return number > 0 ? Result<int>(number) : fail(code::badInput, QString::number(number));
}

Result<int> sum(int a, int b)
{
    QD_TRY(positive(a));
    QD_TRY_ASSIGN(second, positive(b));
    return a + *second;
}

Task<int> positiveOnWorker(int number)
{
    return onWorker<int>([number](const CancelFlag &) { return positive(number); });
}

Task<int> awaitedSum(int a, int b)
{
    co_await yield();
    QD_CO_TRY(co_await positiveOnWorker(a));
    QD_CO_TRY_ASSIGN(second, co_await positiveOnWorker(b));
    co_return a + *second;
}

QString describe(const Result<int> &result)
{
    return result ? QString::number(*result) : "error " + result.error().message;
}

struct Counter {
    int value = -3;
    Task<int> add(int step) { co_return positive(value += step); }
};

} // namespace

class TestAsync : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void macrosForwardTheFirstError()
    {
        for (const auto &[a, b, expected] :
             {std::tuple(1, 2, "3"), std::tuple(-1, -2, "error -1"),
              std::tuple(1, -2, "error -2")}) {
            QCOMPARE(describe(sum(a, b)), expected);
            QString awaited;
            awaitedSum(a, b).spawn(this, [&](const auto &result) { awaited = describe(result); });
            QTRY_COMPARE(awaited, expected);
        }
    }

    void retryRepeatsUntilSuccess()
    {
        Counter counter;
        QString outcome;
        retry(1ms, &Counter::add, &counter, 1).spawn(this, [&](const auto &result) {
            outcome = describe(result);
        });
        QTRY_COMPARE(outcome, "1");
    }

    void backoffDoublesUpToItsLimit()
    {
        Backoff backoff(1s, 3s);
        for (const auto expected : {1s, 2s, 3s, 3s})
            QVERIFY(backoff.next() == expected);
        backoff.reset();
        QVERIFY(backoff.next() == 1s);
    }

    void callersShareOneTask()
    {
        Notifier first;
        Notifier second;
        SharedTasks<void> tasks;
        int finished = 0;
        for (Notifier *gate : {&first, &second})
            tasks.run("key", gate->wait()).spawn(this, [&](const auto &) { ++finished; });
        first.notify();
        QCOMPARE(finished, 2);
        QVERIFY(!tasks.isRunning("key"));
    }
};

QD_TEST_MAIN(TestAsync)
#include "tst_async.moc"
