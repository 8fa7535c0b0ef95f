// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/units/engine/syscall_rules.h"

#include <QList>
#include <QString>
#include <array>
#include <optional>

/// What the processes of a unit may see and do: systemd.exec(5), "Sandboxing", "Capabilities".
/// Options that are not here have no effect.
namespace qd::units {

enum class ProtectSystem { No, Yes, Full, Strict };
enum class ProtectHome { No, Yes, ReadOnly, Tmpfs };

/// A path of ReadWritePaths= and its like; "-/x" may be missing, "+/x" is below RootDirectory=.
struct SandboxPath {
    QString path;
    bool optional = false;
    bool operator==(const SandboxPath &) const = default;
};

/// BindPaths= and BindReadOnlyPaths=.
struct BindMount {
    QString source;
    QString target;
    bool optional = false;
    bool recursive = true;
    bool readOnly = false;
    bool operator==(const BindMount &) const = default;
};

/// TemporaryFileSystem=.
struct MemoryFolder {
    QString path;
    QString options;
    bool operator==(const MemoryFolder &) const = default;
};

struct Sandbox {
    bool noNewPrivileges = false;
    bool privateTmp = false;
    bool privateDevices = false;
    bool privateNetwork = false;
    bool privateIpc = false;
    bool privateMounts = false;
    bool privateUsers = false;
    std::optional<bool> mountApi; ///< MountAPIVFS=: /proc, /sys, /dev and /run in another root
    QString networkPath;          ///< NetworkNamespacePath=, instead of one of its own
    QString ipcPath;
    bool protectHostname = false;
    bool protectClock = false;
    bool protectKernelTunables = false;
    bool protectKernelModules = false;
    bool protectKernelLogs = false;
    bool protectControlGroups = false;
    ProtectSystem system = ProtectSystem::No;
    ProtectHome home = ProtectHome::No;
    QString protectProc = QStringLiteral("default");
    QString procSubset = QStringLiteral("all");
    QString mountFlags; ///< shared, slave, private; empty: as the other options want it
    QList<SandboxPath> readWrite;
    QList<SandboxPath> readOnly;
    QList<SandboxPath> inaccessible;
    QList<SandboxPath> exec;
    QList<SandboxPath> noExec;
    QList<BindMount> binds;
    QList<MemoryFolder> memory;
    quint64 capabilities = ~quint64(0); ///< CapabilityBoundingSet=, by number
    quint64 ambient = 0;
    int secureBits = 0; ///< SecureBits=, the kernel's flags
    SyscallRules syscalls;
    QString appArmorProfile;
    bool isAppArmorOptional = false; ///< "-" before the name

    bool operator==(const Sandbox &) const = default;
};

/// The capabilities that stay when what other options forbid is gone.
quint64 boundingSet(const Sandbox &sandbox);
using unitfile::capabilityFrom;
using unitfile::capabilityName;
using unitfile::kAllCapabilities;
using unitfile::kCapabilities;

QString toText(ProtectSystem system);
QString toText(ProtectHome home);

} // namespace qd::units
