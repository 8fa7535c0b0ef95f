// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/session/client.h"

namespace qd::scripting {

/// The method name under which kube_calls.js opens these streams.
inline constexpr QStringView kKubeStream = u"kube";

/// Runs one call of `cluster.kube`. The request is {verb, kind, name, options, ...}. Each line of
/// the stream is JSON with `object` (and `type`, in a watch), `warning`, `out`, `err` or
/// `exitCode`.
std::unique_ptr<session::ByteStream>
openKubeStream(session::Client &client, const QJsonObject &request);

} // namespace qd::scripting
