// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/async/task.h"
#include "shared/protocol/api/automation_job.h"

/// Runs Git for a job. Its files go to the current directory, which is the run's own.
namespace qd::cli {

/// The job's secrets with which Git logs in.
inline constexpr QLatin1String kGitPassword("SECRET_GIT_PASSWORD");
inline constexpr QLatin1String kGitSshKey("SECRET_GIT_SSH_KEY");
inline constexpr QLatin1String kGitKnownHosts("SECRET_GIT_KNOWN_HOSTS");

/// The commit that cloneRepository() would get. It downloads no objects.
Task<QString> pollRepository(automations::Job job);
/// Clones the newest commit into the job's checkout directory, and returns the commit's ID.
Task<QString> cloneRepository(automations::Job job);

/// The repository to which a server has redirected Git's first request. Pure.
Result<QString> redirectedRepository(const QString &url, const QString &location, bool hasPassword);

} // namespace qd::cli
