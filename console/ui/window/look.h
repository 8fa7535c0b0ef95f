// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QObject>
#include <QRect>
#include <QString>

class QQuickWindow;

namespace qd::window {

/// How the user left the window: its theme and geometry, in DIR/console.ini. A file that cannot be
/// read or written costs the memory of it and nothing else.
class Look : public QObject {
    Q_OBJECT
public:
    explicit Look(const QString &configFolder, QObject *parent = nullptr);

    bool dark() const;
    /// Keeps what the user chooses in this window from now on.
    void follow(QQuickWindow *window);
    /// The size to open the window with.
    QSize size() const;
    /// Restores the position and the maximized state, and saves the geometry when the window hides.
    void followGeometry(QQuickWindow *window);

private Q_SLOTS:
    void keep();

private:
    QString m_file;
    QRect m_geometry; ///< while the window is not maximized
    bool m_maximized = false;
};

} // namespace qd::window
