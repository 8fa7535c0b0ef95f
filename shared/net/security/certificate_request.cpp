// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/net/security/certificate_request.h"

#include "shared/net/security/openssl.h"

#include <openssl/err.h>

namespace qd::security {

bool isValidCertificateRequest(const QByteArray &pem)
{
    if (pem.size() > kMaxRequestPemBytes)
        return false;
    const auto request = ssl::requestFromPem(pem);
    EVP_PKEY *key = request ? X509_REQ_get0_pubkey(request->get()) : nullptr;
    const bool isValid = key && X509_REQ_verify(request->get(), key) == 1;
    ERR_clear_error(); // a TLS connection on this thread would take the errors for its own
    return isValid;
}

} // namespace qd::security
