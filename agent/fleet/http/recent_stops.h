// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QElapsedTimer>
#include <QHash>
#include <QString>

namespace qd::fleet::v1 {

/// `fleetctl restart` of fleet 1.0 sets a unit to `loaded` and then polls until its current state
/// is `launched`, which works only because fleetd is slow to stop it. After such a request, the
/// unit is therefore reported as launched for a moment, and at least once.
class RecentStops {
public:
    void add(const QString &unit)
    {
        m_stops.removeIf(
            [](const auto &stop) { return stop.value().age.hasExpired(kFirstPollMs); });
        m_stops[unit].age.start();
        m_stops[unit].wasPolled = false;
    }
    void remove(const QString &unit) { m_stops.remove(unit); }
    /// Whether this poll reports the unit as launched.
    bool poll(const QString &unit)
    {
        const auto stop = m_stops.find(unit);
        if (stop == m_stops.end())
            return false;
        const bool isLaunched = !stop->age.hasExpired(stop->wasPolled ? kAnyPollMs : kFirstPollMs);
        stop->wasPolled = true;
        return isLaunched;
    }

private:
    static constexpr qint64 kAnyPollMs = 250;
    static constexpr qint64 kFirstPollMs = 3'000;
    struct Stop {
        QElapsedTimer age;
        bool wasPolled = false;
    };
    QHash<QString, Stop> m_stops;
};

} // namespace qd::fleet::v1
