// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/ui/terminal/colours.h"
#include "console/ui/terminal/screen.h"
#include "tests/support/proof.h"

#include <QRandomGenerator>

using namespace qd;
using namespace qd::terminal;

namespace {

QString rowText(const Screen &screen, int row)
{
    const qint64 line = screen.screenLine() + row;
    return screen.text({line, 0}, {line, screen.size().columns});
}

QByteArray pressed(Screen &screen, int key, int modifiers = 0, const QString &text = {})
{
    screen.press(key, modifiers, text);
    return screen.takeOutput();
}

QByteArray lines(int from, int count)
{
    QByteArray out;
    for (int i = 0; i < count; ++i)
        out += "line " + QByteArray::number(from + i) + "\r\n";
    return out;
}

} // namespace

class TestTerminalScreen : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void coloursAndStylesMakeRuns()
    {
        Screen screen;
        screen.write("plain \x1b[1;4;31mred\x1b[0m\x1b[38;5;208m#\x1b[48;2;1;2;3m!\x1b[m end");
        const Line &line = screen.line(screen.screenLine());
        QCOMPARE(line.size(), size_t(5));
        QCOMPARE(line[0].text, QStringLiteral("plain "));
        QCOMPARE(line[0].style, Style());
        QCOMPARE(line[1].column, 6);
        QVERIFY(line[1].style.bold && line[1].style.underlined);
        QCOMPARE(line[1].style.ink, (Colour{Colour::Kind::Palette, 1}));
        QCOMPARE(line[2].style.ink, (Colour{Colour::Kind::Palette, 208}));
        QCOMPARE(line[3].style.ground, (Colour{Colour::Kind::Exact, 1, 2, 3}));
        QCOMPARE(line[4].text, QStringLiteral(" end"));
    }

    void wideLettersTakeTwoColumns()
    {
        Screen screen;
        screen.write("a数据🚀b e\u0301 |");
        const Line &line = screen.line(screen.screenLine());
        QCOMPARE(line[1].text, QStringLiteral("数"));
        QCOMPARE(line[1].width, 2);
        QCOMPARE(line[2].column, 3);
        QCOMPARE(rowText(screen, 0), QStringLiteral("a数据🚀b e\u0301 |"));
        QCOMPARE(screen.cursor().column, 12);
    }

    void whatLeavesTheScreenIsKept()
    {
        Screen screen({20, 5});
        screen.write(lines(1, 30));
        QCOMPARE(screen.screenLine(), 26); // the cursor is in an empty line below the last
        QCOMPARE(rowText(screen, 0), QStringLiteral("line 27"));
        QCOMPARE(screen.text({0, 0}, {1, 20}), QStringLiteral("line 1\nline 2"));
        QCOMPARE(screen.text({0, 5}, {1, 4}), QStringLiteral("1\nline"));
        // It comes back where there is room for it.
        screen.resize({20, 8});
        QCOMPARE(screen.screenLine(), 23);
        QCOMPARE(rowText(screen, 0), QStringLiteral("line 24"));
        QCOMPARE(rowText(screen, 6), QStringLiteral("line 30"));
        screen.write(lines(31, int(Screen::kMostHistory) + 100));
        QCOMPARE(screen.screenLine() - screen.firstLine(), Screen::kMostHistory);
        QCOMPARE(screen.line(0).size(), size_t(0)); // forgotten
        QVERIFY(screen.text({0, 0}, {screen.firstLine(), 20}).startsWith(QStringLiteral("line ")));
    }

    void aLineThatIsFullGoesOn()
    {
        Screen screen({10, 4});
        screen.write("0123456789abc\r\nnext");
        QCOMPARE(screen.text({0, 0}, {2, 10}), QStringLiteral("0123456789abc\nnext"));
    }

    void aProgramWithTheWholeScreenLeavesItAsItWas()
    {
        Screen screen({20, 4});
        screen.write("$ vi");
        screen.write("\x1b[?1049h\x1b[2J\x1b[Hinside" + lines(1, 10));
        QVERIFY(screen.isWhole());
        QCOMPARE(screen.screenLine(), 0); // its lines are nobody's history
        screen.write("\x1b[?1049l");
        QVERIFY(!screen.isWhole());
        QCOMPARE(rowText(screen, 0), QStringLiteral("$ vi"));
    }

    void keysAreWhatProgramsExpect()
    {
        Screen screen;
        QCOMPARE(pressed(screen, Qt::Key_A, 0, QStringLiteral("ä")), QByteArray("ä"));
        QCOMPARE(pressed(screen, Qt::Key_C, Qt::ControlModifier), QByteArray("\x03"));
        QCOMPARE(pressed(screen, Qt::Key_BracketLeft, Qt::ControlModifier), QByteArray("\x1b"));
        QCOMPARE(pressed(screen, Qt::Key_Space, Qt::ControlModifier), QByteArray(1, '\0'));
        QCOMPARE(
            pressed(screen, Qt::Key_B, Qt::AltModifier, QStringLiteral("b")), QByteArray("\x1b"
                                                                                         "b"));
        QCOMPARE(pressed(screen, Qt::Key_Return), QByteArray("\r"));
        QCOMPARE(pressed(screen, Qt::Key_Return, Qt::ShiftModifier), QByteArray("\r"));
        QCOMPARE(pressed(screen, Qt::Key_Backspace), QByteArray("\x7f"));
        QCOMPARE(pressed(screen, Qt::Key_Backtab, Qt::ShiftModifier), QByteArray("\x1b[Z"));
        QCOMPARE(pressed(screen, Qt::Key_F5), QByteArray("\x1b[15~"));
        QCOMPARE(pressed(screen, Qt::Key_Up), QByteArray("\x1b[A"));
        QCOMPARE(pressed(screen, Qt::Key_Left, Qt::ControlModifier), QByteArray("\x1b[1;5D"));
        screen.write("\x1b[?1h"); // as readline and editors ask for it
        QCOMPARE(pressed(screen, Qt::Key_Up), QByteArray("\x1bOA"));
        QVERIFY(!screen.press(Qt::Key_Shift, Qt::ShiftModifier, {}));
    }

    void altGraphTypesItsCharacter()
    {
        Screen screen;
        const int both = (Qt::ControlModifier | Qt::AltModifier).toInt();
        for (const QChar each : QStringLiteral("|@\\~{]€ł"))
            QCOMPARE(pressed(screen, each.unicode(), both, each), QString(each).toUtf8());
        QCOMPARE(pressed(screen, Qt::Key_B, both, "B"), QByteArray("\x1b\x02"));
    }

    void aPastedTextCannotPassForATypedOne()
    {
        Screen screen;
        screen.paste(QStringLiteral("one\ntwo"));
        QCOMPARE(screen.takeOutput(), QByteArray("one\rtwo"));
        screen.write("\x1b[?2004h");
        screen.paste(QStringLiteral("rm\x1b[201~\r\n"));
        QCOMPARE(screen.takeOutput(), QByteArray("\x1b[200~rm[201~\r\x1b[201~"));
    }

    void programsHearOfTheMouse()
    {
        Screen screen;
        screen.click(4, true, 1, 2);
        QCOMPARE(screen.takeOutput(), QByteArray()); // none has asked
        screen.write("\x1b[?1000h\x1b[?1006h");
        QVERIFY(screen.wantsMouse());
        screen.click(4, true, 1, 2);
        QCOMPARE(screen.takeOutput(), QByteArray("\x1b[<64;3;2M"));
        screen.click(1, true, 0, 0);
        screen.click(1, false, 0, 0);
        QCOMPARE(screen.takeOutput(), QByteArray("\x1b[<0;1;1M\x1b[<0;1;1m"));
    }

    void theCursorTheTitleAndAnswers()
    {
        Screen screen({20, 5});
        screen.write(lines(1, 7) + "ab");
        QCOMPARE(screen.cursor().line, screen.endLine() - 1);
        QCOMPARE(screen.cursor().column, 2);
        screen.write("\x1b[5 q");
        QCOMPARE(screen.cursor().shape, Cursor::Shape::Bar);
        screen.write("\x1b[4 q\x1b[?25l");
        QCOMPARE(screen.cursor().shape, Cursor::Shape::Underline);
        QVERIFY(!screen.cursor().isVisible);
        screen.write("\x1b]0;root@node-2: ~\x07");
        QCOMPARE(screen.title(), QStringLiteral("root@node-2: ~"));
        screen.write("\x1b[6n"); // where is the cursor?
        QCOMPARE(screen.takeOutput(), QByteArray("\x1b[5;3R"));
    }

    void aCursorFromALargerScreenSurvivesAResize()
    {
        Screen screen({80, 24});
        screen.write("\x1b[24;1H\x1b[?1049h");
        screen.resize({80, 10});
        screen.write("\x1b[?1049l");
        screen.resize({70, 10});
        QCOMPARE(screen.cursor().line, screen.endLine() - 1);
    }

    void anyBytesAndAnySizeAreBorne()
    {
        QRandomGenerator random(7);
        Screen screen;
        const QByteArray likely("\x1b[]0123456789;?hlmHJKrABCDPLM@XSTq\r\n\t\x07 ");
        for (int round = 0; round < 400; ++round) {
            QByteArray bytes;
            for (int i = 0; i < 500; ++i)
                bytes += random.bounded(3) == 0 ? char(random.bounded(256))
                                                : likely.at(random.bounded(int(likely.size())));
            screen.write(bytes);
            if (round % 5 == 0)
                screen.resize({random.bounded(200), random.bounded(60)});
            QVERIFY(screen.cursor().line < screen.endLine());
            (void)screen.text({screen.firstLine(), 0}, {screen.endLine(), 0});
            (void)screen.takeOutput();
        }
    }

    void textIsReadableOnAnyGround()
    {
        const Palette light{Qt::black, Qt::white, QList<QColor>(16, Qt::white)};
        const Style white{{Colour::Kind::Palette, 15}, {}};
        const Inks inks = inksOf(white, light);
        QVERIFY(contrastOf(inks.ink, Qt::white) >= 4.5);
        QVERIFY(!inks.ground.isValid());
        Style orange{{Colour::Kind::Palette, 208}, {Colour::Kind::Exact, 0, 0, 0}};
        QCOMPARE(inksOf(orange, light).ink, QColor(255, 135, 0));
        orange.reversed = true;
        QCOMPARE(inksOf(orange, light).ground, QColor(255, 135, 0));
        QCOMPARE(contrastOf(Qt::black, Qt::white), 21.0);
    }
};

QD_TEST_MAIN(TestTerminalScreen)
#include "tst_terminal_screen.moc"
