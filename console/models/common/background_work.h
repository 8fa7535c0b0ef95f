// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QTimer>

namespace qd::models {

/// While one exists, the program outlives its window. For the main thread only.
class BackgroundWork {
public:
    BackgroundWork() { ++s_count; }
    ~BackgroundWork() { --s_count; }
    Q_DISABLE_COPY_MOVE(BackgroundWork)

    /// Calls `then` at once if there is none.
    static void whenNoneIsLeft(QObject *context, const std::function<void()> &then)
    {
        if (s_count == 0)
            then();
        else
            QTimer::singleShot(100, context, [context, then] { whenNoneIsLeft(context, then); });
    }

private:
    static inline int s_count = 0;
};

} // namespace qd::models
