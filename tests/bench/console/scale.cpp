// SPDX-License-Identifier: GPL-3.0-or-later
#include "scale.h"

#include "console/models/clusters/demo_connector.h"
#include "console/models/pods/pods_model.h"
#include "console/ui/window/stage.h"
#include "fixture_agent.h"
#include "frame_meter.h"

#include <QElapsedTimer>
#include <QEventLoop>
#include <QQuickWindow>
#include <QTest>
#include <cstdio>

namespace qd::bench {
namespace {

constexpr int kChangingMs = 5000;

double processCpuSeconds()
{
    return double(std::clock()) / CLOCKS_PER_SEC;
}

/// Reports the time until the table has its first and all of its rows, then frames and memory.
int measureTable(
    const char *what, window::Stage &stage, models::LiveTable &table, int rows,
    const std::function<void()> &connect)
{
    FrameMeter meter(stage.window());
    (void)meter.measure([] {});
    const double bare = residentMiB();
    const double cpu = processCpuSeconds();
    QElapsedTimer clock;
    clock.start();
    qint64 firstMs = -1;
    {
        QEventLoop loop;
        QTimer::singleShot(std::chrono::minutes(2), &loop, &QEventLoop::quit);
        QObject::connect(&table, &models::LiveTable::applied, &loop, [&] {
            firstMs = firstMs < 0 && table.count() > 0 ? clock.elapsed() : firstMs;
            if (table.count() == rows)
                loop.quit();
        });
        connect();
        loop.exec();
    }
    if (table.count() != rows) {
        fprintf(stderr, "Only %d of %d %s arrived.\n", table.count(), rows, what);
        return 1;
    }
    (void)meter.measure([] {});
    printf(
        "%d %s: first rows after %.2f s, all shown after %.2f s (cpu %.2f s)\n", rows, what,
        double(firstMs) / 1000, double(clock.elapsed()) / 1000, processCpuSeconds() - cpu);
    QList<Cost> costs;
    int batches = 0;
    const QObject context;
    QObject::connect(&table, &models::LiveTable::applied, &context, [&batches] { ++batches; });
    for (clock.restart(); clock.elapsed() < kChangingMs;)
        costs.append(meter.measure([] {}));
    printf("%s\n", qPrintable(summary(QStringLiteral("  frame, 1,000 changes/s"), costs)));
    costs.clear();
    for (const char *text : {"a", "", "7", "77", "", "node-1", "", "nothing", ""})
        costs.append(meter.measure([&] { table.setFilter(text); }));
    printf("%s\n", qPrintable(summary(QStringLiteral("  new filter"), costs)));
    printf("  memory: %.0f MiB before, %.0f MiB with the %s\n", bare, residentMiB(), what);
    return batches > 0 ? 0 : 1;
}

} // namespace

int measureStart()
{
    demo::DemoConnector connector(QStringLiteral("normal"));
    window::Stage stage(connector, connector.clock());
    if (!stage.open(true, QSize(1280, 800)))
        return 1;
    (void)FrameMeter(stage.window()).measure([] {});
    const qint64 started = qEnvironmentVariable("QD_BENCH_STARTED").toLongLong();
    printf(
        "first frame %lld ms after process start (cpu %.0f ms)\n",
        started > 0 ? QDateTime::currentMSecsSinceEpoch() - started : -1,
        processCpuSeconds() * 1000);
    return 0;
}

int measureChangingUnits(int units)
{
    FixtureAgent agent(QStringLiteral("units:%1,changes:1000").arg(units));
    const SystemClock clock;
    window::Stage stage(agent, clock);
    const auto ready = agent.start().and_then([&] { return stage.open(true, QSize(1280, 800)); });
    if (!ready) {
        fprintf(stderr, "%s\n", qPrintable(ready.error().text()));
        return 1;
    }
    const int status = measureTable("units", stage, *stage.session().units(), units, [&stage] {
        stage.session().connectTo(QStringLiteral("bench"));
        stage.go(QStringLiteral("units"));
    });
    stage.go(QStringLiteral("overview"));
    FrameMeter meter(stage.window());
    QTest::qWait(1500); // its first frames lay out the page
    QList<Cost> costs;
    for (const QDeadlineTimer end(kChangingMs); !end.hasExpired();)
        costs.append(meter.measure([] {}));
    printf("%s\n", qPrintable(summary(QStringLiteral("  frame, Overview"), costs)));
    return status;
}

int measureChangingPods(int pods, const QString &kubeconfig)
{
    demo::DemoConnector connector(QStringLiteral("normal"));
    window::Stage stage(connector, connector.clock());
    if (!stage.open(true, QSize(1280, 800)))
        return 1;
    // The namespace is empty, so the clock starts when the user chooses all namespaces.
    fputs(qPrintable(stage.clusters().openKubeconfig(kubeconfig, "bench", {}, "empty")), stderr);
    stage.go(QStringLiteral("pods"));
    models::PodsModel *model = nullptr;
    (void)QTest::qWaitFor([&] {
        const QObject *const view = stage.item(QStringLiteral("pods"));
        model = view ? view->findChild<models::PodsModel *>() : nullptr;
        return model != nullptr;
    });
    if (!model)
        return 1;
    model->setSection(QStringLiteral("pods"));
    return measureTable("pods", stage, *model->table(), pods, [&] { model->setNamespace({}); });
}

} // namespace qd::bench
