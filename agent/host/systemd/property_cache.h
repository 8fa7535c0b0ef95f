// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QHash>
#include <QString>
#include <QStringList>
#include <QVariantMap>
#include <optional>

namespace qd::systemd {

/// The run-time properties of selected units, kept current by PropertiesChanged signals so that
/// they need not be polled. Pure.
class PropertyCache {
public:
    /// Signals about units that are not tracked are ignored.
    void track(const QString &unit) { m_units[unit]; }
    /// Tracks a unit that the unit engine has not loaded yet, and so has never run.
    void trackNew(const QString &unit);
    void remove(const QString &unit) { m_units.remove(unit); }
    void clear() { m_units.clear(); }
    bool isTracked(const QString &unit) const { return m_units.contains(unit); }
    QStringList units() const { return m_units.keys(); }

    /// Returns whether a cached value has changed.
    bool applySignal(const QString &unit, const QVariantMap &values);
    /// A job has finished. Unless the unit's changes are being signalled, it must be read again.
    void noteJobFinished(const QString &unit);
    /// Call before GetAll. Signals that arrive before its reply take precedence over the reply.
    void beginRead(const QString &unit) { m_units[unit].signalled.clear(); }
    void applyRead(const QString &unit, const QVariantMap &values);

    /// Whether the cache is complete and agrees with the state that the unit engine lists.
    bool matches(const QString &unit, const QString &activeState, const QString &subState) const;
    QVariantMap values(const QString &unit) const { return m_units.value(unit).values; }

    /// FragmentPath is never signalled; it can change with every reload.
    std::optional<QString> fragmentPath(const QString &unit) const
    {
        return m_units.value(unit).fragmentPath;
    }
    void setFragmentPath(const QString &unit, const QString &path);
    void forgetFragmentPaths();

private:
    struct Entry {
        QVariantMap values;
        QVariantMap signalled; ///< since the last read began
        std::optional<QString> fragmentPath;
        bool isComplete = false;
    };
    QHash<QString, Entry> m_units;
};

} // namespace qd::systemd
