// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/ingress/engine/sources.h"

namespace qd::ingress {

/// Adds a source for each application that has a Git webhook. It leads one path of the
/// application's hosts to the voters, and so takes no host that the namespace does not have.
QList<Source> withWebhooks(const QList<Source> &ingresses, const kube::State &state);

} // namespace qd::ingress
