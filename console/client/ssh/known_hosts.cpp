// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/ssh/known_hosts.h"

#include "console/client/ssh/bounded_file.h"
#include "console/client/ssh/host_pattern.h"

#include <QDir>
#include <QFileInfo>
#include <QMessageAuthenticationCode>
#include <QRandomGenerator>
#include <QtEndian>
#include <algorithm>
#include <array>
#include <libssh/libssh.h>
#include <optional>

namespace qd::ssh {
namespace {

QByteArray hashedName(const QString &name, const QByteArray &salt)
{
    const QByteArray hash =
        QMessageAuthenticationCode::hash(name.toUtf8(), salt, QCryptographicHash::Sha1);
    return "|1|" + salt.toBase64() + '|' + hash.toBase64();
}

bool listsHost(const QByteArray &field, const QString &name)
{
    if (field.startsWith('|'))
        return field == hashedName(name, QByteArray::fromBase64(field.split('|').value(2)));
    return matchesPatterns(name, QString::fromUtf8(field).toLower().split(u','));
}

/// The key in canonical form, if it is valid and of the type that the line claims.
std::optional<PublicKey> decodePublicKey(const QByteArray &typeName, const QByteArray &base64)
{
    const ssh_keytypes_e type = ssh_key_type_from_name(typeName.constData());
    const QByteArray blob = QByteArray::fromBase64(base64);
    if (type == SSH_KEYTYPE_UNKNOWN || typeName.contains("-cert-") || blob.size() < 4)
        return std::nullopt;
    const QByteArray innerType = blob.mid(4, qFromBigEndian<quint32>(blob.constData()));
    ssh_key key = nullptr;
    if (innerType != ssh_key_type_to_char(type) ||
        ssh_pki_import_pubkey_base64(base64.constData(), type, &key) != SSH_OK)
        return std::nullopt;
    std::optional<PublicKey> decoded;
    if (char *text = nullptr; ssh_pki_export_pubkey_base64(key, &text) == SSH_OK) {
        decoded = PublicKey{innerType, text};
        ssh_string_free_char(text);
    }
    ssh_key_free(key);
    return decoded;
}

} // namespace

void KnownKeys::parse(const QByteArray &text, const QString &host, quint16 port)
{
    const QString bareName = host.toLower();
    const QString name = hostText(bareName, port);
    for (qsizetype start = 0, end = 0; start < text.size(); start = end + 1) {
        end = text.indexOf('\n', start);
        if (end < 0)
            end = text.size();
        QByteArrayList fields = text.mid(start, end - start).simplified().split(' ');
        const QByteArray marker = fields[0].startsWith('@') ? fields.takeFirst() : QByteArray();
        const bool isRevoked = marker == "@revoked";
        if (fields.size() < 3 || fields[0].startsWith('#') || (!marker.isEmpty() && !isRevoked))
            continue;
        const bool exact = listsHost(fields[0], name);
        if (!exact && (name == bareName || !listsHost(fields[0], bareName)))
            continue;
        if (const auto key = decodePublicKey(fields[1], fields[2]))
            (isRevoked ? revoked : exact ? trusted : trustedWithoutPort).append(*key);
    }
}

HostKey::Standing KnownKeys::standingOf(const PublicKey &key) const
{
    if (revoked.contains(key))
        return HostKey::Standing::Revoked;
    if (!trusted.isEmpty())
        return trusted.contains(key) ? HostKey::Standing::Known : HostKey::Standing::Changed;
    return trustedWithoutPort.contains(key) ? HostKey::Standing::Known : HostKey::Standing::New;
}

QByteArray KnownKeys::preferredAlgorithms() const
{
    QByteArrayList algorithms{"ssh-ed25519",         "ecdsa-sha2-nistp521", "ecdsa-sha2-nistp384",
                              "ecdsa-sha2-nistp256", "rsa-sha2-512",        "rsa-sha2-256"};
    const QList<PublicKey> &keys = trusted.isEmpty() ? trustedWithoutPort : trusted;
    const auto isListed = [&keys](const QByteArray &algorithm) {
        const QByteArray type = algorithm.startsWith("rsa-") ? "ssh-rsa" : algorithm;
        return std::ranges::any_of(keys, [&type](const auto &key) { return key.type == type; });
    };
    std::stable_partition(algorithms.begin(), algorithms.end(), isListed);
    return algorithms.join(',');
}

Result<KnownKeys> readKnownHosts(const QStringList &files, const QString &host, quint16 port)
{
    KnownKeys known;
    for (const QString &file : files) {
        const auto text = readBoundedFile(file, kMaxKnownHostsBytes);
        if (text)
            known.parse(*text, host, port);
        else if (text.error().code != code::notFound)
            return fail(text.error());
    }
    return known;
}

bool appendKnownHost(const QString &file, const QString &name, const PublicKey &key, bool hashed)
{
    const QString directory = QFileInfo(file).path();
    if (!QFileInfo::exists(directory) && QDir().mkpath(directory))
        QFile::setPermissions(directory, QFile::ReadOwner | QFile::WriteOwner | QFile::ExeOwner);
    QFile out(file);
    if (!out.open(QIODevice::ReadWrite | QIODevice::Append))
        return false;
    std::array<quint32, 5> salt{};
    QRandomGenerator::system()->fillRange(salt.data(), salt.size());
    const QByteArray saltBytes(reinterpret_cast<const char *>(salt.data()), sizeof(salt));
    QByteArray line = hashed ? hashedName(name.toLower(), saltBytes) : name.toLower().toUtf8();
    line += ' ' + key.type + ' ' + key.base64 + '\n';
    if (out.size() > 0 && out.seek(out.size() - 1) && out.read(1) != "\n")
        line.prepend('\n');
    return out.write(line) == line.size() && out.flush();
}

} // namespace qd::ssh
