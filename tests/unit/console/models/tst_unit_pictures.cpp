// SPDX-License-Identifier: GPL-3.0-or-later
// What graphs and start-up charts are computed from: ties, columns, critical paths. No window.
#include "console/client/api/startup_plan.h"
#include "console/client/api/unit_web.h"
#include "console/client/offline/demo_node_units.h"
#include "console/models/units/layered_layout.h"
#include "shared/base/random.h"
#include "tests/support/proof.h"

#include <QRectF>

using namespace qd;
using namespace qd::models;
using namespace qd::session;

namespace {

const QString kRequires = QStringLiteral("Requires");
const QString kWants = QStringLiteral("Wants");

UnitLinks unitOf(const char *name, const QMap<QString, QString> &links = {})
{
    UnitLinks out;
    out.name = QLatin1String(name);
    out.links = links;
    return out;
}

UnitLinks started(const char *name, qint64 beginMs, qint64 endMs, const char *after = "")
{
    UnitLinks out = unitOf(name, {{QStringLiteral("After"), QLatin1String(after)}});
    out.activatingUs = 5'000'000 + beginMs * 1'000;
    out.activeUs = endMs < 0 ? 0 : 5'000'000 + endMs * 1'000;
    return out;
}

QStringList namesOf(const QList<UnitWeb::Tie> &ties)
{
    QStringList out;
    for (const UnitWeb::Tie &tie : ties)
        out.append(tie.from + u' ' + tie.kind + u' ' + tie.to);
    return out;
}

const StartupBar *barOf(const Startup &startup, const char *name)
{
    for (const StartupBar &bar : startup.bars) {
        if (bar.name == QLatin1String(name))
            return &bar;
    }
    return nullptr;
}

/// Nothing stands on anything else, and every line that is no way back leads to the right.
void checkLayout(int nodes, const QList<GraphEdge> &edges, const GraphLayout &layout)
{
    const LayoutSpacing spacing;
    QCOMPARE(layout.boxes.size(), nodes);
    QCOMPARE(layout.routes.size(), edges.size());
    const QRectF all(QPointF(-0.01, -0.01), layout.size + QSizeF(0.02, 0.02));
    QMultiMap<int, QRectF> byColumn;
    for (int i = 0; i < nodes; ++i) {
        const QRectF box(layout.boxes.at(i), QSizeF(spacing.boxWidth, spacing.boxHeight));
        QVERIFY(all.contains(box));
        const auto others = byColumn.values(layout.columns.at(i));
        for (const QRectF &other : others)
            QVERIFY(!other.intersects(box));
        byColumn.insert(layout.columns.at(i), box);
    }
    for (const QList<QPointF> &route : layout.routes) {
        const bool isBack = !route.isEmpty() && route.last().x() < route.first().x();
        for (qsizetype i = 1; i < route.size(); ++i)
            QVERIFY(
                isBack ? route.at(i).x() <= route.at(i - 1).x()
                       : route.at(i).x() >= route.at(i - 1).x());
    }
}

} // namespace

class TestUnitPictures : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void theStrongestTieOfAPairCountsOnce()
    {
        const UnitWeb web(
            {unitOf("a", {{kRequires, QStringLiteral("c b")}, {kWants, QStringLiteral("b d")}})});
        QCOMPARE(
            namesOf(web.pulledIn(QStringLiteral("a"))),
            (QStringList{
                QStringLiteral("a Requires b"), QStringLiteral("a Requires c"),
                QStringLiteral("a Wants d")}));
        QCOMPARE(
            namesOf(web.pulledBy(QStringLiteral("d"))), QStringList(QStringLiteral("a Wants d")));
    }

    void whyAUnitIsHereIsTheShortestWay()
    {
        const UnitWeb web(
            {unitOf("default", {{kRequires, QStringLiteral("multi")}}),
             unitOf("multi", {{kWants, QStringLiteral("ssh basic")}}),
             unitOf("ssh", {{kRequires, QStringLiteral("basic")}}),
             unitOf("basic", {{kRequires, QStringLiteral("default")}})}); // a circle
        QCOMPARE(
            namesOf(web.chain(QStringLiteral("default"), QStringLiteral("basic"))),
            (QStringList{
                QStringLiteral("default Requires multi"), QStringLiteral("multi Wants basic")}));
        QVERIFY(web.chain(QStringLiteral("ssh"), QStringLiteral("nothing")).isEmpty());
        QVERIFY(web.chain(QStringLiteral("ssh"), QStringLiteral("ssh")).isEmpty());
    }

    void aPartIsLimitedInDepthAndSize()
    {
        QList<UnitLinks> all{unitOf("root", {{kWants, QStringLiteral("a b c d")}})};
        all.append(unitOf("a", {{kWants, QStringLiteral("deep")}}));
        all.append(unitOf("deep", {{kWants, QStringLiteral("deeper")}}));
        all.append(unitOf("above", {{kWants, QStringLiteral("root")}}));
        const UnitWeb web(all);
        const auto part = web.around(QStringLiteral("root"), {2, 1, 120});
        QCOMPARE(part.units.first(), QStringLiteral("root"));
        QVERIFY(part.units.contains(QStringLiteral("deep")));
        QVERIFY(part.units.contains(QStringLiteral("above")));
        QVERIFY(!part.units.contains(QStringLiteral("deeper")));
        QCOMPARE(part.ties.size(), 6);
        const auto few = web.around(QStringLiteral("root"), {2, 1, 3});
        QCOMPARE(few.units.size(), 3);
        QCOMPARE(few.left, 4);
        QCOMPARE(web.around(QStringLiteral("nothing"), {}).units.size(), 1);
    }

    void edgesLeadToTheRightAndBoxesStandApart()
    {
        const QList<GraphEdge> diamond{{0, 1}, {0, 2}, {1, 3}, {2, 3}, {0, 3}};
        const GraphLayout layout = layOut(4, diamond);
        QCOMPARE(layout.columns, (QList<int>{0, 1, 1, 2}));
        QCOMPARE(layout.routes.at(4).size(), 4); // past the column between
        checkLayout(4, diamond, layout);
    }

    void circlesAndLoopsAndNonsenseAreDrawnAsFarAsTheyGo()
    {
        const QList<GraphEdge> edges{{0, 1}, {1, 2}, {2, 0}, {1, 1}, {0, 9}, {-1, 0}};
        const GraphLayout layout = layOut(3, edges);
        checkLayout(3, edges, layout);
        QVERIFY(layout.routes.at(2).last().x() < layout.routes.at(2).first().x());
        QVERIFY(layout.routes.at(3).isEmpty());
        QVERIFY(layout.routes.at(4).isEmpty());
        QVERIFY(layOut(0, {}).boxes.isEmpty());
        QCOMPARE(layOut(1, {}).size, QSizeF(LayoutSpacing().boxWidth, LayoutSpacing().boxHeight));
    }

    void randomGraphsAreLaidOutTheSameEveryTime()
    {
        for (quint64 seed = 0; seed < 200; ++seed) {
            SeededRandom random{seed};
            const int nodes = 1 + int(random.below(40));
            QList<GraphEdge> edges;
            for (quint64 i = random.below(90); i > 0; --i)
                edges.append(
                    {int(random.below(quint64(nodes))), int(random.below(quint64(nodes)))});
            const GraphLayout layout = layOut(nodes, edges);
            checkLayout(nodes, edges, layout);
            QCOMPARE(layOut(nodes, edges).boxes, layout.boxes);
        }
    }

    void theCriticalPathGoesBackByWhatWasWaitedFor()
    {
        const Startup startup = startupOf(
            {started("fast", 0, 10), started("slow", 0, 500), started("app", 505, 700, "fast slow"),
             started("goal.target", 700, 700, "app fast"), started("much-later", 60'000, 60'001),
             unitOf("never")},
            QStringLiteral("goal.target"));
        QCOMPARE(
            startup.critical,
            (QStringList{
                QStringLiteral("slow"), QStringLiteral("app"), QStringLiteral("goal.target")}));
        QCOMPARE(startup.totalUs, 700'000);
        QCOMPARE(startup.later, 1);
        QCOMPARE(startup.bars.size(), 4);
        QCOMPARE(barOf(startup, "app")->waitedFor, QStringLiteral("slow"));
        QCOMPARE(barOf(startup, "app")->waitedUs, 5'000);
        QCOMPARE(barOf(startup, "app")->tookUs, 195'000);
        QVERIFY(!barOf(startup, "fast")->critical);
        QVERIFY(barOf(startup, "slow")->critical);
    }

    void aStartThatIsNotOverIsShownAsFarAsItIs()
    {
        const Startup startup = startupOf(
            {started("a.target", 0, 100), started("hangs", 20, -1, "a.target")},
            QStringLiteral("default.target"));
        QCOMPARE(startup.goal, QStringLiteral("a.target")); // the last that was reached
        QVERIFY(!barOf(startup, "hangs")->ended);
        QCOMPARE(barOf(startup, "hangs")->tookUs, 80'000);
        QVERIFY(barOf(startup, "hangs")->waitedFor.isEmpty()); // that one came later
        QVERIFY(startupOf({}, QStringLiteral("x")).bars.isEmpty());
    }

    void aWholeNodeMakesAPicture()
    {
        const auto engine = demo::DemoEngine::make(QStringLiteral("normal"));
        const UnitWeb web(engine.links);
        const auto part = web.around(QStringLiteral("multi-user.target"), {3, 2, 120});
        QVERIFY(part.units.size() > 20);
        QVERIFY(!web.chain(QStringLiteral("default.target"), QStringLiteral("networking.service"))
                     .isEmpty());
        const Startup startup = startupOf(engine.links, QStringLiteral("default.target"));
        QVERIFY(startup.critical.contains(QStringLiteral("networking.service")));
        QCOMPARE(startup.critical.last(), QStringLiteral("default.target"));
    }

    void spansAreWrittenShort()
    {
        QCOMPARE(spanText(0), QStringLiteral("0 ms"));
        QCOMPARE(spanText(86'400), QStringLiteral("86 ms"));
        QCOMPARE(spanText(1'412'000), QStringLiteral("1.412 s"));
        QCOMPARE(spanText(61'500'000), QStringLiteral("1 min 1.5 s"));
    }
};

QD_TEST_MAIN(TestUnitPictures)
#include "tst_unit_pictures.moc"
