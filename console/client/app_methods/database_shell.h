// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/app_methods/target.h"
#include "console/client/files/command_runner.h"

namespace qd::applications {

/// Runs a database's own tools in its container.
struct DatabaseShell {
    QJsonObject workload;
    files::Runner runner;

    QString service() const { return serviceNameOf(workload); }
    /// The arguments are one of the script's verbs: "probe", "clients", "dump", "load" with its
    /// own, "alive", "confirmed" or "abandoned". If the tool fails, the error has the code
    /// kToolFailed.
    Task<> run(files::RemoteCommand command) const;
    Task<QStringList> lines(QString verb) const;
};

inline constexpr QLatin1String kToolFailed("database.failed");

/// In a ready pod of the service that the request names, or else of the only database.
Task<DatabaseShell> openDatabase(const Target *target);

} // namespace qd::applications
