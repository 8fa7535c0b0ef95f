// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/rkt/engine/openpgp.h"

#include "shared/os/text_file.h"

#include <QCryptographicHash>
#include <map>

namespace qd::appc {
namespace {

enum PacketTag { kSignature = 2, kSecretKey = 5, kPublicKey = 6, kUserId = 13, kPublicSubkey = 14 };
enum SignatureType {
    kFirstCertification = 0x10,
    kLastCertification = 0x13,
    kSubkeyBinding = 0x18,
    kDirectKey = 0x1f,
    kKeyRevocation = 0x20,
    kSubkeyRevocation = 0x28
};
enum SubpacketType { kCreationTime = 2, kKeyLifetime = 9, kIssuer = 16, kIssuerFingerprint = 33 };

constexpr char kRevokedKey[] = "openpgp: signature made by a revoked key";
constexpr char kExpiredKey[] = "openpgp: signature made by an expired key";
constexpr char kExpiredSignature[] = "openpgp: signature has expired";

struct Packet {
    int tag = 0;
    QByteArray body;
    QByteArray whole;
};

Result<QByteArray> removeArmor(const QByteArray &bytes)
{
    if (!bytes.startsWith("\xef\xbb\xbf") && !bytes.isEmpty() && (quint8(bytes[0]) & 0x80) != 0)
        return bytes;
    QByteArray packets;
    std::optional<QByteArray> block;
    for (const QByteArray &raw : decodeText(bytes).value_or(QByteArray()).split('\n')) {
        const QByteArray line = raw.trimmed();
        if (line.startsWith("-----BEGIN PGP ")) {
            block.emplace();
        } else if (block && line.startsWith("-----END PGP ")) {
            const auto decoded =
                QByteArray::fromBase64Encoding(*block, QByteArray::AbortOnBase64DecodingErrors);
            QD_TRY(require(bool(decoded), "openpgp: invalid armor"));
            packets += *decoded;
            block.reset();
        } else if (block && !line.contains(':') && !(line.startsWith('=') && line.size() == 5)) {
            *block += line; // neither a header nor the checksum
        }
    }
    return packets;
}

/// Bytes beyond the data count as zero.
qint64 bigEndianAt(const QByteArray &data, qsizetype at, int size)
{
    qint64 value = 0;
    for (; size > 0; --size, ++at)
        value = value << 8 | (at < data.size() ? quint8(data[at]) : 0);
    return value;
}

/// Advances `at`, which may end up beyond the data.
Result<Packet> readPacket(const QByteArray &data, qsizetype &at)
{
    const qsizetype start = at;
    const auto number = [&](int size) {
        at += size;
        return bigEndianAt(data, at - size, size);
    };
    const qint64 head = number(1);
    const bool isNewFormat = (head & 0x40) != 0;
    qint64 length = -1; // keys have no packets of partial or indeterminate length
    if (!isNewFormat && (head & 3) != 3) {
        length = number(1 << (head & 3));
    } else if (isNewFormat) {
        const qint64 first = number(1);
        if (first < 192)
            length = first;
        else if (first < 224)
            length = ((first - 192) << 8) + number(1) + 192;
        else if (first == 255)
            length = number(4);
    }
    if ((head & 0x80) == 0 || length < 0 || length > data.size() - at)
        return invalid("openpgp: invalid or truncated packet");
    at += length;
    return Packet{
        int(isNewFormat ? head & 0x3f : head >> 2 & 0xf), data.mid(at - length, length),
        data.mid(start, at - start)};
}

Result<QString> keyFingerprint(const QByteArray &body)
{
    if (!body.startsWith('\4') || body.size() > 0xffff)
        return invalid("openpgp: only version 4 keys are supported");
    const QByteArray head =
        QByteArray("\x99").append(char(body.size() >> 8)).append(char(body.size()));
    return QString(QCryptographicHash::hash(head + body, QCryptographicHash::Sha1).toHex());
}

QMap<int, QByteArray> readSubpackets(const QByteArray &area)
{
    QMap<int, QByteArray> subpackets;
    for (qsizetype at = 0; at < area.size();) {
        const qint64 first = bigEndianAt(area, at, 1);
        const qint64 length = first < 192   ? first
                              : first < 255 ? bigEndianAt(area, at, 2) - (192 << 8) + 192
                                            : bigEndianAt(area, at + 1, 4);
        at += first < 192 ? 1 : first < 255 ? 2 : 5;
        if (length > 0)
            subpackets.insert(int(bigEndianAt(area, at, 1) & 0x7f), area.mid(at + 1, length - 1));
        at += length;
    }
    return subpackets;
}

struct KeyState {
    qint64 created = 0;
    qint64 lifetime = 0;  ///< in seconds; 0: unlimited
    qint64 certified = 0; ///< the time of the self-signature that set the lifetime
    bool isRevoked = false;
};

/// `current` is the key or subkey that the signature follows.
void applySignature(
    const QByteArray &body, const QString &primaryId, KeyState &primary, KeyState &current)
{
    if (!body.startsWith('\4'))
        return;
    const qint64 type = bigEndianAt(body, 1, 1);
    const qint64 hashedSize = bigEndianAt(body, 4, 2);
    const auto hashed = readSubpackets(body.mid(6, hashedSize));
    const auto unhashed =
        readSubpackets(body.mid(8 + hashedSize, bigEndianAt(body, 6 + hashedSize, 2)));
    const QByteArray issuer =
        hashed.value(kIssuerFingerprint, hashed.value(kIssuer, unhashed.value(kIssuer)));
    KeyState &key = type == kSubkeyBinding || type == kSubkeyRevocation ? current : primary;
    key.isRevoked = key.isRevoked || type == kKeyRevocation || type == kSubkeyRevocation;
    const bool setsLifetime = (type >= kFirstCertification && type <= kLastCertification) ||
                              type == kSubkeyBinding ||
                              (type == kDirectKey && hashed.contains(kKeyLifetime));
    const qint64 time = bigEndianAt(hashed.value(kCreationTime), 0, 4);
    if (setsLifetime && QString(issuer.right(8).toHex()) == primaryId.right(16) &&
        time >= key.certified) {
        key.certified = time;
        key.lifetime = bigEndianAt(hashed.value(kKeyLifetime), 0, 4);
    }
}

} // namespace

Result<void> checkValidity(const QByteArray &packets, const Signer &signer, const QDateTime &now)
{
    std::map<QString, KeyState> keys;
    KeyState &primary = keys[signer.fingerprint];
    KeyState *current = &primary;
    for (qsizetype at = 0; at < packets.size();) {
        QD_TRY_ASSIGN(packet, readPacket(packets, at));
        if (packet->tag == kPublicKey || packet->tag == kPublicSubkey) {
            current = &keys[keyFingerprint(packet->body).value_or(QString())];
            current->created = bigEndianAt(packet->body, 1, 4);
        } else if (packet->tag == kSignature) {
            applySignature(packet->body, signer.fingerprint, primary, *current);
        }
    }
    const auto signing =
        keys.find(signer.signingKey.isEmpty() ? signer.fingerprint : signer.signingKey);
    if (signing == keys.end())
        return fail(code::denied, "openpgp: signature made by unknown entity");
    for (const KeyState &key : {primary, signing->second}) {
        if (key.isRevoked)
            return fail(code::denied, kRevokedKey);
        if (key.lifetime > 0 && key.created + key.lifetime <= now.toSecsSinceEpoch())
            return fail(code::denied, kExpiredKey);
    }
    if (signer.expires.isValid() && signer.expires <= now)
        return fail(code::denied, kExpiredSignature);
    return {};
}

Result<QList<PublicKey>> parsePublicKeys(const QByteArray &bytes)
{
    if (bytes.size() > kMaxOpenPgpBytes)
        return fail(sizeLimitError(kMaxOpenPgpBytes));
    QD_TRY_ASSIGN(data, removeArmor(bytes));
    QList<PublicKey> keys;
    for (qsizetype at = 0; at < data->size();) {
        QD_TRY_ASSIGN(packet, readPacket(*data, at));
        if (packet->tag == kSecretKey)
            return invalid("openpgp: this is a secret key; export the public key");
        if (packet->tag == kPublicKey || (packet->tag == kPublicSubkey && !keys.isEmpty())) {
            QD_TRY_ASSIGN(fingerprint, keyFingerprint(packet->body));
            if (packet->tag == kPublicKey)
                keys.append(PublicKey{*fingerprint});
            else
                keys.last().subkeys.append(*fingerprint);
        }
        if (keys.isEmpty())
            break;
        if (packet->tag == kUserId)
            keys.last().userIds.append(QString::fromUtf8(packet->body).simplified());
        keys.last().packets += packet->whole;
    }
    if (keys.isEmpty())
        return invalid("openpgp: no public key found");
    return keys;
}

QByteArray armoredKey(const PublicKey &key)
{
    quint32 crc = 0xb704ce;
    for (const char byte : key.packets) {
        crc ^= quint32(quint8(byte)) << 16;
        for (int bit = 0; bit < 8; ++bit)
            crc = crc << 1 ^ ((crc & 0x800000) != 0 ? 0x1864cfb : 0);
    }
    QByteArray text = "-----BEGIN PGP PUBLIC KEY BLOCK-----\n\n";
    for (qsizetype at = 0; at < key.packets.size(); at += 48)
        text += key.packets.mid(at, 48).toBase64() + '\n';
    const auto checksum =
        QByteArray().append(char(crc >> 16)).append(char(crc >> 8)).append(char(crc));
    return text + '=' + checksum.toBase64() + "\n-----END PGP PUBLIC KEY BLOCK-----\n";
}

QString formatFingerprint(const QString &fingerprint)
{
    QString text;
    for (qsizetype at = 0; at < fingerprint.size(); at += 4)
        text += (at == 20 ? "  " : " ") + fingerprint.mid(at, 4).toUpper();
    return text.trimmed();
}

Result<Signer> parseVerification(const QString &status, bool hasSucceeded)
{
    QMap<QString, QString> lines;
    int signatures = 0;
    for (const QString &line : status.split(u'\n')) {
        if (line.startsWith(u"[GNUPG:] "))
            lines.insert(line.section(u' ', 1, 1), line.section(u' ', 2));
        signatures += line.startsWith(u"[GNUPG:] NEWSIG") ? 1 : 0;
    }
    static constexpr std::pair<const char *, const char *> refusals[] = {
        {"BADSIG", "openpgp: invalid signature: hash tag doesn't match"},
        {"NO_PUBKEY", "openpgp: signature made by unknown entity"},
        {"REVKEYSIG", kRevokedKey},
        {"EXPKEYSIG", kExpiredKey},
        {"EXPSIG", kExpiredSignature}};
    for (const auto &[keyword, message] : refusals) {
        if (lines.contains(keyword))
            return fail(code::denied, message);
    }
    if (signatures > 1)
        return fail(code::denied, "keystore: the signature file must hold exactly one signature");
    const QStringList valid = lines.value("VALIDSIG").split(u' ');
    // Class 00 signs the exact bytes; a text signature would ignore changed line ends.
    if (!hasSucceeded || !lines.contains("GOODSIG") || valid.size() < 10 || valid[8] != u"00")
        return fail(code::denied, "keystore: no valid signatures found in signature file");
    const QByteArray userId = lines.value("GOODSIG").section(u' ', 1).toUtf8();
    const qint64 expiry = valid[3].toLongLong();
    return Signer{
        QString(QByteArray::fromPercentEncoding(userId)).simplified(), valid[9].toLower(),
        valid[0].toLower(),
        expiry > 0 ? QDateTime::fromSecsSinceEpoch(expiry, Qt::UTC) : QDateTime()};
}

} // namespace qd::appc
