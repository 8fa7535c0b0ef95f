// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/application/definition.h"

/// A source has no word for renaming a service: one leaves, and another appears. This recognizes
/// the pair, so that its settings, domains and tasks follow. Pure.
namespace qd::definition {

/// The new names by the old ones. A service is the same if it writes the same volumes, or else runs
/// the same image and command, and no other candidate does.
StringMap renamedServices(const Objects &before, const Objects &after);
/// Changes the services that the settings and the declared domains name.
void renameServices(Definition &definition, const StringMap &renames);
/// Continues Definition::renames across a change of the objects.
StringMap renamesAfter(StringMap renames, const Objects &before, const Objects &after);

} // namespace qd::definition
