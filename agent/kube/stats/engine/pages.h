// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/stats/engine/figures.h"

/// The kubelet's pages, with its names and labels. A figure that is unknown is left out.
namespace qd::kube::stats {

QByteArray cadvisorPage(const NodeStats &node);
QByteArray resourcePage(const NodeStats &node);
QByteArray summaryPage(const NodeStats &node);

} // namespace qd::kube::stats
