// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/app_sources/draft.h"

/// An application as plain files, to deploy it on another cluster.
namespace qd::definition {

/// Creates `directory` for its owner alone, because the files have secrets. Returns warnings.
Result<QStringList> writeBundle(const Definition &definition, const QString &directory);
/// Replaces the whole definition. An empty `ns` means that of the export. In another one, a new
/// application is a copy, which has no data in common with any other unless it `shares`.
Task<Draft>
readBundle(kubeclient::Client client, QString directory, QString ns, bool shares = false);

} // namespace qd::definition
