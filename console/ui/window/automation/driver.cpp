// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/ui/window/automation/driver.h"

#include "console/ui/window/automation/accessible_text.h"
#include "console/ui/window/automation/hands.h"
#include "shared/base/invalid.h"
#include "shared/os/text_file.h"

#include <QFile>
#include <QQuickItem>
#include <QQuickWindow>

namespace qd::window {
namespace {

/// Between two acts, so that the window has drawn what the last one did.
constexpr int kTurnMs = 40;
const qint64 kDeadlineMs = 1000LL * qMax(60, qEnvironmentVariableIntValue("QD_DRIVE_TIMEOUT"));
/// An act that has waited this long also looks at what is folded or scrolled away.
constexpr qint64 kUncoverAfterMs = 600;

/// The topmost visible item with this object name. "a.b" also finds an item "b" inside an item "a".
QQuickItem *findControl(QQuickItem *item, const QString &name)
{
    if (!item->isVisible())
        return nullptr;
    if (item->objectName() == name || item->property("controlName") == name)
        return item;
    const QString scope = item->objectName() + u'.';
    QList<QQuickItem *> children = item->childItems();
    std::ranges::stable_sort(children, {}, &QQuickItem::z);
    for (auto child = children.crbegin(); child != children.crend(); ++child) {
        QQuickItem *found = findControl(*child, name);
        if (!found && scope.size() > 1 && name.startsWith(scope))
            found = findControl(*child, name.mid(scope.size()));
        if (found)
            return found;
    }
    return nullptr;
}

/// The control that "#NAME" addresses. Null for any other text.
QQuickItem *controlOf(QWindow *window, const QString &address)
{
    const auto *view = qobject_cast<QQuickWindow *>(window);
    const bool valid = view && address.size() > 1 && address.startsWith(u'#');
    return valid ? findControl(view->contentItem(), address.mid(1)) : nullptr;
}

/// Scrolls the item's centre into view, and returns it in the window's coordinates.
QPointF scrollTo(const QQuickItem &item)
{
    const QPointF centre(item.width() / 2, item.height() / 2);
    for (QQuickItem *area = item.parentItem(); area; area = area->parentItem()) {
        const qreal y = item.mapToItem(area, centre).y();
        if (area->inherits("QQuickFlickable") && (y < 0 || y >= area->height()))
            area->setProperty(
                "contentY", area->property("contentY").toReal() + y - area->height() / 2);
    }
    return item.mapToScene(centre);
}

/// An act's target may be in a menu, among Raft's figures, or further down.
void uncover(QWindow *window, const QString &act, const QStringList &texts)
{
    for (const char *name : {"#actionBar", "#raft"}) {
        if (QQuickItem *const folded = controlOf(window, name))
            QMetaObject::invokeMethod(folded, "unfoldFor", Q_ARG(QString, act));
    }
    for (const char *name : {"#overview", "#updates", "#raft"}) {
        QQuickItem *const page = controlOf(window, name);
        if (const QQuickItem *const item = page ? itemWithText(*page, texts) : nullptr)
            scrollTo(*item);
    }
}

/// Calls a function of WorkspaceStack.qml. False while no cluster is shown.
bool callWorkspaces(QWindow *window, const char *function, const QString &text)
{
    bool result = false;
    if (QQuickItem *stack = controlOf(window, "#workspaces"))
        QMetaObject::invokeMethod(
            stack, function, Q_RETURN_ARG(bool, result), Q_ARG(QString, text));
    return result;
}

/// "ROLE NAME" as lines of accessible text. A role may have two words: "menu item".
QStringList clickTargets(const QString &what)
{
    return {
        what.section(u' ', 0, 0) + ": " + what.section(u' ', 1),
        what.section(u' ', 0, 1) + ": " + what.section(u' ', 2)};
}

} // namespace

Driver::Driver(QWindow *window, QString folder, QStringList lines, QObject *parent)
    : QObject(parent)
    , m_window(window)
    , m_folder(std::move(folder))
    , m_lines(std::move(lines))
{
    m_turn.setInterval(kTurnMs);
    connect(&m_turn, &QTimer::timeout, this, &Driver::step);
}

Result<QStringList> Driver::read(const QString &file)
{
    const auto text = readTextFile(file, kMaxScriptBytes);
    if (!text)
        return fail(text.error());
    return QString::fromUtf8(*text).split(QLatin1Char('\n'));
}

void Driver::play(Done done)
{
    m_done = std::move(done);
    m_turn.start();
}

void Driver::step()
{
    // The first turn may come before the window has been sized and activated.
    if (m_at == 0 && m_waitedMs == 0) {
        m_waitedMs = kTurnMs;
        return;
    }
    while (m_at < m_lines.size()) {
        const QString line = m_lines.at(m_at).trimmed();
        if (!line.isEmpty() && !line.startsWith(QLatin1Char('#')))
            break;
        ++m_at;
    }
    if (m_at == m_lines.size()) {
        finish({});
        return;
    }
    const QString line = m_lines.at(m_at);
    const auto acted = tryAct(line.section(u' ', 0, 0), line.section(u' ', 1));
    const QString place = QStringLiteral("line %1 (%2)").arg(m_at + 1).arg(line);
    if (!acted) {
        finish(fail(acted.error().during(place)));
    } else if (*acted) {
        ++m_at;
        m_waitedMs = 0;
        // What was awaited may be gone a turn later.
        if (m_at < m_lines.size() && m_lines.at(m_at).startsWith(QLatin1String("picture ")))
            step();
    } else if ((m_waitedMs += kTurnMs) > kDeadlineMs) {
        takePicture(m_window, m_folder, QStringLiteral("at-the-deadline"));
        finish(fail(
            code::deadline, QStringLiteral("%1: timed out after %2 s; see "
                                           "at-the-deadline.png and .txt")
                                .arg(place)
                                .arg(kDeadlineMs / 1000)));
    }
}

bool Driver::shows(const QString &text, bool orHiddenView) const
{
    return controlOf(m_window, text) || accessibleText(m_window).contains(text) ||
           (orHiddenView && callWorkspaces(m_window, "hasTab", text));
}

Result<bool> Driver::tryAct(const QString &verb, const QString &rest)
{
    const bool isLate = m_waitedMs >= kUncoverAfterMs;
    if (isLate && (verb == u"click" || (verb == u"await" && !shows(rest, true))))
        uncover(m_window, rest, verb == u"click" ? clickTargets(rest) : QStringList{rest});
    if (verb == QLatin1String("await"))
        return shows(rest, isLate);
    if (verb == QLatin1String("gone"))
        return !shows(rest, false);
    if (verb == QLatin1String("go")) {
        if (controlOf(m_window, "#workspaces") && !callWorkspaces(m_window, "has", rest))
            return invalid(QStringLiteral("Unknown workspace \"%1\"").arg(rest));
        return callWorkspaces(m_window, "open", rest);
    }
    if (verb == QLatin1String("click"))
        return clickOn(rest);
    if (verb == QLatin1String("type")) {
        hands::type(m_window, rest);
        return true;
    }
    if (verb == QLatin1String("key")) {
        if (!hands::press(m_window, rest))
            return invalid(QStringLiteral("Unknown key \"%1\"").arg(rest));
        return true;
    }
    if (verb == QLatin1String("picture")) {
        if (!takePicture(m_window, m_folder, rest))
            return fail(
                code::io, QStringLiteral("Cannot write %1.png and .txt to %2").arg(rest, m_folder));
        return true;
    }
    return invalid(
        QStringLiteral(
            "Unknown command \"%1\". Available: await, gone, click, go, key, type, picture")
            .arg(verb));
}

Result<bool> Driver::clickOn(const QString &what)
{
    // Layouts are applied when a frame is rendered, so the item may still be moving.
    if (auto *const view = qobject_cast<QQuickWindow *>(m_window); view && m_lastPlace)
        (void)view->grabWindow();
    std::optional<QPointF> place;
    if (const QQuickItem *control = controlOf(m_window, what); control && control->isEnabled())
        place = scrollTo(*control);
    const QStringList targets = clickTargets(what);
    for (const QString &target : targets) {
        if (!place)
            place = placeOf(m_window, target.section(": ", 0, 0), target.section(": ", 1));
    }
    // A view's sidebar item may be in a closed group.
    for (const QString &target : what.startsWith(u'#') ? QStringList{what} : targets) {
        if (!place && m_waitedMs >= kUncoverAfterMs && callWorkspaces(m_window, "open", target))
            return true;
    }
    if (!place || std::exchange(m_lastPlace, place) != place)
        return false;
    m_lastPlace.reset();
    hands::click(m_window, *place);
    return true;
}

void Driver::finish(const Result<void> &result)
{
    m_turn.stop();
    m_done(result);
}

} // namespace qd::window
