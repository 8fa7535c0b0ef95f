// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/native/instance.h"
#include "shared/async/async.h"
#include "tests/support/proof.h"

#include <QDir>
#include <QSemaphore>
#include <QTemporaryDir>
#include <QTest>

using namespace qd;
using namespace qd::nativeruntime;

namespace {

struct EventCounter final : control::EventSink {
    void record(ClusterEvent) override { ++count; }
    int count = 0;
};

} // namespace

class TestNativeCancellation : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void aCancelledCreationIsUndone()
    {
        const QTemporaryDir directory;
        const Layout layout{directory.filePath("state"), directory.filePath("run"), {}};
        const SystemClock clock;
        EventCounter events;
        Services services{
            layout, clock, events, ContainerUnits(directory.filePath("engine")), {}, QThreadPool()};
        Record record;
        record.id = QString(32, 'a');
        record.imageRoot = directory.path();
        Instance instance(services, record);
        QObject operations;
        auto caller = std::make_shared<bool>();
        // Holds the only worker, so that the cancellation comes during the creation.
        services.workers.setMaxThreadCount(1);
        QSemaphore cancelled;
        services.workers.start([&cancelled] { cancelled.acquire(); });
        bool hasResponded = false;
        const TaskHandle request =
            shielded(&operations, instance.create(caller, false))
                .spawn(this, [&hasResponded](const Result<void> &) { hasResponded = true; });
        request.cancel();
        caller.reset();
        cancelled.release();
        QTRY_VERIFY_WITH_TIMEOUT(instance.isRemoved(), 60'000);
        QVERIFY(QDir(layout.containers()).exists());
        QVERIFY(QDir(layout.containers()).isEmpty());
        QVERIFY(!hasResponded);
        QCOMPARE(events.count, 0);
    }
};

QD_TEST_MAIN(TestNativeCancellation)
#include "tst_native_cancellation.moc"
