// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/progress_bar.h"

#include "console/cli/core/use_text.h"

#include <algorithm>

namespace qd::cli {
namespace {

constexpr int kBarCells = 20;
constexpr int kMinBarColumns = 60;
constexpr int kBarTickMs = 200;

QString barCells(const ProgressReport &progress, double fraction, qint64 elapsedMs)
{
    if (progress.total > 0) {
        const QString filled(qsizetype(fraction * kBarCells), u'=');
        return (filled + u'>').leftJustified(kBarCells, u' ', true);
    }
    const QString marker = QStringLiteral("<=>"); // moves back and forth
    const qint64 span = kBarCells - marker.size();
    const qint64 offset = span - std::abs(elapsedMs / kBarTickMs % (2 * span) - span);
    return (QString(offset, u' ') + marker).leftJustified(kBarCells);
}

} // namespace

QByteArray progressLine(const ProgressReport &progress, qint64 elapsedMs, int columns)
{
    const auto amount = [&progress](qint64 count) {
        return progress.isBytes ? bytesText(double(count)) : QString::number(count);
    };
    const double fraction =
        progress.total > 0 ? std::clamp(double(progress.done) / double(progress.total), 0.0, 1.0)
                           : 0;
    QString tail;
    if (columns >= kMinBarColumns)
        tail = QStringLiteral(" [%1]").arg(barCells(progress, fraction, elapsedMs));
    if (progress.total > 0)
        tail += QStringLiteral(" %1%  ").arg(int(fraction * 100), 3) + amount(progress.done) +
                u'/' + amount(progress.total);
    else if (progress.done > 0)
        tail += u' ' + amount(progress.done);
    tail += QString::asprintf("  %lld:%02lld", elapsedMs / 60'000, elapsedMs / 1000 % 60);

    const qsizetype width = std::max(columns - 1, 0);
    QString label = progress.label.left(std::max<qsizetype>(width - tail.size(), 0));
    // The label may come from the cluster: it must neither control the terminal nor be wider.
    std::replace_if(
        label.begin(), label.end(), [](QChar c) { return c < u' ' || c > u'~'; }, u'?');
    return (label + tail).left(width).toLatin1();
}

ProgressBar::ProgressBar(Sink terminal, std::function<int()> columns)
    : m_terminal(std::move(terminal))
    , m_columns(std::move(columns))
{
    m_tick.setInterval(kBarTickMs);
    m_tick.callOnTimeout([this] { draw(); });
}

void ProgressBar::show(const ProgressReport &progress)
{
    if (!m_progress) {
        m_elapsed.start();
        m_tick.start();
    }
    m_progress = progress;
    draw();
}

void ProgressBar::hide()
{
    erase();
    m_progress.reset();
    m_tick.stop();
}

void ProgressBar::writeAbove(const Sink &sink, const QByteArray &bytes)
{
    erase();
    sink(bytes);
    if (!bytes.isEmpty())
        m_isMidLine = !bytes.endsWith('\n');
    draw();
}

void ProgressBar::draw()
{
    if (!m_progress || m_isMidLine)
        return;
    const QByteArray line = progressLine(*m_progress, m_elapsed.elapsed(), m_columns());
    if (std::exchange(m_drawn, line) != line)
        m_terminal('\r' + line + "\x1b[K");
}

void ProgressBar::erase()
{
    if (!std::exchange(m_drawn, {}).isEmpty())
        m_terminal("\r\x1b[K");
}

} // namespace qd::cli
