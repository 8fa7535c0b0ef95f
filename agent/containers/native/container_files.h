// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/native/layout.h"
#include "agent/containers/native/oci_config.h"
#include "agent/containers/native/record.h"

/// A container's directories. These functions block.
namespace qd::nativeruntime {

/// Creates the data directory with an uncommitted record.
Result<void> createData(const Layout &layout, const Record &record);
/// Until this is called, and after uncommitData(), the next agent removes the container.
Result<void> commitData(const Layout &layout, const QString &id);
Result<void> uncommitData(const Layout &layout, const QString &id);

/// Remembers across reboots that the container was stopped by request.
Result<void> setStoppedByRequest(const Layout &layout, const QString &id, bool isStopped);
bool isStoppedByRequest(const Layout &layout, const QString &id);

/// Creates the volumes and the bundle directory for one start.
Result<void> createBundle(const Layout &layout, const Record &record, SandboxAccess sandbox);
/// Removes runc's state, with any process that is left, and the bundle directory.
Result<void> removeBundle(const Layout &layout, const QString &id);

/// The status in a bundle or data directory.
std::optional<monitor::Status> readStatus(const QString &directory);

struct StoredContainer {
    Record record;
    bool isCommitted = false;
};

struct StoredContainers {
    QList<StoredContainer> containers;
    QList<Error> errors;      ///< of the records that cannot be read; they are left in place
    bool hasRebooted = false; ///< no agent has loaded the containers since the boot
};

/// A directory without a usable record becomes an uncommitted container.
StoredContainers loadContainers(const Layout &layout);

/// Error: code::unsupported, with the package to install.
Result<QString> findRunc();

} // namespace qd::nativeruntime
