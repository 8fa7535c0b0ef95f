// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QList>
#include <QString>
#include <vector>

namespace qd::models {

/// What has been seen of a key that lives only as long as somebody renews it: how much time it had
/// left at each moment, when it went, and when it was back (K18). Moments are a clock's monotonic
/// milliseconds.
class Registration {
public:
    static constexpr int kSamples = 300;       ///< seconds that are drawn
    static constexpr size_t kMostChanges = 50; ///< the oldest go first

    struct Change {
        qint64 atMs = 0;
        bool isUp = false;
        QString how;         ///< "registered", "expired"
        qint64 lastedMs = 0; ///< how long it was as it was before, as far as that was seen
    };

    /// It is there, and has so much time now.
    void renew(qint64 ttlS, qint64 nowMs);
    void end(const QString &how, qint64 nowMs);
    /// Nobody sees what becomes of it, until the next call of one of the above.
    void lose(qint64 nowMs);

    bool isUp() const { return m_isUp; }
    /// -1 while it is not there, or nobody knows.
    double secondsLeft(qint64 nowMs) const;
    /// Less than a quarter of its time is left: whoever renews it is late.
    bool isLate(qint64 nowMs) const;
    /// secondsLeft() second by second, the newest last.
    QList<double> samples(qint64 nowMs) const;
    /// Oldest first.
    const std::vector<Change> &changes() const { return m_changes; }
    /// How often it was gone and came back.
    int flaps() const { return m_flaps; }
    /// Since when it is as it is, as far as that was seen.
    qint64 sinceMs() const { return m_sinceMs; }

private:
    /// From one renewal to the next.
    struct Tooth {
        qint64 fromMs = 0;
        qint64 toMs = 0;
        qint64 ttlS = 0;
        double leftAt(qint64 momentMs) const;
    };
    void turn(bool isUp, const QString &how, qint64 nowMs);
    void cut(qint64 nowMs);

    std::vector<Tooth> m_teeth;
    std::vector<Change> m_changes;
    qint64 m_sinceMs = 0;
    int m_flaps = 0;
    bool m_isUp = false;
    bool m_isKnown = false; ///< it was seen before
};

} // namespace qd::models
