// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/net/security/join_token.h"

#include "shared/base/invalid.h"
#include "shared/base/random.h"
#include "shared/base/string_utils.h"

#include <QStringList>

namespace qd::security {
namespace {

constexpr int kSecretBytes = 16;
constexpr int kFingerprintBytes = 32;

Result<QByteArray> hexOf(const QString &text, int bytes, const QString &what)
{
    static const QString digits = QStringLiteral("0123456789abcdef");
    for (const QChar c : text) {
        if (!digits.contains(c))
            return invalid(QStringLiteral("The token's %1 is not hexadecimal.").arg(what));
    }
    if (text.size() != 2 * bytes)
        return invalid(QStringLiteral("The token's %1 has %2 digits instead of %3.")
                           .arg(what)
                           .arg(text.size())
                           .arg(2 * bytes));
    return QByteArray::fromHex(text.toLatin1());
}

} // namespace

JoinToken JoinToken::make(const QByteArray &authorityFingerprint)
{
    return JoinToken{SystemRandom::bytes(kSecretBytes), authorityFingerprint};
}

Result<JoinToken> JoinToken::parse(const QString &text)
{
    const QStringList parts = text.trimmed().split(QLatin1Char('.'));
    if (parts.size() != 3 || parts[0] != QLatin1String("qd1"))
        return invalid(QStringLiteral("Invalid join token; expected qd1.<secret>.<fingerprint>."));
    const auto secret = hexOf(parts[1], kSecretBytes, QStringLiteral("secret"));
    if (!secret)
        return fail(secret.error());
    const auto fingerprint = hexOf(parts[2], kFingerprintBytes, QStringLiteral("fingerprint"));
    if (!fingerprint)
        return fail(fingerprint.error());
    return JoinToken{*secret, *fingerprint};
}

QString JoinToken::text() const
{
    return QStringLiteral("qd1.%1.%2")
        .arg(QString::fromLatin1(secret.toHex()), QString::fromLatin1(fingerprint.toHex()));
}

QString JoinToken::secretName(const QByteArray &secret)
{
    return sha256Hex(secret);
}

bool sameBytes(const QByteArray &a, const QByteArray &b)
{
    if (a.size() != b.size())
        return false;
    unsigned difference = 0;
    for (qsizetype i = 0; i < a.size(); ++i)
        difference |= unsigned(quint8(a[i]) ^ quint8(b[i]));
    return difference == 0;
}

} // namespace qd::security
