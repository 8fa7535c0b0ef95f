// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/core/invocation.h"
#include "console/client/app_transfers/project.h"

/// The Compose commands that change a project.
namespace qd::cli {

compose::Options composeOptions(const Invocation &run);
/// A bar on a terminal; otherwise a line for each step, and every few seconds.
project::Progress transferProgress(Invocation *run);

Task<> composeUp(Invocation *run, compose::Project project);
Task<> composeDown(Invocation *run, compose::Project project);
/// Fails if the deployed project seems to be another one of the same name.
Task<> confirmComposeOrigin(Invocation *run, compose::Project project);
/// Provides the image, volumes and dependencies of SERVICE, but does not deploy it. Returns the
/// project with the objects that `up SERVICE` would apply.
Task<compose::Project> prepareComposeRun(Invocation *run, compose::Project project);
Task<> composePull(Invocation *run, compose::Project project);
Task<> composeBuild(Invocation *run, compose::Project project);

} // namespace qd::cli
