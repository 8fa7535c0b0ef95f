// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/native/record.h"
#include "agent/containers/native/users.h"

/// When a container gets a probe runner, and the messages to and from it. Pure.
namespace qd::nativeruntime {

struct ProbeOutput {
    QByteArray tail;
    int exitCode = 0;
};

/// Whether a resident process harms nothing, and its children get what `runc exec` would give them.
bool allowsProbeRunner(const Record &record, const Credentials &user);
/// Empty if the command does not fit into a request.
QByteArray encodeProbeRequest(const Process &main, const QStringList &command);
/// Empty unless the command has run. The container may have written these bytes.
std::optional<ProbeOutput> decodeProbeResponse(const QByteArray &bytes);

} // namespace qd::nativeruntime
