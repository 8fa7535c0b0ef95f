// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "tests/simulation/operations/workflows/tokens.h"

/// Every command that touches the data of the application "blog", whose pod has the claims "db" and
/// "files". Each picks its own arguments, and may be refused.
namespace qd::opsim {

inline const QString kBlogBackups = QStringLiteral("s3:https://storage.invalid/blog");

/// Whether its workload names the application, as that of a real deployment does.
inline bool g_hasOwnerAnnotation = false;

struct DataCommand {
    const char *name;
    int weight;
    Task<> (*run)(Tokens *tokens);
};

const QList<DataCommand> &dataCommands();
/// Deploys the application, and takes its first backup.
Task<> installBlog(bool isReplicated);
/// Takes a backup first.
Task<> updateBlog();
/// Does what the lists and errors advise, until the token is in its claim again.
Task<> bringBack(Tokens *tokens, int token);
/// What the cluster is still working on; empty if nothing.
QString pendingDataWork();

} // namespace qd::opsim
