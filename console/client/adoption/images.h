// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/adoption/docker.h"
#include "console/client/app_sources/draft.h"
#include "console/client/app_transfers/project.h"

namespace qd::adoption {

/// Makes the draft run exactly the containers' images, and imports those that the cluster lacks.
/// It contacts no registry: a tag may have moved, and a newer database would convert the data.
Task<definition::Draft> withImages(
    session::Client &session, definition::Draft draft, QList<DockerContainer> containers,
    project::Progress progress);

} // namespace qd::adoption
