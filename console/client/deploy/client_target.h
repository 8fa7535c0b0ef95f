// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/deploy/deployment.h"
#include "shared/base/clock.h"
#include "shared/protocol/deployment/runner.h"

namespace qd::deploy {

/// Any Kubernetes API, for plans and for the deployments that the client runs.
class ClientTarget : public Target {
public:
    ClientTarget(kubeclient::Client client, QString defaultNs)
        : Target(std::move(defaultNs))
        , m_client(std::move(client))
    {
    }

    /// It ignores later steps of the wall clock, which would end a wait early.
    qint64 nowMs() const override;
    Task<QJsonObject> send(Request request) override;
    Task<QByteArray> readLog(QJsonObject pod, QString container, bool previous) override;
    Task<ImagePins> pull(ImageNeed need) override;
    /// Runs all steps.
    Task<Deployment> execute(Order order, Execution run, Observer observer);

    QStringList warnings; ///< of the responses so far

protected:
    kubeclient::Client m_client;

private:
    QString m_pullObstacle;
    qint64 m_epochMs = SystemClock().wallUs() / 1000 - SystemClock().monotonicMs();
};

/// Fails if the application was deployed after the plan.
Task<Order> orderOf(kubeclient::Client client, Plan plan, Options options);
/// Reports the differences.
void notify(const Observer &observer, const Deployment &before, const Deployment &now);

} // namespace qd::deploy
