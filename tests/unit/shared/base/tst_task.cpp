// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/async/task.h"
#include "tests/support/proof.h"

#include <QPromise>
#include <QScopeGuard>
#include <thread>

using namespace qd;

namespace {

/// A callback API that the test completes, and a record of what the tasks did.
struct Fixture {
    std::function<void(const Result<int> &)> pending;
    std::function<void()> afterFirstStep;
    QStringList events;
    std::unique_ptr<QObject> owner = std::make_unique<QObject>();

    Task<int> request()
    {
        return fromCallback<int>([this](const auto &done) {
            events.append("request");
            pending = done;
        });
    }
    void reply(const Result<int> &result) { std::exchange(pending, nullptr)(result); }

    Task<int> sumOfTwo()
    {
        const auto cleanup = qScopeGuard([this] { events.append("cleanup"); });
        const auto first = co_await request();
        if (!first)
            co_return fail(first.error().during("first step"));
        if (afterFirstStep)
            afterFirstStep();
        const auto second = co_await request();
        co_return second ? Result<int>(*first + *second) : second;
    }

    TaskHandle spawn(Task<int> task)
    {
        return std::move(task).spawn(owner.get(), [this](const Result<int> &result) {
            events.append(result ? QString::number(*result) : result.error().text());
        });
    }
};

Task<int> immediately(int value)
{
    return fromCallback<int>([value](const auto &done) {
        done(value);
        done(-1); // must be ignored
    });
}

Task<int> countTo(int limit)
{
    int sum = 0;
    while (sum < limit) {
        const auto step = co_await immediately(1);
        sum += *step;
    }
    co_return sum;
}

Task<std::unique_ptr<int>> boxed(std::shared_ptr<int> value)
{
    co_await sleepFor(std::chrono::milliseconds(1));
    co_return std::make_unique<int>(*value);
}

Task<int> unboxed(std::shared_ptr<int> value)
{
    const auto box = co_await boxed(value);
    co_return **box;
}

} // namespace

class TestTask : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void stepsRunInOrder()
    {
        Fixture f;
        const TaskHandle handle = f.spawn(f.sumOfTwo());
        f.reply(1);
        QVERIFY(handle.isRunning());
        f.reply(2);
        QVERIFY(!handle.isRunning());
        handle.cancel();
        QCOMPARE(f.events, (QStringList{"request", "request", "cleanup", "3"}));
    }

    void errorsAreValues()
    {
        Fixture f;
        f.spawn(f.sumOfTwo());
        f.reply(fail(code::io, "disk full"));
        QCOMPARE(f.events, (QStringList{"request", "cleanup", "first step: disk full"}));
    }

    void taskThatIsNeverStartedDoesNothing()
    {
        Fixture f;
        const auto value = std::make_shared<int>(1);
        (void)f.sumOfTwo();
        (void)unboxed(value);
        QVERIFY(f.events.isEmpty());
        QCOMPARE(value.use_count(), 1);
    }

    void synchronousStepsDoNotGrowTheStack()
    {
        Fixture f;
        QVERIFY(!f.spawn(countTo(200'000)).isRunning());
        QCOMPARE(f.events, QStringList{"200000"});
    }

    void destroyingTheOwnerCancels()
    {
        Fixture f;
        const TaskHandle handle = f.spawn(f.sumOfTwo());
        f.owner.reset();
        QVERIFY(!handle.isRunning());
        QCOMPARE(f.events, (QStringList{"request", "cleanup"}));
        f.reply(1);
        QCOMPARE(f.events.size(), 2);
    }

    void handleCancels()
    {
        Fixture f;
        f.spawn(f.sumOfTwo()).cancel();
        f.reply(1);
        QCOMPARE(f.events, (QStringList{"request", "cleanup"}));
    }

    void taskThatDestroysItsOwnerStopsAtTheNextAwait()
    {
        Fixture f;
        f.afterFirstStep = [&f] {
            f.owner.reset();
            f.events.append("still running");
        };
        f.spawn(f.sumOfTwo());
        f.reply(1);
        QCOMPARE(f.events, (QStringList{"request", "still running", "cleanup"}));
    }

    void doneHandlerMayDestroyTheOwner()
    {
        Fixture f;
        f.request().spawn(f.owner.get(), [&f](const Result<int> &) { f.owner.reset(); });
        f.reply(1);
        QVERIFY(!f.owner);
    }

    void framesAreReleasedExactlyOnce()
    {
        Fixture f;
        const auto value = std::make_shared<int>(5);
        f.spawn(unboxed(value)).cancel();
        QCOMPARE(value.use_count(), 1);
        f.spawn(unboxed(value));
        QTRY_COMPARE(f.events, QStringList{"5"});
        QCOMPARE(value.use_count(), 1);
    }

    void futureMayFinishOnAnotherThread()
    {
        Fixture f;
        QPromise<Result<int>> promise;
        promise.start();
        f.spawn(fromFuture(promise.future()));
        f.spawn(fromFuture(promise.future())).cancel();
        std::thread([&promise] {
            promise.addResult(Result<int>(4));
            promise.finish();
        }).join();
        QVERIFY(f.events.isEmpty());
        QTRY_COMPARE(f.events, QStringList{"4"});
        f.spawn(fromFuture(promise.future())); // already finished
        QCOMPARE(f.events, (QStringList{"4", "4"}));
    }

    void abandonedFutureIsAnError()
    {
        Fixture f;
        {
            QPromise<Result<int>> promise;
            promise.start();
            f.spawn(fromFuture(promise.future()));
        }
        QTRY_COMPARE(f.events, QStringList{"The operation was cancelled"});
    }
};

QD_TEST_MAIN(TestTask)
#include "tst_task.moc"
