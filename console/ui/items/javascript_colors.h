// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "unit_colors.h"

namespace qd::charts {

/// Highlights JavaScript: keywords as sections, strings and regular expressions as names, numbers
/// as specifiers, comments as remarks.
class JavaScriptColors : public qd::charts::UnitColors {
    Q_OBJECT
    QML_ELEMENT
    Q_PROPERTY(QColor callColor MEMBER m_call NOTIFY callColorChanged)

public:
    explicit JavaScriptColors(QObject *parent = nullptr);

    /// The text with each character of a comment replaced by `#`, and of a string, template or
    /// regular expression by `"`. Line breaks and the length stay the same.
    Q_INVOKABLE QString mask(const QString &text) const;

Q_SIGNALS:
    void callColorChanged();

protected:
    void highlightBlock(const QString &text) override;

private:
    QColor m_call;
};

} // namespace qd::charts
