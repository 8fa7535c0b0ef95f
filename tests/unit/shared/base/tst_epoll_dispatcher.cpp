// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/os/epoll_dispatcher.h"
#include "shared/os/file_descriptor.h"
#include "shared/os/timer_queue.h"

#include <QSignalSpy>
#include <QSocketNotifier>
#include <QTemporaryFile>
#include <QTest>
#include <QTimer>
#include <sys/eventfd.h>
#include <thread>

using namespace qd;
using namespace std::chrono_literals;

class TestEpollDispatcher : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void timersFireInOrderAndNeverEarly()
    {
        os::TimerQueue queue;
        const os::TimerQueue::Clock::time_point start(1'001ms);
        queue.add({1, 1'000, Qt::CoarseTimer}, this, start);
        queue.add({3, 10, Qt::PreciseTimer}, this, start);
        queue.add({2, 10, Qt::PreciseTimer}, this, start);
        QList<int> fired;
        const auto fireOnce = [&](QObject *, int id) {
            fired.append(id);
            queue.remove(id);
        };
        QCOMPARE(queue.waitMs(start + 100us), 10);
        QCOMPARE(queue.fireDue(start + 999ms, fireOnce), 2);
        QCOMPARE(queue.timersOf(this).size(), 1);
        QCOMPARE(queue.remainingMs(1, start + 999ms), 1);
        queue.fireDue(start + 1'050ms, fireOnce);
        QCOMPARE(fired, QList({3, 2, 1}));
        QCOMPARE(queue.waitMs(start), -1);
    }

    void aTimerFiresOncePerRoundAndNotInsideItself()
    {
        os::TimerQueue queue;
        const os::TimerQueue::Clock::time_point now(1s);
        queue.add({1, 0, Qt::CoarseTimer}, this, now);
        int nested = -1;
        const auto nest = [&](QObject *, int) {
            nested = queue.fireDue(now, [](QObject *, int) {});
        };
        QCOMPARE(queue.fireDue(now, nest), 1);
        QCOMPARE(nested, 0);
        QCOMPARE(queue.fireDue(now, nest), 1);
    }

    void anotherThreadEndsTheWait()
    {
        for (int i = 0; i < 500; ++i) {
            QEventLoop loop;
            const std::jthread other([&] {
                QMetaObject::invokeMethod(
                    &loop, [&] { loop.exit(7); }, Qt::QueuedConnection);
            });
            QCOMPARE(loop.exec(), 7);
        }
    }

    void aNotifierMayDeleteAnotherThatIsReady()
    {
        const std::array ready{FileDescriptor(eventfd(1, 0)), FileDescriptor(eventfd(1, 0))};
        std::array<std::unique_ptr<QSocketNotifier>, 2> notifiers;
        int activations = 0;
        for (size_t i = 0; i < 2; ++i) {
            notifiers[i] = std::make_unique<QSocketNotifier>(ready[i].get(), QSocketNotifier::Read);
            connect(notifiers[i].get(), &QSocketNotifier::activated, this, [&, i] {
                ++activations;
                notifiers[1 - i].reset();
            });
        }
        QCoreApplication::processEvents();
        QCOMPARE(activations, 1);
    }

    void aRegularFileIsAlwaysReady()
    {
        QTemporaryFile file;
        QVERIFY(file.open());
        const QSocketNotifier notifier(file.handle(), QSocketNotifier::Read);
        QVERIFY(QSignalSpy(&notifier, &QSocketNotifier::activated).wait());
    }

    void aClosedDescriptorWithADuplicateActivatesNothing()
    {
        FileDescriptor first(eventfd(1, 0));
        const int number = first.get();
        if (number < 0)
            QFAIL("eventfd failed");
        const FileDescriptor duplicate(dup(number));
        auto notifier = std::make_unique<QSocketNotifier>(number, QSocketNotifier::Read);
        QCoreApplication::processEvents();
        first.reset();
        notifier.reset();
        const FileDescriptor second(eventfd(0, 0));
        QCOMPARE(second.get(), number);
        const QSocketNotifier next(number, QSocketNotifier::Read);
        QSignalSpy spy(&next, &QSocketNotifier::activated);
        QCoreApplication::processEvents();
        QCOMPARE(spy.count(), 0);
        QCOMPARE(eventfd_write(number, 1), 0);
        QVERIFY(spy.wait());
    }
};

int main(int argc, char **argv)
{
    if (!os::installEpollDispatcher())
        return 1;
    const QCoreApplication app(argc, argv);
    TestEpollDispatcher test;
    return QTest::qExec(&test, argc, argv);
}

#include "tst_epoll_dispatcher.moc"
