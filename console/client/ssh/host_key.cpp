// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/ssh/host_key.h"

namespace qd::ssh {

namespace {

constexpr quint16 kUsualPort = 22;

} // namespace

QString hostText(const QString &host, quint16 port)
{
    return port == kUsualPort ? host : QStringLiteral("[%1]:%2").arg(host).arg(port);
}

QString algorithmText(const QString &algorithm)
{
    if (algorithm == QLatin1String("ssh-rsa"))
        return QStringLiteral("RSA");
    if (algorithm == QLatin1String("ssh-dss"))
        return QStringLiteral("DSA");
    return algorithm.startsWith(QLatin1String("ecdsa-")) ? QStringLiteral("ECDSA") : algorithm;
}

QString trustQuestion(const HostKey &key)
{
    return QStringLiteral("The authenticity of host '%1' can't be established.\n"
                          "%2 key fingerprint is %3.\n"
                          "Are you sure you want to continue connecting (yes/no)? ")
        .arg(key.host, key.algorithm, key.fingerprint);
}

bool isYes(const QString &answer)
{
    const QString word = answer.trimmed().toLower();
    return word == QLatin1String("yes") || word == QLatin1String("y");
}

QString trustedNote(const HostKey &key)
{
    return QStringLiteral("Warning: Permanently added '%1' (%2) to the list of known hosts.")
        .arg(key.host, key.algorithm);
}

QString changedWarning(const HostKey &key, const QString &file)
{
    const QString line(59, u'@');
    if (key.standing == HostKey::Standing::Revoked)
        return QStringLiteral(
                   "%1\n@       WARNING: REVOKED HOST KEY DETECTED!               @\n%1\n"
                   "The %2 host key for %3 is marked as revoked in %4.\n"
                   "A stolen key may be in use to impersonate this host.")
            .arg(line, key.algorithm, key.host, file);
    return line +
           QStringLiteral("\n@    WARNING: REMOTE HOST IDENTIFICATION HAS CHANGED!     @\n") +
           line +
           QStringLiteral("\n"
                          "IT IS POSSIBLE THAT SOMEONE IS DOING SOMETHING NASTY!\n"
                          "The fingerprint of the %1 key sent by %2 is\n"
                          "%3.\n"
                          "If the host key was changed deliberately, remove the old key from %4.")
               .arg(key.algorithm, key.host, key.fingerprint, file);
}

} // namespace qd::ssh
