// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/core/context.h"
#include "shared/protocol/api/methods/survivors.h"

namespace qd::survivors {

/// Precedes the name of a fenced copy in the list of a node's directories.
inline const QString kFencedPrefix = QStringLiteral(".fenced/");

/// Serves the leader's requests about the directories on this node.
class NodeDirectories : public operations::Feature {
public:
    explicit NodeDirectories(const operations::Context &context);

protected:
    operations::Context m_context;

private:
    Task<api::Items<QString>> list();
    Task<> rename(api::DirectoryRename request);
};

} // namespace qd::survivors
