// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/unitfile/process_flags.h"

#include <QMap>
#include <QString>
#include <QStringList>
#include <optional>

/// Which system calls the processes of a unit may make (systemd.exec(5), "System Call Filtering").
namespace qd::units {

using unitfile::errorNumberFrom;
using unitfile::kAnyNamespace;
using unitfile::kKillCaller;
using unitfile::namespacesAfter;
using unitfile::namespacesText;

/// What SystemCallErrorNumber= says.
constexpr int kUsualError = -1;

/// A list that allows what it names, or forbids it. The first line says which; the others add to
/// it, or take away.
template <class Key>
struct Permissions {
    bool isSet = false;
    bool allows = false;
    QMap<Key, int> named; ///< with the error of a forbidden call, kKillCaller or kUsualError
    bool operator==(const Permissions &) const = default;
};

struct SyscallRules {
    Permissions<QString> filter;   ///< SystemCallFilter=, groups resolved
    Permissions<QString> log;      ///< SystemCallLog=
    int errorNumber = kKillCaller; ///< SystemCallErrorNumber=
    QStringList architectures;     ///< SystemCallArchitectures=; empty: all
    Permissions<int> families;     ///< RestrictAddressFamilies=
    quint64 namespaces =
        kAnyNamespace; ///< RestrictNamespaces=: those that may be made, by CLONE_NEW*
    bool noRealtime = false;
    bool noSuidSgid = false;
    bool noWriteExecute = false; ///< MemoryDenyWriteExecute=
    bool lockPersonality = false;
    bool operator==(const SyscallRules &) const = default;
};

/// Whether any kind of namespace may not be made.
bool restrictsNamespaces(const SyscallRules &rules);

/// The list after one more line of the file; an empty line begins anew. `allowedFirst` is what a
/// list that allows holds from the start.
void addSyscalls(Permissions<QString> &list, const QString &value, const QString &allowedFirst);
/// RestrictAddressFamilies=.
void addFamilies(Permissions<int> &list, const QString &value);

/// As `systemctl show` prints them, in order.
QStringList toTexts(const Permissions<QString> &list);
QStringList toTexts(const Permissions<int> &list);

} // namespace qd::units
