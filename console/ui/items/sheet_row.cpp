// SPDX-License-Identifier: GPL-3.0-or-later
#include "sheet_row.h"

#include "console/client/logs/log_styles.h"
#include "console/ui/terminal/colours.h"
#include "plain_text.h"
#include "state_mark.h"

#include <QFontMetricsF>
#include <QPainter>
#include <cmath>

namespace qd::charts {
namespace {

constexpr double kNarrow = 760;         ///< below it there is no room for who speaks
constexpr double kUnitAndSource = 1000; ///< below it, the two share a column
constexpr double kLineHeight = 20;
constexpr double kHeading = 24;
constexpr double kMargin = 12;
constexpr double kTextTop = 2; ///< of all texts in a row, so that they stand on one line
constexpr qsizetype kMostLines = 20;
constexpr int kMostMarks = 50;
constexpr int kWarn = 3; ///< models::Tone
constexpr int kBad = 4;

terminal::Colour terminalColor(int color)
{
    using Kind = terminal::Colour::Kind;
    if (color < logs::TextStyle::kRgb)
        return {color < 0 ? Kind::Usual : Kind::Palette, quint8(color)};
    return {Kind::Exact, quint8(color >> 16), quint8(color >> 8), quint8(color)};
}

QTextCharFormat charFormat(const logs::TextStyle &style, const LogSheet::Style &sheet)
{
    // Unlike a terminal, a log never hides text whose two colours are equal.
    const terminal::Inks inks = terminal::inksOf(
        {.ink = terminalColor(style.foreground == style.background ? -1 : style.foreground),
         .ground = terminalColor(style.background),
         .reversed = style.reversed},
        {sheet.text, sheet.ground, sheet.named});
    QTextCharFormat format;
    format.setForeground(inks.ink);
    if (inks.ground.isValid())
        format.setBackground(inks.ground);
    format.setFontWeight(style.bold ? QFont::Bold : QFont::Normal);
    format.setFontItalic(style.italic);
    format.setFontUnderline(style.underlined);
    return format;
}

} // namespace

SheetRow::SheetRow(QQuickItem *parent)
    : QQuickPaintedItem(parent)
{
    setOpaquePainting(true);
}

void SheetRow::setSheet(LogSheet *sheet)
{
    if (m_sheet == sheet)
        return;
    if (m_sheet)
        disconnect(m_sheet, nullptr, this, nullptr);
    m_sheet = sheet;
    if (sheet) {
        connect(sheet, &LogSheet::modelChanged, this, &SheetRow::read);
        connect(sheet, &LogSheet::lookChanged, this, &SheetRow::layOut);
        connect(sheet, &LogSheet::formChanged, this, &SheetRow::layOut);
    }
    read();
    Q_EMIT sheetChanged();
}

void SheetRow::setRow(int row)
{
    if (m_row == row)
        return;
    m_row = row;
    read();
    Q_EMIT rowChanged();
}

void SheetRow::setCurrent(bool current)
{
    if (m_current == current)
        return;
    m_current = current;
    update();
    Q_EMIT currentChanged();
}

QString SheetRow::spoken() const
{
    const QString origin =
        m_sheet && m_sheet->hasNodes() ? m_line.node + u' ' + m_line.source + ": " : QString();
    return m_line.time + u' ' + origin + logs::styledText(m_line.message, false);
}

void SheetRow::componentComplete()
{
    QQuickPaintedItem::componentComplete();
    read();
}

void SheetRow::geometryChange(const QRectF &now, const QRectF &before)
{
    QQuickPaintedItem::geometryChange(now, before);
    if (now.width() != before.width())
        layOut();
}

double SheetRow::top() const
{
    return m_line.day.isEmpty() ? 0 : kHeading;
}

double SheetRow::messageLeft() const
{
    if (!m_sheet->hasNodes())
        return m_line.time.isEmpty() ? kMargin : width() < kNarrow ? 120 : 248;
    return width() < kNarrow ? 190 : width() < kUnitAndSource ? 372 : 512;
}

/// Rows get other numbers when lines come above them; most say the same afterwards.
void SheetRow::read()
{
    if (!isComponentComplete() || !m_sheet)
        return;
    SheetLine line = m_sheet->line(m_row);
    if (line == m_line)
        return;
    m_line = std::move(line);
    layOut();
    Q_EMIT lineChanged();
}

/// The height of the lines; `cut` is where the last one that may be begins, if there are more.
double SheetRow::breakLines(const QString &text, qsizetype most, qsizetype *cut)
{
    QTextOption option;
    option.setWrapMode(
        m_sheet->wraps() ? QTextOption::WrapAtWordBoundaryOrAnywhere : QTextOption::NoWrap);
    m_message.setText(text);
    m_message.setFont(m_sheet->style().mono);
    m_message.setTextOption(option);
    const double room = qMax(1.0, width() - messageLeft() - kMargin);
    double height = 0;
    m_message.beginLayout();
    for (qsizetype count = 0; count <= most; ++count) {
        QTextLine line = m_message.createLine();
        if (!line.isValid())
            break;
        line.setLineWidth(room);
        const bool isTooLong = count + 1 == most && line.naturalTextWidth() > room + 1;
        if (count == most || isTooLong) {
            *cut = isTooLong ? line.textStart() : m_message.lineAt(int(most) - 1).textStart();
            break;
        }
        line.setPosition({0, height});
        height += line.height();
    }
    m_message.endLayout();
    return height;
}

void SheetRow::layOut()
{
    if (!isComponentComplete() || !m_sheet || width() <= 0)
        return;
    const qsizetype most = m_sheet->wraps() ? kMostLines : 1;
    QString text;
    QList<QTextLayout::FormatRange> formats;
    for (const logs::TextRun &run : logs::styledRuns(m_line.message, m_sheet->showsJsonFields())) {
        const QString shown = PlainText::visible(run.text);
        if (run.style != logs::TextStyle())
            formats.append(
                {int(text.size()), int(shown.size()), charFormat(run.style, m_sheet->style())});
        text += shown;
    }
    m_message.setFormats(formats);
    text.replace(u'\n', m_sheet->wraps() ? QChar(QChar::LineSeparator) : QChar(u' '));
    text.replace(u'\t', u' ');
    qsizetype cut = -1;
    double height = breakLines(text, most, &cut);
    if (cut >= 0) {
        const double room = width() - messageLeft() - kMargin;
        QString last = text.mid(cut, 1'000).replace(QChar(QChar::LineSeparator), u' ');
        last = QFontMetricsF(m_sheet->style().mono).elidedText(last, Qt::ElideRight, room);
        if (!last.endsWith(u'…'))
            last.append(u'…');
        text = text.left(cut) + last;
        height = breakLines(text, most + 1, &cut);
    }
    m_marks.clear();
    const QRegularExpression &marked = m_sheet->marked();
    if (!marked.pattern().isEmpty() && marked.isValid()) {
        QTextCharFormat format;
        format.setBackground(m_sheet->style().found);
        for (auto found = marked.globalMatch(text);
             found.hasNext() && m_marks.size() < kMostMarks;) {
            const QRegularExpressionMatch match = found.next();
            m_marks.append({int(match.capturedStart()), int(match.capturedLength()), format});
        }
    }
    setImplicitHeight(top() + qMax(kLineHeight, std::ceil(height) + 4));
    update();
}

void SheetRow::paintCell(QPainter &painter, double left, double width, const QString &text)
{
    const QFont &font = m_sheet->style().mono;
    painter.setFont(font);
    painter.drawStaticText(
        QPointF(left, top() + kTextTop), m_sheet->texts().laidOut(text, width, font));
}

void SheetRow::paint(QPainter *painter)
{
    if (!m_sheet)
        return;
    const LogSheet::Style &style = m_sheet->style();
    const QRectF box = boundingRect();
    const QRectF body = box.adjusted(0, top(), 0, 0);
    const QColor source = style.sources.value(m_line.colour, style.quiet);
    const bool isLoud = m_line.priority <= 4;
    const QColor tone = m_line.priority <= 3 ? style.bad : style.warn;
    painter->fillRect(box, style.ground);
    if (m_current)
        painter->fillRect(body, style.current);
    if (m_sheet->hasNodes())
        painter->fillRect(QRectF(0, top(), 3, body.height()), source);
    painter->setRenderHint(QPainter::Antialiasing);
    if (isLoud)
        paintMark(
            *painter, {13, top() + kLineHeight / 2}, m_line.priority <= 3 ? kBad : kWarn, tone);
    painter->setPen(style.quiet);
    if (!m_line.day.isEmpty()) {
        painter->setFont(style.heading);
        painter->drawText(QRectF(18, 0, box.width() - 18, kHeading), Qt::AlignVCenter, m_line.day);
    }
    const bool isNarrow = width() < kNarrow;
    paintCell(*painter, 24, 92, m_line.time);
    const bool isWide = m_sheet->hasNodes() && width() >= kUnitAndSource;
    if (!isNarrow && !m_sheet->hasNodes())
        paintCell(*painter, 120, 120, m_line.source);
    else if (!isNarrow)
        paintCell(
            *painter, 214, 150, isWide || !m_line.unit.isEmpty() ? m_line.unit : m_line.source);
    if (isWide)
        paintCell(*painter, 372, 132, m_line.source);
    painter->setPen(source);
    paintCell(*painter, 120, isNarrow ? 64 : 88, m_line.node);
    painter->setPen(isLoud ? tone : m_line.priority == 7 ? style.quiet : style.text);
    m_message.draw(painter, QPointF(messageLeft(), top() + kTextTop), m_marks);
}

} // namespace qd::charts
