// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/net/http/tls_context.h"

#include "shared/base/invalid.h"
#include "shared/base/log.h"
#include "shared/net/security/openssl.h"
#include "shared/os/text_file.h"

#include <QDateTime>
#include <QFileInfo>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>

namespace qd::http {

namespace {

using security::ssl::Bio;
using security::ssl::Certificate;
using security::ssl::Key;
using security::ssl::noPassphrase;
using security::ssl::reader;

constexpr const char *kCiphers = "ECDHE+AESGCM:ECDHE+CHACHA20";
constexpr QByteArrayView kSession = "qd-http";
constexpr unsigned char kProtocols[] = "\x08http/1.1\x02h2"; // in order of preference
constexpr unsigned kHttp1Only = 9;

/// The certificates in a PEM, in their order.
std::vector<Certificate> certificatesIn(const QByteArray &pem)
{
    std::vector<Certificate> out;
    const Bio from = reader(pem);
    while (X509 *const one = PEM_read_bio_X509(from.get(), nullptr, noPassphrase, nullptr))
        out.emplace_back(one);
    ERR_clear_error(); // what follows the last one is none
    return out;
}

tl::unexpected<Error> bad(const QString &path, const char *what)
{
    return invalid(path + QLatin1Char(' ') + QLatin1String(what));
}

/// Why OpenSSL has just rejected a well-formed certificate, such as one signed with SHA-1.
QString rejectionOf(X509 *certificate)
{
    const char *const reason = ERR_reason_error_string(ERR_peek_last_error());
    ERR_clear_error();
    const bool isSha1 = X509_get_signature_nid(certificate) == NID_sha1WithRSAEncryption ||
                        X509_get_signature_nid(certificate) == NID_ecdsa_with_SHA1;
    return QStringLiteral("contains a certificate that OpenSSL rejects: %1 (signed with %2, %3-bit "
                          "key); reissue it with SHA-256 and an EC or 2048-bit RSA key")
        .arg(
            QLatin1String(reason != nullptr ? reason : "unknown reason"),
            QLatin1String(isSha1 ? "SHA-1" : OBJ_nid2ln(X509_get_signature_nid(certificate))))
        .arg(EVP_PKEY_get_bits(X509_get0_pubkey(certificate)));
}

/// The protocol that we speak, if the client knows it; one that names others only is let in too,
/// for it may ask and be understood.
int chooseProtocol(
    SSL *session, const unsigned char **out, unsigned char *size, const unsigned char *offered,
    unsigned offeredSize, void *)
{
    unsigned char *chosen = nullptr;
    const auto *const context = static_cast<const TlsContext *>(SSL_get_app_data(session));
    const bool http2 = context != nullptr && context->offersHttp2();
    const int found = SSL_select_next_proto(
        &chosen, size, kProtocols, http2 ? sizeof kProtocols - 1 : kHttp1Only, offered,
        offeredSize);
    *out = chosen;
    return found == OPENSSL_NPN_NEGOTIATED ? SSL_TLSEXT_ERR_OK : SSL_TLSEXT_ERR_NOACK;
}

Result<void> present(SSL_CTX *context, const TlsIdentity &identity)
{
    const std::vector<Certificate> chain = certificatesIn(identity.certificate);
    if (chain.empty())
        return bad(identity.certificatePath, "contains no PEM certificate");
    if (SSL_CTX_use_certificate(context, chain.front().get()) != 1)
        return invalid(identity.certificatePath + u' ' + rejectionOf(chain.front().get()));
    for (size_t i = 1; i < chain.size(); ++i) {
        if (SSL_CTX_add1_chain_cert(context, chain[i].get()) == 1)
            continue;
        const QString reason = rejectionOf(chain[i].get());
        qCWarning(lcHttp).noquote() << "Incomplete chain:" << identity.certificatePath << reason;
    }
    const Bio from = reader(identity.key);
    const Key key(PEM_read_bio_PrivateKey(from.get(), nullptr, noPassphrase, nullptr));
    if (!key)
        return bad(identity.keyPath, "contains no PEM private key, or the key needs a passphrase");
    if (X509_check_private_key(chain.front().get(), key.get()) != 1)
        return invalid(QStringLiteral("the key in %1 does not match the certificate in %2")
                           .arg(identity.keyPath, identity.certificatePath));
    if (SSL_CTX_use_PrivateKey(context, key.get()) != 1)
        return bad(identity.keyPath, "contains a key that OpenSSL rejects");
    return {};
}

Result<void> demand(SSL_CTX *context, const TlsIdentity &identity)
{
    if (identity.requestsCertificate) {
        SSL_CTX_set_verify(context, SSL_VERIFY_PEER, nullptr);
        SSL_CTX_set_cert_verify_callback(
            context, [](X509_STORE_CTX *, void *) { return 1; }, nullptr);
        return {};
    }
    if (identity.trusted.isEmpty() && identity.trustedPath.isEmpty())
        return {};
    const std::vector<Certificate> authorities = certificatesIn(identity.trusted);
    if (authorities.empty())
        return bad(identity.trustedPath, "contains no PEM certificate");
    for (const Certificate &authority : authorities) {
        X509_STORE_add_cert(SSL_CTX_get_cert_store(context), authority.get());
        SSL_CTX_add_client_CA(context, authority.get());
    }
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
    return {};
}

} // namespace

Result<TlsIdentity> TlsIdentity::read(
    const QString &certificatePath, const QString &keyPath, const QString &trustedPath)
{
    TlsIdentity out;
    out.certificatePath = certificatePath;
    out.keyPath = keyPath;
    out.trustedPath = trustedPath;
    for (const auto &[path, pem] :
         {std::pair{certificatePath, &out.certificate}, std::pair{keyPath, &out.key},
          std::pair{trustedPath, &out.trusted}}) {
        if (path.isEmpty())
            continue;
        const auto read = readTextFile(path, kMaxPemFileBytes);
        if (!read)
            return fail(uncapitalized(read.error()));
        *pem = *read;
    }
    return out;
}

TlsContext::Stamp TlsContext::stampOfNow() const
{
    Stamp out{};
    for (size_t i = 0; i < m_paths.size(); ++i) {
        const QFileInfo file(m_paths[i]);
        if (!m_paths[i].isEmpty() && file.exists())
            out[i] = {file.lastModified().toMSecsSinceEpoch(), file.size()};
    }
    return out;
}

void TlsContext::refresh()
{
    if (m_source) {
        if (const auto current = m_source())
            m_context = current->m_context;
        return;
    }
    if (m_paths[0].isEmpty())
        return; // it did not come from files
    const Stamp now = stampOfNow();
    if (now == m_stamp)
        return;
    m_stamp = now;
    auto identity = TlsIdentity::read(m_paths[0], m_paths[1], m_paths[2]);
    if (!identity) {
        qCWarning(lcHttp).noquote()
            << "keeping the current TLS certificate:" << identity.error().text();
        return;
    }
    identity->namesClients = m_namesClients;
    auto made = make(*identity);
    if (!made) {
        qCWarning(lcHttp).noquote()
            << "keeping the current TLS certificate:" << made.error().text();
        return;
    }
    m_context = std::move(made->m_context);
    qCInfo(lcHttp).noquote() << "reloaded the TLS certificate from" << m_paths[0];
}

Result<TlsContext> TlsContext::make(const TlsIdentity &identity)
{
    TlsContext out;
    out.m_namesClients = identity.namesClients;
    out.m_paths = {identity.certificatePath, identity.keyPath, identity.trustedPath};
    if (!identity.certificatePath.isEmpty())
        out.m_stamp = out.stampOfNow();
    out.m_context = {SSL_CTX_new(TLS_server_method()), SSL_CTX_free};
    SSL_CTX *const context = out.m_context.get();
    if (context == nullptr || SSL_CTX_set_cipher_list(context, kCiphers) != 1 ||
        SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION) != 1)
        return fail(code::internal, QStringLiteral("cannot create an OpenSSL TLS context"));
    SSL_CTX_set_options(
        context, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION | SSL_OP_NO_TICKET |
                     SSL_OP_CIPHER_SERVER_PREFERENCE | SSL_OP_IGNORE_UNEXPECTED_EOF);
    // Each connection proves anew who it is.
    SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_num_tickets(context, 0);
    SSL_CTX_set_session_id_context(
        context, reinterpret_cast<const unsigned char *>(kSession.data()),
        unsigned(kSession.size()));
    SSL_CTX_set_mode(
        context, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
                     SSL_MODE_RELEASE_BUFFERS);
    SSL_CTX_set_read_ahead(context, 1);
    SSL_CTX_set_alpn_select_cb(context, chooseProtocol, nullptr);
    if (const auto presented = present(context, identity); !presented)
        return fail(presented.error());
    if (const auto demanded = demand(context, identity); !demanded)
        return fail(demanded.error());
    return out;
}

} // namespace qd::http
