// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/single_shot_timer.h"

#include "colours.h"
#include "terminal_session.h"

#include <QFont>
#include <QPointer>
#include <QQuickPaintedItem>

namespace qd::terminal {

/// The screen of a shell: painted run by run in one item, as large as there is room. Keys go to the
/// shell, but for those with Ctrl+Shift and Ctrl with a digit, which are the console's. The mouse
/// selects; with Shift also where a program wants the mouse for itself.
class TerminalView : public QQuickPaintedItem {
    Q_OBJECT
    QML_ELEMENT
    Q_PROPERTY(qd::terminal::TerminalSession *shell READ shell WRITE setShell NOTIFY shellChanged)
    Q_PROPERTY(QString fontFamily MEMBER m_fontFamily NOTIFY lookChanged)
    Q_PROPERTY(int fontSize MEMBER m_fontSize NOTIFY lookChanged)
    Q_PROPERTY(QColor ink MEMBER m_ink NOTIFY lookChanged)
    Q_PROPERTY(QColor ground MEMBER m_ground NOTIFY lookChanged)
    Q_PROPERTY(QColor selectionGround MEMBER m_selectionGround NOTIFY lookChanged)
    Q_PROPERTY(QColor cursorColor MEMBER m_cursorColor NOTIFY lookChanged)
    Q_PROPERTY(QList<QColor> named MEMBER m_named NOTIFY lookChanged)
    Q_PROPERTY(double visiblePart READ visiblePart NOTIFY moved)
    Q_PROPERTY(double position READ position NOTIFY moved)
    Q_PROPERTY(QString text READ text NOTIFY textChanged)
public:
    explicit TerminalView(QQuickItem *parent = nullptr);

    TerminalSession *shell() const { return m_shell; }
    void setShell(TerminalSession *shell);
    /// For a scroll bar: of all lines.
    double visiblePart() const;
    double position() const;
    /// What is in sight, for those who cannot see it; it follows a little later.
    QString text() const;

    Q_INVOKABLE void scrollTo(double position);
    Q_INVOKABLE void scrollBy(int lines);
    Q_INVOKABLE QString selectedText() const;
    Q_INVOKABLE void copy();
    Q_INVOKABLE void paste();

    void paint(QPainter *painter) override;
    QVariant inputMethodQuery(Qt::InputMethodQuery query) const override;

Q_SIGNALS:
    void shellChanged();
    void lookChanged();
    void moved();
    void textChanged();

protected:
    bool event(QEvent *event) override;
    void geometryChange(const QRectF &now, const QRectF &before) override;
    void keyPressEvent(QKeyEvent *event) override;
    void inputMethodEvent(QInputMethodEvent *event) override;
    void mousePressEvent(QMouseEvent *event) override;
    void mouseMoveEvent(QMouseEvent *event) override;
    void mouseReleaseEvent(QMouseEvent *event) override;
    void mouseDoubleClickEvent(QMouseEvent *event) override;
    void wheelEvent(QWheelEvent *event) override;
    void focusInEvent(QFocusEvent *event) override;
    void focusOutEvent(QFocusEvent *event) override;

private:
    void measure();
    void fit();
    void look();
    void showNow();
    void typed();
    bool actOnKey(const QKeyEvent &event);
    qint64 firstInSight() const;
    void setTop(qint64 line);
    Place placeAt(const QPointF &point) const;
    bool tellsMouse(const QMouseEvent &event) const;
    void click(const QMouseEvent &event, bool isDown);
    void select(Place from, Place to);
    void paintLine(QPainter *painter, qint64 number, double top) const;
    void paintSelection(QPainter *painter, qint64 number, double top) const;
    void paintCursor(QPainter *painter) const;

    QPointer<TerminalSession> m_shell;
    QString m_fontFamily;
    int m_fontSize = 13;
    QColor m_ink = Qt::white;
    QColor m_ground = Qt::black;
    QColor m_selectionGround = Qt::darkBlue;
    QColor m_cursorColor = Qt::white;
    QList<QColor> m_named;
    Palette m_palette;
    QFont m_font;
    double m_cellWidth = 8;
    double m_cellHeight = 16;
    double m_ascent = 12;
    qint64 m_top = -1;  ///< the first line in sight; -1: the screen's, whatever comes
    double m_wheel = 0; ///< what is left of turns of less than a line
    Place m_from;
    Place m_to; ///< as it was drawn: it may be before m_from
    bool m_isDrawing = false;
    SingleShotTimer m_frame;
    SingleShotTimer m_telling;
};

} // namespace qd::terminal
