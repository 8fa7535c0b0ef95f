// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/catalog.h"

/// The documents that are generated from the declarations.
namespace qd::api {

/// The Markdown tables of methods, collections and records in docs/protocol.md.
QString protocolTables(const Catalog &catalog);
/// The TypeScript declarations of the records, the collections and `cluster.api`.
QString typeScriptDeclarations(const Catalog &catalog);
/// Replaces the lines between the BEGIN GENERATED and END GENERATED lines of a document.
Result<QString> replaceGenerated(const QString &document, const QString &generated);

} // namespace qd::api
