// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>

namespace qd::fleet::v1 {

/// The API's description of itself, in the format of Google's API discovery service: which
/// resources there are, what each method takes and gives.
const QByteArray &discoveryDocument();

} // namespace qd::fleet::v1
