// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QByteArrayList>
#include <QString>
#include <array>
#include <sys/types.h>

namespace qd::host {

/// The ports of every node: etcd's API, raft, control (architecture.md 2).
inline constexpr quint16 kEtcdPort = 2379;
inline constexpr quint16 kPeerPort = 2380;
inline constexpr quint16 kControlPort = 7443;
inline constexpr quint16 kOldEtcdPort = 4001;
inline constexpr quint16 kOldPeerPort = 7001;
inline constexpr quint16 kFleetPort = 49153;
inline constexpr quint16 kKubePort = 6443;
inline constexpr std::array kAgentPorts{kEtcdPort,    kPeerPort,  kControlPort, kOldEtcdPort,
                                        kOldPeerPort, kFleetPort, kKubePort};
/// The ports on which the agent authorizes callers by their uid.
inline constexpr std::array kHttpPorts{kEtcdPort, kOldEtcdPort, kFleetPort};

/// code::taken with the holder's name when one of a node's ports on `address` is in use.
Result<void> requireFree(const QString &address);

inline const QString kTaken = QStringLiteral("taken");

/// Whether the agent at `address` answers GET /health with true. Blocks for at most a second.
bool answersHealthy(const QString &address);

/// The child of `parent` whose command line begins with these words, the first without its folder;
/// 0 when there is none.
pid_t childRunning(pid_t parent, const QByteArrayList &words);

} // namespace qd::host
