// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>

namespace qd::security {

inline constexpr qsizetype kMaxRequestPemBytes = 256 << 10;

/// Whether this is a PKCS #10 request, within the size limit, that its own key has signed.
bool isValidCertificateRequest(const QByteArray &pem);

} // namespace qd::security
