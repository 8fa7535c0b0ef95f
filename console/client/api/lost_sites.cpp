// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/api/lost_sites.h"

#include "console/client/session/calls.h"
#include "shared/async/async.h"
#include "shared/protocol/api/methods/health.h"
#include "shared/protocol/health/wording.h"

namespace qd::session {

Task<QStringList> siteWarnings(Client &client, Node node, Departure departure)
{
    auto asking = fromFuture(call(client, api::kNodeSites, {node.id}));
    const auto reply = co_await asking;
    QStringList warnings;
    if (!reply)
        warnings += "Cannot check which sites go down: " + reply.error().text();

    QMap<QString, QStringList> byCause;
    for (const api::LostSite &each : reply ? reply->items : QList<api::LostSite>()) {
        if ((!each.isEntrance && each.stranded.isEmpty()) || departure != Departure::WithConsent)
            byCause[each.cause] += each.site;
    }
    for (const auto &[cause, sites] : byCause.asKeyValueRange())
        warnings += "Visitors lose " + health::shortList(sites) + " with " + node.name +
                    ", because " + cause;
    co_return warnings;
}

} // namespace qd::session
