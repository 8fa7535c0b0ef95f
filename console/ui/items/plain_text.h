// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QObject>
#include <QString>
#include <qqmlregistration.h>

namespace qd::charts {

/// Shows and copies text that comes from users.
class PlainText : public QObject {
    Q_OBJECT
    QML_ELEMENT
    QML_SINGLETON

public:
    /// Replaces control characters and bidirectional overrides with escapes such as `\x1b` and
    /// `\u202e`. Line feeds and tabs stay.
    Q_INVOKABLE static QString visible(const QString &text);
    /// Puts the text on the clipboard unchanged. Copying from a TextEdit would alter line endings
    /// and no-break spaces.
    Q_INVOKABLE static void copy(const QString &text);
};

} // namespace qd::charts
