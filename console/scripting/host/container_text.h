// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/session/client.h"

namespace qd::scripting {

/// Whether openContainerText() handles the method: container.logs and container.exec.
bool isContainerOutput(const QString &method);

/// The method's stream with `out` and `err` as text, because scripts have no byte strings. Invalid
/// UTF-8 becomes U+FFFD. The input of an exec is the extra parameter `inputText`, then end of file.
std::unique_ptr<session::ByteStream>
openContainerText(session::Client &client, const QString &method, const QCborMap &params);

} // namespace qd::scripting
