// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/session/client.h"
#include "shared/async/task.h"

#include <QStringList>

/// What no command can undo needs consent. What the trash or the timeline can bring back needs
/// none.
namespace qd::session {

/// The code of a request that was not sent for lack of consent.
inline const QString kNeedsConsent = QStringLiteral("needs_consent");

/// Sentences that name what a request would lose for good. Empty if it needs no consent.
using Losses = QStringList;

/// How the caller would have given its consent.
enum class ConsentBy {
    Flag,   ///< qdctl's --yes
    Option, ///< {yes: true} in a script's call
};

/// What a request of a control method would lose as things stand. What cannot be checked counts as
/// a loss.
Task<Losses> lossesOf(Client &client, QString method, QCborMap request);

/// Fails with kNeedsConsent, and names the losses, if there are any and `isGiven` is false.
Result<void> requireConsent(const Losses &losses, bool isGiven, ConsentBy means);

} // namespace qd::session
