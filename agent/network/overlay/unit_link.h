// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QFileSystemWatcher>
#include <functional>
#include <memory>

namespace qd::network {

/// The files in the run directory through which units and the agent coordinate. README.md
/// describes them; agent/units/engine/flannel_units.h has the other side.
class UnitLink {
public:
    enum class Status { Off, Waiting, Ready };

    explicit UnitLink(QString runDirectory);

    /// Calls `started` each time flanneld.service starts, also for a start that is waiting now.
    void watch(std::function<void()> started);
    /// Whether flanneld.service has been started since the machine booted.
    bool wasStarted() const;
    /// The FLANNELD_* variables of its latest start.
    QString environmentFile() const;

    void setStatus(Status status, const QString &message) const;
    /// While it is set, containers wait instead of starting outside the overlay.
    void setPending(bool isPending) const;

private:
    void acceptRequest();

    QString m_directory;
    std::function<void()> m_started;
    std::unique_ptr<QFileSystemWatcher> m_watcher;
};

} // namespace qd::network
