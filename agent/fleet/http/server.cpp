// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/http/server.h"

#include "agent/fleet/http/change_description.h"
#include "shared/base/log.h"

namespace qd::fleet::v1 {

Server::Server(Setup setup, Api &api)
    : m_setup(std::move(setup))
    , m_api(api)
    , m_sites({}, m_setup.hosts)
    , m_server([this](const http::Request &request, const http::Answer &answer) {
        handle(request, answer);
    })
{
}

void Server::setChangeObserver(std::function<void(const http::Change &)> observer)
{
    m_changes.setObserver(std::move(observer));
}

void Server::handle(const http::Request &request, const http::Answer &answer)
{
    if (!m_sites.admits(request, answer))
        return;
    const bool reads = http::onlyReads(request.method);
    const auto change = reads ? std::nullopt : describeChange(request);
    const http::Answer tracked = change ? m_changes.track(answer, *change) : answer;
    const auto reply = [tracked](const http::Response &response) { tracked.send(response); };
    if (reads || http::isPrivileged(m_setup.access, request))
        return m_api.handle(request, reply);
    m_api.refuse(
        reply, 403, http::denialMessage(request, QStringLiteral("change units or machines")));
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
