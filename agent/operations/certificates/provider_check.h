// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/async/task.h"
#include "shared/protocol/api/methods/certificates.h"

namespace qd::certificates {

/// Fails if this lego lacks the DNS provider, or rejects its settings. The CA is not contacted.
Task<> checkDnsProvider(QString program, QString runDirectory, api::IssuerSettings settings);

} // namespace qd::certificates
