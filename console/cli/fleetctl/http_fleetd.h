// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/fleetctl/fleetd.h"

#include <QSslConfiguration>
#include <QUrl>
#include <optional>

namespace qd::fleetctl {

/// Whether the endpoint is a socket of the machine.
bool isLocal(const QUrl &endpoint);
/// code::badInput: no endpoint that there is, such as unix://var/run/fleet.sock, whose first folder
/// would be a host.
Result<void> checkEndpoint(const QUrl &endpoint);
/// The same, but for a store's usual ports: who names them, as one did before fleet had an API,
/// means the fleetd of that machine (ch4-6-fleet-cases.md 2.3, --driver).
QUrl fleetdAt(QUrl endpoint);
/// One request to fleetd, as it goes over any wire.
QByteArray requestText(
    const QUrl &endpoint, const QByteArray &method, const QString &path, const QByteArray &body);

/// A fleetd, ours or the original, at an endpoint as fleetctl's --endpoint names it.
class HttpFleetd final : public Fleetd {
public:
    struct Setup {
        QUrl endpoint; ///< unix:///path, http://host:port, https://host:port
        int timeoutMs = 3'000;
        QSslConfiguration tls; ///< of https
    };
    static Result<std::unique_ptr<HttpFleetd>> at(Setup setup);

    Result<Reply>
    ask(const QByteArray &method, const QString &path, const QByteArray &body) override;

private:
    explicit HttpFleetd(Setup setup)
        : m_setup(std::move(setup))
    {
    }
    Setup m_setup;
};

} // namespace qd::fleetctl
