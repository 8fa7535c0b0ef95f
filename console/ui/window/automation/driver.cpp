// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/ui/window/automation/driver.h"

#include "console/ui/window/automation/accessible_text.h"
#include "console/ui/window/automation/hands.h"
#include "shared/base/invalid.h"
#include "shared/os/text_file.h"

#include <QFile>
#include <QQuickWindow>

namespace qd::window {
namespace {

/// Between two acts, so that the window has drawn what the last one did.
constexpr int kTurnMs = 40;
constexpr qint64 kDeadlineMs = 60'000;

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
    const QString verb = line.section(QLatin1Char(' '), 0, 0);
    const auto acted = tryAct(verb, line.mid(verb.size() + 1));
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

Result<bool> Driver::tryAct(const QString &verb, const QString &rest)
{
    if (verb == QLatin1String("await"))
        return accessibleText(m_window).contains(rest);
    if (verb == QLatin1String("gone"))
        return !accessibleText(m_window).contains(rest);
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
        QStringLiteral("Unknown command \"%1\". Available: await, gone, click, key, type, picture")
            .arg(verb));
}

Result<bool> Driver::clickOn(const QString &what)
{
    // Layouts are applied when a frame is rendered, so the item may still be moving.
    if (auto *const view = qobject_cast<QQuickWindow *>(m_window); view && m_lastPlace)
        (void)view->grabWindow();
    for (const int lastWord : {0, 1}) { // a role may have two words: "menu item"
        const QString role = what.section(QLatin1Char(' '), 0, lastWord);
        if (const auto place = placeOf(m_window, role, what.mid(role.size() + 1))) {
            if (std::exchange(m_lastPlace, place) != place)
                return false;
            m_lastPlace.reset();
            hands::click(m_window, *place);
            return true;
        }
    }
    return false;
}

void Driver::finish(const Result<void> &result)
{
    m_turn.stop();
    m_done(result);
}

} // namespace qd::window
