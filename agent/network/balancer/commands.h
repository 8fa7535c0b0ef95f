// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QStringList>

/// Each runs a command with its arguments and returns the exit status.
namespace qd::balancer {

int runConfd(const QStringList &arguments);
int runRouter(const QStringList &arguments);

} // namespace qd::balancer
