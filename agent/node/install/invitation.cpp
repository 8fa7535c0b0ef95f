// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/install/invitation.h"

#include "shared/base/host_port.h"
#include "shared/base/invalid.h"
#include "shared/net/security/join_token.h"

#include <QRegularExpression>

namespace qd::install {

Result<Invitation> Invitation::parse(const QString &text)
{
    if (text.size() > kMaxInvitationChars)
        return invalid(
            QStringLiteral("the token is longer than %1 characters").arg(kMaxInvitationChars));
    QD_TRY_ASSIGN(token, security::JoinToken::parse(text.section(u'@', 0, 0)));
    Invitation invitation{token->text(), {}};
    if (!text.contains(u'@'))
        return invitation;
    for (const QString &item : text.trimmed().section(u'@', 1).split(u',')) {
        const auto range = item.contains(u'/') ? network::parseSubnet(item) : std::nullopt;
        if (range && !invitation.peers.isEmpty())
            invitation.ranges << *range;
        else if (const auto address = parseHostPort(item, 0); address)
            invitation.peers << item;
        else
            return fail(address.error().during(QStringLiteral("invalid address in the token")));
    }
    return invitation;
}

QString Invitation::text() const
{
    QStringList items = peers;
    for (const network::Subnet &range : ranges)
        items << range.text();
    return peers.isEmpty() ? token : token + u'@' + items.join(u',');
}

QString Invitation::joinCommand(bool asWorker) const
{
    static const QRegularExpression special(QStringLiteral("[^\\w.@,:/-]"));
    QString word = text();
    if (word.contains(special))
        word = u'\'' + word.replace(u'\'', QStringLiteral("'\\''")) + u'\'';
    return QStringLiteral("quarterdeckd join --start ") + (asWorker ? "--worker " : "") + word;
}

} // namespace qd::install
