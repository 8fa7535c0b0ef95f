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

/// Empty for a malformed signature.
QByteArray derOfEs256(const QByteArray &signature)
{
    const SignaturePair pair(ECDSA_SIG_new());
    if (signature.size() != 2 * kScalarBytes || !pair ||
        ECDSA_SIG_set0(
            pair.get(), BN_bin2bn(octetsOf(signature), kScalarBytes, nullptr),
            BN_bin2bn(octetsOf(signature) + kScalarBytes, kScalarBytes, nullptr)) != 1)
        return {};
    DerSignature der{};
    unsigned char *end = der.data();
    const int size = i2d_ECDSA_SIG(pair.get(), &end);
    return {reinterpret_cast<const char *>(der.data()), std::max(size, 0)};
}

bool verifySha256(EVP_PKEY *key, const QByteArray &message, const QByteArray &signature)
{
    const DigestContext context(EVP_MD_CTX_new());
    const bool isValid =
        context && EVP_DigestVerifyInit(context.get(), nullptr, EVP_sha256(), nullptr, key) == 1 &&
        EVP_DigestVerify(
            context.get(), octetsOf(signature), size_t(signature.size()), octetsOf(message),
            size_t(message.size())) == 1;
    ERR_clear_error();
    return isValid;
}

/// An RSA or P-256 public key, or null.
ssl::Key parseWebKey(const QJsonObject &key, bool isRsa)
{
    const auto field = [&key](const char *name) {
        return QByteArray::fromBase64(
            key[name].toString().toLatin1(), QByteArray::Base64UrlEncoding);
    };
    const auto number = [](const char *name, QByteArray &bytes) {
        if (QSysInfo::ByteOrder == QSysInfo::LittleEndian)
            std::ranges::reverse(bytes);
        return OSSL_PARAM_construct_BN(
            name, reinterpret_cast<uchar *>(bytes.data()), size_t(bytes.size()));
    };
    QByteArray modulus = field("n");
    QByteArray exponent = field("e");
    QByteArray curve = "P-256";
    QByteArray point = '\x04' + field("x") + field("y");
    // Each type of key ignores the other's parameters.
    std::array parameters{
        number(OSSL_PKEY_PARAM_RSA_N, modulus), number(OSSL_PKEY_PARAM_RSA_E, exponent),
        OSSL_PARAM_construct_utf8_string(OSSL_PKEY_PARAM_GROUP_NAME, curve.data(), 0),
        OSSL_PARAM_construct_octet_string(
            OSSL_PKEY_PARAM_PUB_KEY, point.data(), size_t(point.size())),
        OSSL_PARAM_construct_end()};
    const std::unique_ptr<EVP_PKEY_CTX, ssl::Deleter<EVP_PKEY_CTX_free>> context(
        EVP_PKEY_CTX_new_from_name(nullptr, isRsa ? "RSA" : "EC", nullptr));
    EVP_PKEY *parsed = nullptr;
    const bool isRead =
        context && EVP_PKEY_fromdata_init(context.get()) == 1 &&
        EVP_PKEY_fromdata(context.get(), &parsed, EVP_PKEY_PUBLIC_KEY, parameters.data()) == 1;
    ERR_clear_error();
    ssl::Key owned(parsed);
    return isRead ? std::move(owned) : nullptr;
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
    return verifySha256(m_key.get(), message, derOfEs256(signature));
}

bool verifyWithWebKey(
    const QJsonObject &key, const QString &algorithm, const QByteArray &message,
    const QByteArray &signature)
{
    constexpr int kMinRsaBits = 2048;
    const bool isRsa = key[u"kty"] == "RSA";
    if (algorithm != QLatin1String(isRsa ? "RS256" : "ES256") ||
        key[u"use"].toString("sig") != u"sig")
        return false;
    const ssl::Key parsed = parseWebKey(key, isRsa);
    return parsed && (!isRsa || EVP_PKEY_get_bits(parsed.get()) >= kMinRsaBits) &&
           verifySha256(parsed.get(), message, isRsa ? signature : derOfEs256(signature));
}

} // namespace qd::security
