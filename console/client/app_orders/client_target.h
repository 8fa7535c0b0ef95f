// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/app_orders/deployment.h"
#include "shared/base/system_clock.h"
#include "shared/protocol/deployment/runner.h"

namespace qd::deploy {

/// Any Kubernetes API, for plans and for the deployments that the client runs.
class ClientTarget : public Target {
public:
    ClientTarget(kubeclient::Client client, QString defaultNs, const Clock &clock = kSystemClock)
        : Target(std::move(defaultNs), clock)
        , m_client(std::move(client))
    {
    }

    Task<QJsonObject> send(Request request) override;
    Task<QByteArray> readLog(QJsonObject pod, QString container, bool previous) override;
    Task<ImagePins> pull(ImageNeed need) override;
    const kubeclient::Client &client() const { return m_client; }
    /// Runs all steps.
    Task<Deployment> execute(Order order, Execution run, Observer observer);

protected:
    kubeclient::Client m_client;

private:
    void startWatching() override;

    QString m_pullObstacle;
    std::unique_ptr<kubeclient::Stream> m_watch;
};

/// Reports the differences.
void notify(const Observer &observer, const Deployment &before, const Deployment &now);

} // namespace qd::deploy
