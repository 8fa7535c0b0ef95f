// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/core/invocation.h"
#include "shared/async/task.h"

/// `compose logs` and `app logs`.
namespace qd::cli {

struct LoggedPod {
    QString name;
    QString container; ///< its first
    QString status;    ///< as in `pod list`
};
/// The current pods, by the name of their workload.
using LoggedServices = QMap<QString, QList<LoggedPod>>;

QList<Option> serviceLogOptions();
/// Prints their lines in the order of time, with those of earlier runs and pods.
Task<> printServiceLogs(Invocation *run, QString ns, LoggedServices services, Values values);

} // namespace qd::cli
