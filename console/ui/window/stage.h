// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/clusters/clusters.h"
#include "console/ui/terminal/shells.h"
#include "console/ui/window/language.h"
#include "shared/base/clock.h"

#include <QQmlApplicationEngine>

class QQuickWindow;

namespace qd::window {

/// One window with all that it stands on: session, engine, root item.
class Stage {
public:
    /// The connector and the clock outlive the stage.
    Stage(models::Connector &connector, const Clock &clock);
    ~Stage();

    /// What every window draws by; before the application object is made.
    static void prepare();
    /// Call it before open(). Without it, the window is in English. See Language for `fallback`.
    void translate(const QStringList &fallback) { m_language.emplace(m_engine, fallback); }
    /// Makes the window. code::internal when the QML does not load.
    Result<void> open(bool dark, const QSize &size);
    models::Clusters &clusters() { return m_clusters; }
    /// The visible cluster.
    models::ConsoleSession &session() { return *m_clusters.current(); }
    QQuickWindow *window() const { return m_window; }
    /// The item of this name, for driving it; null when there is none that can be seen.
    QObject *item(const QString &objectName) const;
    void go(const QString &workspace);
    /// The names of the registered workspaces, in sidebar order.
    QStringList workspaces() const;
    /// The window's terminals.
    terminal::Shells &shells();

private:
    models::Clusters m_clusters;
    QQmlApplicationEngine m_engine;   // goes before the session that its items show
    QQuickWindow *m_window = nullptr; // the engine's
    std::optional<Language> m_language;
};

} // namespace qd::window
