// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/ui/items/sheet_row.h"

#include <QPainter>
#include <QSignalSpy>
#include <QStandardItemModel>
#include <QTest>

using namespace qd::charts;

namespace {

const QColor kFound = Qt::yellow;

/// A log in which each line says one of these, and rows of a certain width over it.
struct Log {
    explicit Log(const QStringList &messages)
    {
        QHash<int, QByteArray> roles;
        int role = Qt::UserRole;
        for (const char *name : {"time", "day", "node", "colour", "source", "priority", "message"})
            roles.insert(role++, name);
        model.setItemRoleNames(roles);
        for (const QString &message : messages) {
            auto *line = new QStandardItem; // the model's
            line->setData(message, roles.key("message"));
            line->setData(QStringLiteral("node-1"), roles.key("node"));
            line->setData(6, roles.key("priority"));
            model.appendRow(line);
        }
        sheet.setModel(&model);
        sheet.setLook(
            {{QStringLiteral("ground"), QColor(Qt::black)},
             {QStringLiteral("text"), QColor(Qt::white)},
             {QStringLiteral("found"), kFound},
             {QStringLiteral("monoFamily"), QStringLiteral("Noto Sans Mono")},
             {QStringLiteral("fontSize"), 12}});
        row.setWidth(800);
        row.setSheet(&sheet);
    }
    double heightOf(int which)
    {
        row.setRow(which);
        return row.height();
    }
    /// How many pixels of the picture have the colour of what is searched for.
    int found()
    {
        QImage picture(row.size().toSize(), QImage::Format_RGB32);
        QPainter painter(&picture);
        row.paint(&painter);
        int count = 0;
        for (int y = 0; y < picture.height(); ++y) {
            for (int x = 0; x < picture.width(); ++x)
                count += picture.pixelColor(x, y) == kFound ? 1 : 0;
        }
        return count;
    }

    QStandardItemModel model;
    LogSheet sheet;
    SheetRow row;
};

} // namespace

class TestSheetRow : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void aRowIsAsHighAsItsMessageIsLong()
    {
        const QString word = QStringLiteral("some words ");
        Log log(
            {word, word.repeated(20), word.repeated(1'000), word.repeated(5'000),
             QStringLiteral("one\ntwo\nthree")});
        const double one = log.heightOf(0);
        QVERIFY(one >= 20);
        QVERIFY(log.heightOf(1) > one * 2);
        QVERIFY(log.heightOf(4) > one * 2);
        // A very long one is cut.
        QVERIFY(log.heightOf(2) > one * 10);
        QCOMPARE(log.heightOf(3), log.heightOf(2));
        log.sheet.setProperty("wrap", false);
        for (int row = 0; row < log.model.rowCount(); ++row)
            QCOMPARE(log.heightOf(row), one);
    }

    void whatIsSearchedForIsMarked()
    {
        Log log({QStringLiteral("a Slow query"), QStringLiteral("a quick one")});
        log.row.setRow(0);
        QCOMPARE(log.found(), 0);
        log.sheet.setPattern(QStringLiteral("slow"));
        QVERIFY(log.found() > 100);
        log.row.setRow(1);
        QCOMPARE(log.found(), 0);
        log.sheet.setPattern(QStringLiteral("quick("));
        QCOMPARE(log.found(), 0);
        log.sheet.setPattern(QStringLiteral("Quick"));
        QCOMPARE(log.found(), 0);
    }

    void aRowThatOnlyMovesIsNotPaintedAnew()
    {
        Log log({QStringLiteral("first"), QStringLiteral("second")});
        log.row.setRow(1);
        QCOMPARE(log.row.spoken(), QStringLiteral(" node-1 : second"));
        const QSignalSpy told(&log.row, &SheetRow::lineChanged);
        log.model.insertRow(0, log.model.item(0)->clone());
        log.row.setRow(2);
        QCOMPARE(told.size(), 0);
        log.row.setRow(0);
        QCOMPARE(told.size(), 1);
    }
};

QTEST_MAIN(TestSheetRow)
#include "tst_sheet_row.moc"
