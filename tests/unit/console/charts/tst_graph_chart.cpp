// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/ui/charts/graph_chart.h"

#include <QTest>

using namespace qd::charts;

namespace {

constexpr double kBoxWidth = 200;
constexpr double kStep = 270;

/// Boxes in a row, the root first in the list.
QVariantList rowOf(int boxes, int root)
{
    QVariantList out;
    for (int i = 0; i < boxes; ++i)
        out.insert(
            i == root ? 0 : out.size(), QVariantMap{
                                            {QStringLiteral("name"), QString::number(i)},
                                            {QStringLiteral("x"), i * kStep},
                                            {QStringLiteral("y"), 0},
                                            {QStringLiteral("width"), kBoxWidth},
                                            {QStringLiteral("height"), 30}});
    return out;
}

} // namespace

/// Where the picture of a graph lies in its window.
class TestGraphChart : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void noNameIsCutAtTheLeft()
    {
        for (const int boxes : {2, 3, 6}) {
            for (const int root : {0, 1, boxes - 1}) {
                for (const double width : {320.0, 450.0, 616.0, 1100.0}) {
                    GraphChart chart;
                    chart.setSize({width, 300});
                    chart.setBoxes(rowOf(boxes, root));
                    chart.setProperty("extent", QSizeF(boxes * kStep, 30));
                    chart.fit();
                    const QString about =
                        QStringLiteral("%1 of %2 in %3").arg(root).arg(boxes).arg(width);
                    QVERIFY2(chart.nameAt(1, 150).isEmpty(), qPrintable(about));
                    const auto isThere = [&chart, width](int box) {
                        int seen = 0;
                        for (int x = 0; x < int(width); ++x)
                            seen += chart.nameAt(x, 150) == QString::number(box) ? 1 : 0;
                        return seen >= int(kBoxWidth * chart.zoom()) - 1;
                    };
                    QVERIFY2(isThere(root), qPrintable(about));
                }
            }
        }
    }
};

QTEST_MAIN(TestGraphChart)
#include "tst_graph_chart.moc"
