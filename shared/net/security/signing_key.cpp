// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/net/security/signing_key.h"

#include "shared/base/json_text.h"
#include "shared/net/security/openssl.h"

#include <QMessageAuthenticationCode>
#include <array>
#include <openssl/core_names.h>
#include <openssl/err.h>

namespace qd::security {
namespace {

constexpr int kScalarBytes = 32;
using DerSignature = std::array<unsigned char, 72>;
using SignaturePair = std::unique_ptr<ECDSA_SIG, ssl::Deleter<ECDSA_SIG_free>>;
using DigestContext = std::unique_ptr<EVP_MD_CTX, ssl::Deleter<EVP_MD_CTX_free>>;

const unsigned char *octetsOf(const QByteArray &bytes)
{
    return reinterpret_cast<const unsigned char *>(bytes.constData());
}

QByteArray scalarBytes(const BIGNUM *number)
{
    QByteArray bytes(kScalarBytes, '\0');
    BN_bn2binpad(number, reinterpret_cast<unsigned char *>(bytes.data()), kScalarBytes);
    return bytes;
}

QString webKeyText(const QByteArray &bytes)
{
    return QString::fromLatin1(
        bytes.toBase64(QByteArray::Base64UrlEncoding | QByteArray::OmitTrailingEquals));
}

} // namespace

QByteArray deriveKey(const QByteArray &secret, const QByteArray &purpose)
{
    QByteArray scalar =
        QMessageAuthenticationCode::hash(purpose, secret, QCryptographicHash::Sha256);
    scalar[0] = char(scalar[0] & 0x7f); // below the order of the curve
    // An ECPrivateKey of RFC 5915.
    const QByteArray text = (QByteArray::fromHex("30310201010420") + scalar +
                             QByteArray::fromHex("a00a06082a8648ce3d030107"))
                                .toBase64();
    const QByteArray label = "EC PRIVATE KEY-----\n";
    return "-----BEGIN " + label + text.left(64) + '\n' + text.mid(64) + "\n-----END " + label;
}

Result<SigningKey> SigningKey::load(const QByteArray &pem)
{
    auto parsed = ssl::keyFromPem(pem);
    QD_TRY(parsed);
    SigningKey key;
    key.m_key = std::move(*parsed);
    QJsonObject &json = key.m_publicKey;
    json = {{"crv", "P-256"}, {"kty", "EC"}};
    for (const auto &[name, parameter] :
         {std::pair("x", OSSL_PKEY_PARAM_EC_PUB_X), {"y", OSSL_PKEY_PARAM_EC_PUB_Y}}) {
        BIGNUM *number = nullptr;
        if (EVP_PKEY_get_bits(key.m_key.get()) != 8 * kScalarBytes ||
            EVP_PKEY_get_bn_param(key.m_key.get(), parameter, &number) != 1)
            return fail(ssl::lastError(QStringLiteral("Reading a P-256 key")));
        json.insert(QLatin1String(name), webKeyText(scalarBytes(number)));
        BN_free(number);
    }
    json.insert(
        u"kid",
        webKeyText(QCryptographicHash::hash(compactJson(json), QCryptographicHash::Sha256)));
    json.insert(u"alg", "ES256");
    json.insert(u"use", "sig");
    return key;
}

Result<QByteArray> SigningKey::sign(const QByteArray &message) const
{
    const DigestContext context(EVP_MD_CTX_new());
    DerSignature der{};
    size_t size = der.size();
    const bool isSigned =
        context &&
        EVP_DigestSignInit(context.get(), nullptr, EVP_sha256(), nullptr, m_key.get()) == 1 &&
        EVP_DigestSign(
            context.get(), der.data(), &size, octetsOf(message), size_t(message.size())) == 1;
    const unsigned char *start = der.data();
    const SignaturePair pair(isSigned ? d2i_ECDSA_SIG(nullptr, &start, long(size)) : nullptr);
    if (!pair)
        return fail(ssl::lastError(QStringLiteral("Signing")));
    return scalarBytes(ECDSA_SIG_get0_r(pair.get())) + scalarBytes(ECDSA_SIG_get0_s(pair.get()));
}

bool SigningKey::verifies(const QByteArray &message, const QByteArray &signature) const
{
    const SignaturePair pair(ECDSA_SIG_new());
    const DigestContext context(EVP_MD_CTX_new());
    if (signature.size() != 2 * kScalarBytes || !pair || !context ||
        ECDSA_SIG_set0(
            pair.get(), BN_bin2bn(octetsOf(signature), kScalarBytes, nullptr),
            BN_bin2bn(octetsOf(signature) + kScalarBytes, kScalarBytes, nullptr)) != 1)
        return false;
    DerSignature der{};
    unsigned char *end = der.data();
    const int size = i2d_ECDSA_SIG(pair.get(), &end);
    const bool isValid =
        size > 0 &&
        EVP_DigestVerifyInit(context.get(), nullptr, EVP_sha256(), nullptr, m_key.get()) == 1 &&
        EVP_DigestVerify(
            context.get(), der.data(), size_t(size), octetsOf(message), size_t(message.size())) ==
            1;
    ERR_clear_error();
    return isValid;
}

} // namespace qd::security
