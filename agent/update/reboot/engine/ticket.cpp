// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/reboot/engine/ticket.h"

#include "shared/base/json_text.h"

namespace qd::update {

namespace {

const QStringList kTicketPhases = {"waiting", "draining", "rebooting", "verifying"};

} // namespace

QString ticketPhaseName(Ticket::Phase phase)
{
    return kTicketPhases.at(int(phase));
}

QByteArray encodeTicket(const Ticket &ticket)
{
    QJsonObject object{
        {"version", 1},
        {"phase", ticketPhaseName(ticket.phase)},
        {"order", qint64(ticket.order)},
        {"usesLock", ticket.usesLock},
        {"group", ticket.group},
        {"cause", ticket.cause},
        {"requested", ticket.isRequested},
        {"bootId", ticket.bootId},
        {"since", ticket.since.toUTC().toString(Qt::ISODate)}};
    if (ticket.begun.isValid())
        object.insert(u"begun", ticket.begun.toUTC().toString(Qt::ISODate));
    return compactJson(object);
}

std::optional<Ticket> decodeTicket(const QByteArray &json, quint64 index)
{
    if (json.size() > kMaxTicketBytes)
        return std::nullopt;
    const QJsonObject object = QJsonDocument::fromJson(json).object();
    if (object["version"].toInt() < 1)
        return std::nullopt;
    const qsizetype phase = kTicketPhases.indexOf(object["phase"].toString());
    const qint64 order = object["order"].toInteger();
    return Ticket{
        phase < 0 ? Ticket::Phase::Rebooting : Ticket::Phase(phase),
        order > 0 ? quint64(order) : index,
        object["usesLock"].toBool(true),
        object["group"].toString(),
        object["cause"].toString(),
        object["requested"].toBool(),
        object["bootId"].toString(),
        QDateTime::fromString(object["since"].toString(), Qt::ISODate),
        QDateTime::fromString(object["begun"].toString(), Qt::ISODate)};
}

} // namespace qd::update
