// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/core/invocation.h"

/// What `store export` and `kv export` have in common.
namespace qd::cli {

inline const QString kIncludeSecrets = QStringLiteral("include-secrets");

inline Option includeSecretsOption()
{
    return {kIncludeSecrets, {}, "also export Secrets, unencrypted"};
}

inline void printOmittedSecrets(Invocation &run, const QStringList &keys)
{
    if (!keys.isEmpty())
        run.out().note("These Secrets are omitted. To export them too, add --include-secrets.");
    for (const QString &key : keys)
        run.out().note("  " + visible(key));
}

} // namespace qd::cli
