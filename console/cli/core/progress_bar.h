// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QElapsedTimer>
#include <QTimer>
#include <functional>
#include <optional>

namespace qd::cli {

/// The state of a long operation.
struct ProgressReport {
    QString label;
    qint64 done = 0;
    qint64 total = 0; ///< 0: unknown
    bool isBytes = false;
};

/// "label [=====>    ]  50%  2/4  0:07" in ASCII, shorter than `columns` so that it never wraps.
QByteArray progressLine(const ProgressReport &progress, qint64 elapsedMs, int columns);

/// Keeps one progress line below all other output on a terminal.
class ProgressBar {
public:
    using Sink = std::function<void(const QByteArray &)>;
    /// `terminal` is not filtered. `columns` is called for each redraw, to follow resizes.
    ProgressBar(Sink terminal, std::function<int()> columns);

    void show(const ProgressReport &progress);
    void hide();
    /// Erases the bar, passes `bytes` to `sink`, and redraws the bar once the line is complete.
    void writeAbove(const Sink &sink, const QByteArray &bytes);

private:
    void draw();
    void erase();

    Sink m_terminal;
    std::function<int()> m_columns;
    std::optional<ProgressReport> m_progress;
    QByteArray m_drawn;
    bool m_isMidLine = false;
    QElapsedTimer m_elapsed;
    QTimer m_tick;
};

} // namespace qd::cli
