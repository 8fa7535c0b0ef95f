// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QStringList>

#include <functional>
#include <optional>

/// The commands that a workflow has chosen at random. The log outlasts the process of a run, so a
/// failing sequence can be shrunk, and the coverage of all runs can be reported.
namespace qd::opsim {

/// If set, the workflow runs these in place of random ones.
inline std::optional<QStringList> g_givenCommands;

/// Call it before the first fork().
void openCommandLog();
/// Begins the log of a run.
void clearCommands();
/// Call it before the command runs.
void logCommand(const QString &command);
/// Called by violated().
void logViolation(const QString &what);
/// The start of its text, which tells one kind of failure from another.
QString loggedViolation();
/// Those of the last run.
QStringList loggedCommands();
/// Removes each command without which `fails` still holds. Empty if it does not hold for all.
QStringList
shrinkCommands(QStringList commands, const std::function<bool(const QStringList &)> &fails);

/// `kinds` are all that the workflow has, and `done` those that a run has carried out, in order.
void countPairs(const QStringList &kinds, const QStringList &done);
/// Prints the coverage, if any run has counted. False if a pair has never been carried out.
bool reportPairs();

} // namespace qd::opsim
