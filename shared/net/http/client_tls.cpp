// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/net/http/client_tls.h"

#include "shared/os/text_file.h"

#include <QSslCertificate>
#include <QSslKey>

namespace qd::http {
namespace {

Result<QList<QSslCertificate>> certificatesOf(const QString &path)
{
    const auto pem = readTextFile(path, kMaxPemFileBytes);
    if (!pem)
        return fail(uncapitalized(pem.error())
                        .during(QStringLiteral("%1 contains no certificate").arg(path))
                        .as(code::badInput));
    const QList<QSslCertificate> out = QSslCertificate::fromData(*pem);
    if (out.isEmpty())
        return fail(code::badInput, QStringLiteral("%1 contains no certificate").arg(path));
    return out;
}

Result<QSslKey> keyOf(const QString &path)
{
    const auto pem = readTextFile(path, kMaxPemFileBytes);
    if (!pem)
        return fail(uncapitalized(pem.error()));
    for (const QSsl::KeyAlgorithm algorithm : {QSsl::Ec, QSsl::Rsa}) {
        const QSslKey key(*pem, algorithm);
        if (!key.isNull())
            return key;
    }
    return fail(code::badInput, QStringLiteral("%1 contains no private key").arg(path));
}

} // namespace

Result<QSslConfiguration> clientTls(const ClientTlsFiles &files)
{
    QSslConfiguration out = QSslConfiguration::defaultConfiguration();
    if (!files.trusted.isEmpty()) {
        const auto trusted = certificatesOf(files.trusted);
        if (!trusted)
            return fail(trusted.error());
        out.setCaCertificates(*trusted);
    }
    if (files.certificate.isEmpty())
        return out;
    const auto chain = certificatesOf(files.certificate);
    if (!chain)
        return fail(chain.error());
    out.setLocalCertificateChain(*chain);
    const auto key = keyOf(files.key);
    if (!key)
        return fail(key.error());
    out.setPrivateKey(*key);
    return out;
}

} // namespace qd::http
