// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>
#include <QString>
#include <optional>

namespace qd::fleet {

/// The value of exit/<unit>,<machine>. The key exists only while the unit has failed or has been
/// restarted on that machine, and expires with the unit's state.
struct ExitRecord {
    qint32 restarts = 0;
    QString result = {}; ///< systemd's result of the last failed run; empty: none
    qint32 exitCode = 0;
    qint32 exitSignal = 0;
    bool crashLooping = false;

    bool operator==(const ExitRecord &) const = default;
};
QByteArray encode(const ExitRecord &record);
std::optional<ExitRecord> readExitRecord(const QByteArray &json);

/// Decides whether one unit keeps restarting.
class CrashLoopDetector {
public:
    static constexpr qint32 kMinRestarts = 3;
    static constexpr qint64 kStableUs = 60'000'000;

    /// True after kMinRestarts restarts without a stable run between them. `ageUs` is the time
    /// that the unit has spent in `activeState`.
    bool update(const ExitRecord &record, const QString &activeState, qint64 ageUs);

private:
    qint32 m_restartsWhenStable = 0;
};

} // namespace qd::fleet
