// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/random.h"

#include <QString>

namespace qd::update::client {

/// When the engine checks. Times are monotonic milliseconds.
class Schedule {
public:
    /// How an attempt ended.
    struct Ending {
        bool isOwnServer = false;
        bool isUnfinished = false; ///< a report or a download is left over
        bool isOverloaded = false; ///< HTTP 500 or 503
        bool hasInstallFailed = false;
        int pollIntervalSeconds = 0;
    };

    /// `random` must outlive it.
    explicit Schedule(Random &random);

    /// The delay from the engine's start.
    qint64 firstDelay(bool isUrgent);
    qint64 nextDelay(const Ending &ending, qint64 now);
    /// The delay after the cluster's server has announced a change. It grows while checks and
    /// announcements follow each other closely, and after each failed installation.
    qint64 offerDelay(qint64 now);

    /// Another server has delivered a bad file: wait 1, 2, 4, 8, then 16 days.
    void backOff(const QString &version, qint64 now);
    bool isBackedOff(const QString &version, qint64 now) const;

private:
    qint64 jittered(qint64 delay, qint64 spread);

    Random *m_random;
    int m_retries = 0;
    int m_overloads = 0;
    int m_installFailures = 0;
    int m_echoes = 0;
    qint64 m_quietAt = 0; ///< an announcement before this may be the effect of the last check
    qint64 m_holdUntil = 0;
    QString m_badVersion;
    int m_badFiles = 0;
    qint64 m_badUntil = 0;
};

} // namespace qd::update::client
