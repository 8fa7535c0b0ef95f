// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/rkt/common.h"
#include "agent/containers/rkt/engine/discovery.h"

/// HTTP requests, with the credentials of auth.d. These functions block.
namespace qd::appc {

/// The value of the Authorization header for a host; empty if there is none. `kind` is "auth", or
/// "dockerAuth" for a registry.
Result<QByteArray>
findAuthorization(const Settings &settings, const QString &kind, const QString &host);

/// For content that a signature protects, so plain HTTP is allowed. An HTML page is an error.
Result<void>
downloadFile(const Settings &settings, const QString &url, const QString &path, qint64 maxBytes);
/// For discovery pages and keys: only over HTTPS, unless the settings allow HTTP.
Result<QByteArray> downloadSecurely(const Settings &settings, const QString &url, qint64 maxBytes);

/// Meta discovery: tries the name and then its parents, until it has what `needsKeys` asks for.
Result<Discovered> discover(const Settings &settings, const Dependency &wanted, bool needsKeys);

} // namespace qd::appc
