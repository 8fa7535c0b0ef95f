// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/disk_space.h"
#include "shared/async/task.h"

#include <QSet>

/// Reserves disk space for the agent's own work; room_plan.h has the rules. Work reserves before
/// its first byte, and then either calls checkFreeSpace() as it writes, or runs in
/// whileRoomLasts().
///
///     QD_CO_TRY_ASSIGN(room, co_await control::reserveRoom(directory, bytes, RoomUse::Volume));
///     QD_CO_TRY(co_await control::whileRoomLasts(directory, download(directory)));
///
/// A path names a file system, and need not exist yet. Reservations end with the process.
namespace qd::control {

enum class RoomUse {
    /// Images, releases and temporary copies. They may use the trash's room while it needs none.
    Replaceable,
    /// A volume's data, which must leave the room to keep it in the trash later.
    Volume,
};

/// Held until its last copy is destroyed. Release it as soon as the data is written.
using Reservation = std::shared_ptr<void>;

/// Deletes unused images and redundant copies if that makes the room. Error: code::noSpace.
Task<Reservation> reserveRoom(QString path, qint64 bytes, RoomUse use);
/// Likewise, but it deletes nothing. Any thread may call it.
Result<Reservation> tryReserveRoom(const QString &path, qint64 bytes, RoomUse use);
/// Cancels `work`, and fails with code::noSpace, as soon as checkFreeSpace() does.
Task<> whileRoomLasts(QString path, Task<> work);

/// Identifies the file system of a path, or of its nearest existing parent.
quint64 deviceOf(const QString &path);

/// While it exists, it is consulted about all paths in a node's state directory. For any other
/// path, as in a process without one, the trash is assumed to hold unique data.
class NodeRoom {
public:
    /// Data that can be deleted without loss.
    struct Spare {
        std::function<qint64(quint64 device)> bytes;
        /// Deletes some or all of it. The space may become free later.
        std::function<Task<>(quint64 device)> release;
    };

    explicit NodeRoom(const QString &stateDirectory);
    NodeRoom(const NodeRoom &) = delete;
    NodeRoom &operator=(const NodeRoom &) = delete;
    ~NodeRoom();

    /// They are released in the order in which they were added.
    void addSpare(Spare spare);
    qint64 spareBytes(quint64 device) const;
    Task<> releaseSpare(quint64 device) const;
    /// The file systems on which the trash has data that exists nowhere else.
    void setProtectedDevices(QSet<quint64> devices);

    struct State;

private:
    std::shared_ptr<State> m_state;
};

} // namespace qd::control
