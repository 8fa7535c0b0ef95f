// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QStringList>

/// The commands of quarterdeckd around the agent. Each takes the words after its name and returns
/// the exit status: 0 done, 1 failed, 2 usage, 3 cannot reach, or an address is taken.
namespace qd::node {

int runCommand(const QStringList &words);
/// As etcd, which has its own defaults: the name "default", its data in a folder NAME.etcd here,
/// and a cluster of its own when nothing says with whom.
int etcdCommand(const QStringList &words);
int initCommand(const QStringList &words);
int tokenCommand(const QStringList &words);
int joinCommand(const QStringList &words);
int meshCommand(const QStringList &words);
int resetCommand(const QStringList &words);
int authorityCommand(const QStringList &words);
int backupCommand(const QStringList &words);
int restoreCommand(const QStringList &words);
/// FOLDER SOCKET: what the agent starts to end units whose leases run out (fleet::GuardProcess).
int guardCommand(const QStringList &words);
/// FOLDER UNIT: what a unit engine asks before it starts a unit that needs a lease; 0: it may.
int leaseCommand(const QStringList &words);
int walDumpCommand(const QStringList &words);

} // namespace qd::node
