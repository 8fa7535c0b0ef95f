// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/definition/compose_source.h"

/// What a project keeps when its files come from another place, such as a checkout.
namespace qd::definition {

/// Gives a checkout the profiles, further Compose files and env files of the last deployment.
/// Fails if the repository lacks a file that the services need.
Result<void> continueInCheckout(Draft &draft, ComposeInput &input);
/// Git has neither the data directories nor the files' modes and owners. Pure.
void keepWhatGitLacks(compose::Project &project, const Objects &stored);
/// Fails if the same mount, such as ~/data, would lead to other data from this directory. Pure.
Result<void> checkMountsStay(const compose::Project &project, const Definition &stored);

} // namespace qd::definition
