// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/http/server.h"

#include "shared/base/log.h"

namespace qd::fleet::v1 {

Server::Server(Setup setup, Api &api)
    : m_setup(std::move(setup))
    , m_sites({}, m_setup.hosts)
    , m_server([this, &api](const http::Request &request, const http::Answer &answer) {
        if (m_sites.admits(request, answer))
            api.handle(
                request, [answer](const http::Response &response) { answer.send(response); });
    })
{
}

Result<void> Server::start()
{
    if (!m_setup.socket.isEmpty()) {
        if (const auto local = m_server.listenLocal(m_setup.socket); !local)
            qCWarning(lcFleet).noquote() << "fleet's local socket:" << local.error().text();
    }
    return m_server.listen(m_setup.address, m_setup.port);
}

} // namespace qd::fleet::v1
