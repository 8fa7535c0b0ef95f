// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/session/route.h"

#include "console/client/ssh/jump_host.h"

namespace qd::session {

Result<Route> Route::create(const QString &via, const ssh::Prompter &prompter)
{
    if (via.isEmpty())
        return Route();
    QD_TRY_ASSIGN(jumpHost, ssh::JumpHost::create(via, prompter));
    Route route;
    route.m_via = via;
    route.m_jumpHost = *jumpHost;
    return route;
}

rpc::Tunnel Route::tunnel() const
{
    if (!m_jumpHost)
        return {};
    return std::bind_front(&ssh::JumpHost::forward, m_jumpHost);
}

void Route::open(QObject *context, const std::function<void(const Result<void> &)> &done) const
{
    if (m_jumpHost)
        m_jumpHost->logIn(context, done);
    else
        done({});
}

} // namespace qd::session
