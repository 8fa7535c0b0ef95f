// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/app_sources/draft.h"
#include "shared/protocol/application/input_fields.h"

/// Compose files as the source of a draft.
namespace qd::definition {

struct ComposeInput {
    /// Its environment has the variables of `setBy`, and replaces those that it gave earlier.
    compose::Options options;
    compose::Files files;
    QString setBy;            ///< empty: the variables stay as they are in the draft
    Source source;            ///< only origin, computer, path and text count
    bool isReplay = false;    ///< `files` are the stored ones: nothing is uploaded or built
    StringMap ambient;        ///< for the names that no setting has
    QString inPlaceNode = {}; ///< as in compose::Host

    /// With `source.text` in place. For pasted text, it also sets the paths in `given`.
    compose::Files filesFor(compose::Options &given) const;
};

/// This computer's files, with a shell's variables.
ComposeInput localInput(const compose::Options &options);
/// Fails if the source has neither text nor files.
Result<ComposeInput> storedInput(const Source &source);
/// Sets the draft's project, source and variables. It reads only `input.files`.
Result<void> convertCompose(Draft &draft, const ComposeInput &input);

} // namespace qd::definition
