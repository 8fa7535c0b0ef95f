// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/disk/release_file.h"

#include "agent/update/disk/version.h"
#include "shared/base/invalid.h"
#include "shared/base/json_text.h"
#include "shared/base/nesting_limits.h"
#include "shared/base/string_utils.h"
#include "shared/os/text_file.h"

#include <QDir>
#include <QtEndian>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>

namespace qd::update {
namespace {

/// Followed by the format version as a digit.
constexpr QByteArrayView kReleaseMagic = "QDRELEASE/";
constexpr char kReleaseFormat = '1';
constexpr qsizetype kLengthOffset = kReleaseMagic.size() + 2;
constexpr qsizetype kManifestOffset = kLengthOffset + 4;
constexpr qsizetype kSignatureBytes = 64;
constexpr qsizetype kMaxManifestBytes = kHeaderBytes - kManifestOffset - kSignatureBytes;

using SigningKey = std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)>;
using MemoryBio = std::unique_ptr<BIO, decltype(&BIO_free)>;
using DigestContext = std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)>;

const unsigned char *unsignedBytes(const QByteArray &bytes)
{
    return reinterpret_cast<const unsigned char *>(bytes.constData());
}

/// Null unless it is an Ed25519 key. Never asks for a passphrase.
template <class Reader>
SigningKey readSigningKey(const QByteArray &pem, Reader read)
{
    const MemoryBio bio(BIO_new_mem_buf(pem.constData(), int(pem.size())), BIO_free);
    pem_password_cb *const noPassphrase = [](char *, int, int, void *) { return -1; };
    SigningKey key(read(bio.get(), nullptr, noPassphrase, nullptr), EVP_PKEY_free);
    if (key && EVP_PKEY_get_id(key.get()) != EVP_PKEY_ED25519)
        key.reset();
    ERR_clear_error();
    return key;
}

bool isSignedBy(const QByteArray &message, const QByteArray &signature, const QByteArray &pem)
{
    const SigningKey key = readSigningKey(pem, PEM_read_bio_PUBKEY);
    const DigestContext context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
    const bool isValid =
        key && EVP_DigestVerifyInit(context.get(), nullptr, nullptr, nullptr, key.get()) == 1 &&
        EVP_DigestVerify(
            context.get(), unsignedBytes(signature), size_t(signature.size()),
            unsignedBytes(message), size_t(message.size())) == 1;
    ERR_clear_error();
    return isValid;
}

QByteArray contentsOf(const MemoryBio &bio)
{
    char *data = nullptr;
    const long size = BIO_get_mem_data(bio.get(), &data);
    return {data, size};
}

Result<void> validateManifest(const Manifest &manifest)
{
    QD_TRY(parseVersion(manifest.version));
    if (!matchesWhole(manifest.board, "[a-z0-9][a-z0-9_-]{0,63}"))
        return invalid(QStringLiteral("Invalid board \"%1\"").arg(manifest.board.left(64)));
    if (manifest.imageBytes < 1 || manifest.imageBytes > kMaxImageBytes)
        return invalid(QStringLiteral("The image must have from 1 byte to 4 GiB"));
    if (!matchesWhole(QString::fromLatin1(manifest.imageSha256), "[0-9a-f]{64}"))
        return invalid(QStringLiteral("Invalid image hash"));
    return {};
}

/// The length of the part that the signature covers: everything before it.
Result<qsizetype> signedLength(const QByteArray &header)
{
    if (!isReleaseHeader(header))
        return fail(code::corrupt, QStringLiteral("Not a Quarterdeck release"));
    if (header.size() != kHeaderBytes)
        return fail(code::corrupt, QStringLiteral("The release's header is truncated"));
    if (header.at(kReleaseMagic.size()) != kReleaseFormat)
        return fail(code::unsupported, QStringLiteral("The release has a newer file format"));
    const qsizetype length = qFromBigEndian<quint32>(header.constData() + kLengthOffset);
    if (length > kMaxManifestBytes)
        return fail(code::corrupt, QStringLiteral("The release's manifest is too long"));
    return kManifestOffset + length;
}

} // namespace

QJsonObject Manifest::toJson() const
{
    return {
        {"version", version},
        {"board", board},
        {"imageBytes", imageBytes},
        {"imageSha256", QString::fromLatin1(imageSha256)},
        {"created", created.toUTC().toString(Qt::ISODate)},
        {"notes", notes},
        {"components", QJsonArray::fromStringList(components)}};
}

bool isReleaseHeader(QByteArrayView bytes)
{
    return bytes.startsWith(kReleaseMagic);
}

Result<Manifest> parseHeader(const QByteArray &header)
{
    QD_TRY_ASSIGN(end, signedLength(header));
    const QByteArray text = header.mid(kManifestOffset, *end - kManifestOffset);
    const QJsonDocument document =
        checkJsonNesting(text) ? QJsonDocument::fromJson(text) : QJsonDocument();
    if (!document.isObject())
        return fail(code::corrupt, QStringLiteral("The release's manifest is not valid JSON"));
    Manifest manifest;
    manifest.version = document["version"].toString();
    manifest.board = document["board"].toString();
    manifest.imageBytes = document["imageBytes"].toInteger();
    manifest.imageSha256 = document["imageSha256"].toString().toLatin1();
    manifest.created = QDateTime::fromString(document["created"].toString(), Qt::ISODate);
    manifest.notes = document["notes"].toString();
    for (const auto component : document["components"].toArray())
        manifest.components.append(component.toString());
    if (const auto valid = validateManifest(manifest); !valid)
        return fail(
            valid.error().during(QStringLiteral("Invalid release manifest")).as(code::corrupt));
    return manifest;
}

Result<Manifest> verifyHeader(const QByteArray &header, const QByteArrayList &publicKeys)
{
    QD_TRY_ASSIGN(end, signedLength(header));
    if (publicKeys.isEmpty())
        return fail(
            code::denied,
            QStringLiteral("Cannot verify the release's signature: no release key is installed"));
    for (const QByteArray &key : publicKeys) {
        if (isSignedBy(header.left(*end), header.mid(*end, kSignatureBytes), key))
            return parseHeader(header);
    }
    return fail(code::denied, QStringLiteral("The release has no signature by a trusted key"));
}

Result<QByteArray> signHeader(const Manifest &manifest, const QByteArray &privateKey)
{
    QD_TRY(validateManifest(manifest));
    const QByteArray text = compactJson(manifest.toJson());
    if (text.size() > kMaxManifestBytes)
        return fail(
            code::limit,
            QStringLiteral("The manifest has %1 bytes; the limit is %2. Shorten the notes")
                .arg(text.size())
                .arg(kMaxManifestBytes));
    QByteArray header = kReleaseMagic.toByteArray() + kReleaseFormat + '\n' + QByteArray(4, 0);
    qToBigEndian(quint32(text.size()), header.data() + kLengthOffset);
    header += text;

    const SigningKey key = readSigningKey(privateKey, PEM_read_bio_PrivateKey);
    if (!key)
        return invalid(
            QStringLiteral("The signing key is not an unencrypted Ed25519 private key in PEM"));
    const DigestContext context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
    QByteArray signature(kSignatureBytes, 0);
    size_t length = kSignatureBytes;
    if (EVP_DigestSignInit(context.get(), nullptr, nullptr, nullptr, key.get()) != 1 ||
        EVP_DigestSign(
            context.get(), reinterpret_cast<unsigned char *>(signature.data()), &length,
            unsignedBytes(header), size_t(header.size())) != 1)
        return fail(code::internal, QStringLiteral("Cannot sign the release"));
    return (header + signature).leftJustified(kHeaderBytes, 0);
}

Result<KeyPair> generateKeyPair()
{
    const SigningKey key(EVP_PKEY_Q_keygen(nullptr, nullptr, "ED25519"), EVP_PKEY_free);
    const MemoryBio secret(BIO_new(BIO_s_mem()), BIO_free);
    const MemoryBio open(BIO_new(BIO_s_mem()), BIO_free);
    if (!key || PEM_write_bio_PUBKEY(open.get(), key.get()) != 1 ||
        PEM_write_bio_PrivateKey(secret.get(), key.get(), nullptr, nullptr, 0, nullptr, nullptr) !=
            1)
        return fail(code::internal, QStringLiteral("Cannot generate a signing key"));
    return KeyPair{contentsOf(secret), contentsOf(open)};
}

QByteArrayList loadPublicKeys(const QStringList &directories)
{
    QByteArrayList keys;
    for (const QString &directory : directories) {
        const QFileInfoList files = QDir(directory).entryInfoList({"*.pem"}, QDir::Files);
        for (const QFileInfo &file : files) {
            if (const auto pem = readTextFile(file.filePath(), kMaxPemFileBytes))
                keys.append(*pem);
            else
                qWarning("Ignoring a release key: %s", qUtf8Printable(pem.error().text()));
        }
    }
    return keys;
}

} // namespace qd::update
