// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/install/invitation.h"

#include "shared/base/host_port.h"
#include "shared/security/join_token.h"

#include <QRegularExpression>

namespace qd::install {

Result<Invitation> Invitation::parse(const QString &text)
{
    if (text.size() > kMaxInvitationChars)
        return fail(
            code::badInput,
            QStringLiteral("the token is longer than %1 characters").arg(kMaxInvitationChars));
    const auto token = security::JoinToken::parse(text.section(u'@', 0, 0));
    if (!token)
        return fail(token.error());
    Invitation invitation{token->text(), {}};
    if (text.contains(u'@'))
        invitation.peers = text.trimmed().section(u'@', 1).split(u',');
    for (const QString &peer : std::as_const(invitation.peers)) {
        if (const auto address = parseHostPort(peer, 0); !address)
            return fail(address.error().during(QStringLiteral("invalid address in the token")));
    }
    return invitation;
}

QString Invitation::text() const
{
    return peers.isEmpty() ? token : token + u'@' + peers.join(u',');
}

QString Invitation::joinCommand(bool asWorker) const
{
    static const QRegularExpression special(QStringLiteral("[^\\w.@,:-]"));
    QString word = text();
    if (word.contains(special))
        word = u'\'' + word.replace(u'\'', QStringLiteral("'\\''")) + u'\'';
    return QStringLiteral("quarterdeckd join --start ") + (asWorker ? "--worker " : "") + word;
}

} // namespace qd::install
