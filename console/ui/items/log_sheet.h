// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "cell_texts.h"

#include <QAbstractItemModel>
#include <QColor>
#include <QPointer>
#include <QRegularExpression>
#include <QVariantMap>
#include <qqmlregistration.h>

namespace qd::charts {

/// What one line of a log says.
struct SheetLine {
    QString time;
    QString day; ///< where another one begins
    QString node;
    int colour = 0; ///< the node's, among LogSheet's sources
    QString source;
    int priority = 6;
    QString message;
    QString unit;

    bool operator==(const SheetLine &) const = default;
};

/// What all the rows of a log have in common: where they come from, and how they look. Reads the
/// model's roles "time", "day", "node", "colour", "source", "priority", "message" and "unit".
class LogSheet : public QObject {
    Q_OBJECT
    QML_ELEMENT
    Q_PROPERTY(QAbstractItemModel *model READ model WRITE setModel NOTIFY modelChanged)
    Q_PROPERTY(QVariantMap look READ look WRITE setLook NOTIFY lookChanged)
    Q_PROPERTY(bool wrap MEMBER m_wrap NOTIFY formChanged)
    Q_PROPERTY(QString pattern READ pattern WRITE setPattern NOTIFY formChanged)
    Q_PROPERTY(bool jsonFields MEMBER m_jsonFields NOTIFY formChanged)
public:
    using QObject::QObject;

    struct Style {
        QColor ground, current, text, quiet, found, warn, bad;
        QList<QColor> sources;
        QFont mono;
        QFont heading;
        QList<QColor> named; ///< the 16 ANSI colours
    };

    QAbstractItemModel *model() const { return m_model; }
    void setModel(QAbstractItemModel *model);
    /// ground, current, text, quiet, found, warn, bad, sources and named (colours), fontFamily,
    /// monoFamily, fontSize.
    QVariantMap look() const { return m_look; }
    void setLook(const QVariantMap &look);
    /// Long messages take several lines.
    bool wraps() const { return m_wrap; }
    /// What is marked where it stands in a message; as in a search, without capitals it means
    /// these, too.
    QString pattern() const { return m_pattern.pattern(); }
    void setPattern(const QString &pattern);

    bool showsJsonFields() const { return m_jsonFields; }
    /// Otherwise it is the log of one unit or container, and has fewer columns.
    bool hasNodes() const { return m_roles[Node] >= 0; }
    const Style &style() const { return m_style; }
    const QRegularExpression &marked() const { return m_pattern; }
    CellTexts &texts() { return m_texts; }
    /// Empty where there is no such row.
    SheetLine line(int row) const;

Q_SIGNALS:
    void modelChanged();
    void lookChanged();
    void formChanged(); ///< rows may need another height

private:
    enum Role { Time, Day, Node, Colour, Source, Priority, Message, Unit, RoleCount };

    QPointer<QAbstractItemModel> m_model;
    int m_roles[RoleCount] = {};
    QVariantMap m_look;
    bool m_wrap = true;
    bool m_jsonFields = true;
    QRegularExpression m_pattern;
    Style m_style;
    CellTexts m_texts;
};

} // namespace qd::charts
