// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/methods/trace.h"

#include <functional>

/// Filter expressions in the syntax of sysdig. Pure.
namespace qd::tracing {

inline constexpr qsizetype kMaxFilterLength = 4096;
inline constexpr int kMaxFilterDepth = 32;

using Filter = std::function<bool(const api::TraceRecord &)>;

/// An empty text matches everything. Errors: code::badInput and code::limit.
Result<Filter> parseFilter(const QString &text);
QStringList filterFields();

/// "root", or the user ID: the node's user database does not apply to a container.
QString userName(const api::TraceRecord &record);
bool isEvent(const api::TraceRecord &record);

} // namespace qd::tracing
