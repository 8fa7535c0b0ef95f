// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QColor>
#include <QPointer>
#include <QQuickTextDocument>
#include <QSyntaxHighlighter>
#include <qqmlregistration.h>

namespace qd::charts {

/// Paints the parts of a unit file in the colours that it is given: sections, names of options,
/// remarks, specifiers.
class UnitColors : public QSyntaxHighlighter {
    Q_OBJECT
    QML_ELEMENT
    Q_PROPERTY(QQuickTextDocument *textDocument READ textDocument WRITE setTextDocument NOTIFY
                   textDocumentChanged)
    Q_PROPERTY(QColor sectionColor MEMBER m_section NOTIFY colorsChanged)
    Q_PROPERTY(QColor nameColor MEMBER m_name NOTIFY colorsChanged)
    Q_PROPERTY(QColor remarkColor MEMBER m_remark NOTIFY colorsChanged)
    Q_PROPERTY(QColor specifierColor MEMBER m_specifier NOTIFY colorsChanged)
public:
    explicit UnitColors(QObject *parent = nullptr);

    QQuickTextDocument *textDocument() const { return m_document; }
    void setTextDocument(QQuickTextDocument *document);
    /// Replaces a range of the document as one undo step.
    Q_INVOKABLE void replace(int from, int to, const QString &text);

Q_SIGNALS:
    void textDocumentChanged();
    void colorsChanged();

protected:
    void highlightBlock(const QString &text) override;

    QColor m_section;
    QColor m_name;
    QColor m_remark;
    QColor m_specifier;

private:
    void colorSpecifiers(const QString &text, int from);

    QPointer<QQuickTextDocument> m_document;
};

} // namespace qd::charts
