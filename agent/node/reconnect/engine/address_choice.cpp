// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/reconnect/engine/address_choice.h"

namespace qd::reconnect {

Attachment attachmentOf(const QHostAddress &own, const QList<MachineAddress> &present)
{
    Attachment attachment;
    const auto found = std::ranges::find(present, own, &MachineAddress::ip);
    if (found != present.end())
        attachment.interface = found->interface;
    attachment.others = replacementsOf(own, attachment, present);
    return attachment;
}

QStringList replacementsOf(
    const QHostAddress &own, const Attachment &attachment, const QList<MachineAddress> &present)
{
    QStringList onInterface;
    QStringList elsewhere;
    for (const MachineAddress &each : present) {
        const QString text = each.ip.toString();
        // A floating address is a /32, and moves between nodes.
        const bool mayFloat =
            each.ip.protocol() == QAbstractSocket::IPv4Protocol && each.prefixLength == 32;
        if (each.ip == own || each.ip.protocol() != own.protocol() || mayFloat ||
            attachment.others.contains(text))
            continue;
        const bool isSameNetwork = own.isInSubnet(each.ip, each.prefixLength);
        if (each.interface == attachment.interface)
            onInterface.insert(isSameNetwork ? 0 : onInterface.size(), text);
        else if (isSameNetwork)
            elsewhere.append(text);
    }
    return onInterface + elsewhere;
}

} // namespace qd::reconnect
