// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/api/consent.h"

namespace qd::session {

Result<void> requireConsent(const Losses &losses, bool isGiven, ConsentBy means)
{
    if (isGiven || losses.isEmpty())
        return {};

    QString message;
    for (const QString &loss : losses)
        message += loss + (loss.endsWith(u'.') ? " " : ". ");
    const QString option = means == ConsentBy::Flag ? "--yes" : "{yes: true}";
    return fail(kNeedsConsent, message + "Nothing was changed; to accept this, pass " + option);
}

} // namespace qd::session
