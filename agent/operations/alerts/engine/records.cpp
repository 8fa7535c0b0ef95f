// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/alerts/engine/records.h"

namespace qd::alerts {

int rankOf(const QString &severity)
{
    return int(QStringList{"info", "warning", "error"}.indexOf(severity));
}

const Alert *findAlert(const Alerts &alerts, const QString &id)
{
    const auto found = std::ranges::find(alerts, id, &Alert::id);
    return found == alerts.end() ? nullptr : &*found;
}

} // namespace qd::alerts
