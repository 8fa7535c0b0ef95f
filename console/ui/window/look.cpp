// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/ui/window/look.h"

#include <QGuiApplication>
#include <QMetaProperty>
#include <QPalette>
#include <QQuickWindow>
#include <QScreen>
#include <QSettings>
#include <QTimer>

namespace qd::window {
namespace {

const QString kTheme = QStringLiteral("theme");
const QString kLight = QStringLiteral("light");
const QString kGeometry = QStringLiteral("window/geometry");
const QString kMaximized = QStringLiteral("window/maximized");
constexpr QSize kDefaultSize(1280, 800);
constexpr QSize kMinSize(960, 600);
/// A window manager reports the maximized size before or after the maximized state.
constexpr int kGeometrySettleMs = 200;

} // namespace

Look::Look(const QString &configFolder, QObject *parent)
    : QObject(parent)
    , m_file(configFolder + QStringLiteral("/console.ini"))
{
    const QSettings settings(m_file, QSettings::IniFormat);
    m_geometry = settings.value(kGeometry).toRect();
    m_maximized = settings.value(kMaximized).toBool();
}

bool Look::dark() const
{
    const QSettings settings(m_file, QSettings::IniFormat);
    if (settings.value(QStringLiteral("themeFollowsSystem")).toBool())
        return QGuiApplication::palette().window().color().lightnessF() < 0.5F;
    return settings.value(kTheme).toString() != kLight;
}

void Look::follow(QQuickWindow *window)
{
    const QMetaObject *type = window->metaObject();
    const QMetaProperty dark = type->property(type->indexOfProperty("dark"));
    connect(
        window, dark.notifySignal(), this,
        metaObject()->method(metaObject()->indexOfSlot("keep()")));
}

QSize Look::size() const
{
    if (!m_geometry.isValid())
        return kDefaultSize;
    const QSize desktop = QGuiApplication::primaryScreen()->virtualSize();
    return m_geometry.size().boundedTo(desktop).expandedTo(kMinSize);
}

void Look::followGeometry(QQuickWindow *window)
{
    if (m_geometry.isValid() && QGuiApplication::screenAt(m_geometry.topLeft()))
        window->setPosition(m_geometry.topLeft());
    m_geometry = window->geometry();
    if (m_maximized)
        window->setWindowState(Qt::WindowMaximized);
    const auto note = [this, window] {
        if (window->windowState() == Qt::WindowNoState)
            m_geometry = window->geometry();
        if (window->windowState() != Qt::WindowMinimized)
            m_maximized = window->windowState() == Qt::WindowMaximized;
    };
    auto *const settle = new QTimer(this);
    settle->setSingleShot(true);
    settle->callOnTimeout(window, note);
    for (const auto signal :
         {&QWindow::xChanged, &QWindow::yChanged, &QWindow::widthChanged, &QWindow::heightChanged})
        connect(window, signal, settle, [settle] { settle->start(kGeometrySettleMs); });
    connect(window, &QWindow::visibleChanged, this, [this, note] {
        note();
        QSettings settings(m_file, QSettings::IniFormat);
        settings.setValue(kGeometry, m_geometry);
        settings.setValue(kMaximized, m_maximized);
    });
}

void Look::keep()
{
    QSettings(m_file, QSettings::IniFormat)
        .setValue(kTheme, sender()->property("dark").toBool() ? QStringLiteral("dark") : kLight);
}

} // namespace qd::window
