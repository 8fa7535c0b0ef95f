// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QStringList>
#include <optional>

/// Options of processes whose words are numbers of the kernel (systemd.exec(5)).
namespace qd::unitfile {

/// SecureBits=: "noroot keep-caps"; a word that means nothing is left out, as in systemd.
int parseSecureBits(const QString &text);
QString secureBitsText(int bits);

/// CoredumpFilter=: "default private-file-backed", and numbers, which are hexadecimal. Nothing: a
/// word is neither.
std::optional<quint64> parseCoredumpFilter(const QString &text);
/// What the kernel does unless it is told.
inline constexpr quint64 kUsualCoredump = 0x33;

/// NUMAPolicy=: the words by their number, MPOL_DEFAULT ...
const QStringList &memoryPolicies();
/// IOSchedulingClass=: the words by their number, IOPRIO_CLASS_NONE ...
const QStringList &diskClasses();
/// CPUSchedulingPolicy=: "fifo", or its number.
std::optional<int> parseCpuPolicy(const QString &text);

/// "CAP_SYS_ADMIN" and its number; nothing when there is none with that name.
std::optional<int> capabilityFrom(const QString &name);
QString capabilityName(int number);
inline constexpr int kCapabilities = 41;
/// A set of all that there are.
inline constexpr quint64 kAllCapabilities = (quint64(1) << kCapabilities) - 1;

/// No line has said which kinds of namespaces may be made.
inline constexpr quint64 kAnyNamespace = ~quint64(0);
quint64 allNamespaces();
/// RestrictNamespaces=: those that may be made after one more line, by CLONE_NEW*. Nothing when the
/// value makes no sense.
std::optional<quint64> namespacesAfter(quint64 before, const QString &value);
/// A line of RestrictNamespaces= that says the same.
QString namespacesText(quint64 allowed);

/// As an error: whoever makes the call is killed. systemd's number for it, too.
inline constexpr int kKillCaller = 2'147'483'646;
/// SystemCallErrorNumber=: "kill", an error's name, or its number.
std::optional<int> errorNumberFrom(const QString &value);

/// SyslogLevel= and LogLevelMax=: "warning", or its number.
std::optional<int> parseLogLevel(const QString &text);
/// SyslogFacility=: "local0", or its number, as the bus has it.
std::optional<int> parseLogFacility(const QString &text);

} // namespace qd::unitfile
