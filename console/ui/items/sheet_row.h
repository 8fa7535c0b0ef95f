// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "log_sheet.h"

#include <QQuickPaintedItem>
#include <QTextLayout>

namespace qd::charts {

/// A row of a log, painted as one picture: when, which node, who, what. How bad it is shows as a
/// shape; a new day has a heading. As high as its message is long.
class SheetRow : public QQuickPaintedItem {
    Q_OBJECT
    QML_ELEMENT
    Q_PROPERTY(qd::charts::LogSheet *sheet READ sheet WRITE setSheet NOTIFY sheetChanged)
    Q_PROPERTY(int row READ row WRITE setRow NOTIFY rowChanged)
    Q_PROPERTY(bool current READ isCurrent WRITE setCurrent NOTIFY currentChanged)
    Q_PROPERTY(QString spoken READ spoken NOTIFY lineChanged)
public:
    explicit SheetRow(QQuickItem *parent = nullptr);

    LogSheet *sheet() const { return m_sheet; }
    void setSheet(LogSheet *sheet);
    int row() const { return m_row; }
    void setRow(int row);
    bool isCurrent() const { return m_current; }
    void setCurrent(bool current);
    /// For those who hear it.
    QString spoken() const;
    Q_INVOKABLE void read();

    void paint(QPainter *painter) override;

Q_SIGNALS:
    void sheetChanged();
    void rowChanged();
    void currentChanged();
    void lineChanged();

protected:
    void componentComplete() override;
    void geometryChange(const QRectF &now, const QRectF &before) override;

private:
    double top() const; ///< below the heading of a new day
    double messageLeft() const;
    void layOut();
    double breakLines(const QString &text, qsizetype most, qsizetype *cut);
    void paintCell(QPainter &painter, double left, double width, const QString &text);

    QPointer<LogSheet> m_sheet;
    int m_row = -1;
    bool m_current = false;
    SheetLine m_line;
    QTextLayout m_message;
    QList<QTextLayout::FormatRange> m_marks; ///< what is searched for, in the message
};

} // namespace qd::charts
