// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/app_sources/draft.h"

/// The last revision of a Compose project that is down. It stays until all services are deployed
/// again. Of other sources, only the restrictions count. kept_record.cpp also has planRemoval(),
/// which writes it.
namespace qd::definition {

/// Its `record` is empty if there is none.
Task<deploy::Revision> keptRevision(kubeclient::Client client, QString ns, QString name);
/// For a settled draft: the services that return get their images, and their settings are compared
/// with the source that they had.
Task<Draft> withReturningServices(kubeclient::Client client, Draft draft);
/// Records that `down` must no longer keep the adopted images of the plan's workloads.
Task<> notePull(kubeclient::Client client, deploy::Plan pulled);

} // namespace qd::definition
