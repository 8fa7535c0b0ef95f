// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QDateTime>
#include <optional>

namespace qd::update {

/// One ticket per node, named by its machine ID.
inline const QString kTicketDirectory = QStringLiteral("/_qd/update/reboots");
inline constexpr qsizetype kMaxTicketBytes = 65'536;
/// The `bootId` for a restart of the agent. To the next agent, of any version, it is another boot.
inline const QString kRestartBootId = QStringLiteral("restart");

/// A node's place in the reboot queue, and all that it must remember across a reboot or a crash.
struct Ticket {
    /// From Draining on, the node may hold a slot and a cordon, and must return both.
    enum class Phase { Waiting, Draining, Rebooting, Verifying };

    Phase phase = Phase::Waiting;
    quint64 order = 0; ///< the store index at which it joined the queue; 0: not stored yet
    bool usesLock = true;
    QString group;
    QString cause;
    bool isRequested = false; ///< by an operator, not by the strategy
    QString bootId;           ///< of the boot in which it joined the queue
    QDateTime since;          ///< of the phase
    QDateTime begun = {};     ///< when it left Waiting; invalid before that, and from 0.4

    bool operator==(const Ticket &) const = default;
};

QString ticketPhaseName(Ticket::Phase phase);
QByteArray encodeTicket(const Ticket &ticket);
/// `index` is that of the key, and the order of a ticket that names none. A phase of a later
/// version counts as Rebooting, which is the safe assumption.
std::optional<Ticket> decodeTicket(const QByteArray &json, quint64 index);

} // namespace qd::update
