// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/volumes/engine/drbd_state.h"

/// What a node does next with one DRBD device.
namespace qd::volumes {

enum class Operation {
    None,
    Create, ///< an image of zeros
    Attach,
    Connect,
    Disconnect,
    Initialize, ///< declares two new images equal
    Grant,      ///< lets the fence-peer handler succeed
    Revoke,
    Promote,
    Resume, ///< in place of a handler that has died
    Abort,  ///< fails the suspended writes
    Down,
    Verify,
    Extend, ///< the image
    // These block while I/O is suspended.
    Mount,
    Release, ///< unmounts and demotes
    Resize,  ///< the device
    Grow,    ///< the file system
};

/// What an agent remembers of a device. Only the report outlives it.
struct DeviceMemory {
    ReplicaReport report;
    bool isBusy = false; ///< a control operation is running
    bool hasDetached = false;
    bool isVerifying = false;
    qint64 fileSystemBytes = 0;
    qint64 attachedMs = 0;
    qint64 calmMs = 0; ///< when it last waited neither for the handler nor for its peer
    QMap<Operation, qint64> notBeforeMs;
    QMap<Operation, QString> errors;

    void noteStart(Operation operation, qint64 nowMs);
    void noteEnd(Operation operation, const Result<void> &outcome, qint64 nowMs);
};

struct DeviceInput {
    std::optional<Assignment> assignment = {};
    Device device;
    bool hasImage = false;
    qint64 nowMs = 0;
    qint64 wallMs = 0;
    QString newToken = {};
};

/// The two run concurrently, because the first may have to unblock the second.
struct DevicePlan {
    Operation control = Operation::None;
    Operation files = Operation::None;
};

/// Also updates the report in `memory`.
DevicePlan planDevice(const DeviceInput &input, DeviceMemory &memory);

} // namespace qd::volumes
