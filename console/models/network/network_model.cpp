// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/network/network_model.h"

#include "console/client/session/calls.h"
#include "shared/async/while_alive.h"
#include "shared/protocol/api/methods/network_policy.h"

namespace qd::models {
namespace {

constexpr int kNetworkTestDeadlineMs = 60'000;
constexpr qsizetype kMaxShownConfigChars = 1'000;

} // namespace

NetworkModel::NetworkModel(QObject *parent)
    : ClusterViewModel(parent)
{
    addTable(m_nodes, api::kOverlayNodes.name);
    addTable(m_leases, api::kSubnetLeases.name);
    addTable(m_policy, api::kPolicyEndpoints.name);
}

QFuture<Result<QStringList>> NetworkModel::fetchWarnings()
{
    return session::call(*client(), api::kNetworkStatus)
        .then([this, calls = QPointer(calls())](const Result<api::NetworkStatus> &status) {
            if (calls && status)
                setConfig(
                    status->config.isEmpty() ? tr("/coreos.com/network/config is not set")
                                             : status->config.simplified());
            return status.map([](const api::NetworkStatus &value) { return value.warnings; });
        });
}

void NetworkModel::setConfig(const QString &config)
{
    const QString shown =
        config.size() > kMaxShownConfigChars ? config.left(kMaxShownConfigChars) + u'…' : config;
    if (std::exchange(m_config, shown) != shown)
        Q_EMIT configChanged();
}

void NetworkModel::reset()
{
    setConfig({});
    showTest({}, {});
    showVerdict({});
}

void NetworkModel::check(const QString &from, const QString &to, const QString &port)
{
    if (client() == nullptr || m_checking)
        return;
    m_checking = true;
    Q_EMIT checkChanged();
    session::call(*client(), api::kNetworkCheck, {from, to, port}, {kNetworkTestDeadlineMs, {}})
        .then(whileAlive(calls(), [this, port](const Result<api::NetworkVerdict> &reply) {
            if (!reply)
                return showVerdict({{"error", reply.error().text()}});
            QVariantMap verdict = api::toMap(*reply).toVariantMap();
            verdict.insert("port", port.isEmpty() ? QStringLiteral("icmp") : port);
            verdict.insert("time", QTime::currentTime().toString());
            showVerdict(verdict);
        }));
}

void NetworkModel::showVerdict(const QVariantMap &verdict)
{
    m_verdict = verdict;
    m_checking = false;
    Q_EMIT checkChanged();
}

void NetworkModel::test()
{
    if (client() == nullptr || m_testing)
        return;
    m_testing = true;
    Q_EMIT testChanged();
    QStringList names;
    m_nodes.forEach([&names](const OverlayNode &node) {
        if (node.state != OverlayNode::State::Off)
            names.append(node.nodeName);
    });
    session::call(*client(), api::kNetworkTest, {}, {kNetworkTestDeadlineMs, {}})
        .then(
            whileAlive(calls(), [this, names](const Result<api::Items<api::NetworkProbe>> &probes) {
                if (!probes)
                    return showTest({}, tr("Cannot run the test: %1").arg(probes.error().text()));
                Reachability result = arrangeProbes(probes->items, names);
                if (result.pairs == 0)
                    return showTest({}, tr("The test needs two nodes with the overlay on."));
                showTest(std::move(result), {});
            }));
}

void NetworkModel::showTest(Reachability result, const QString &error)
{
    m_result = std::move(result);
    m_testError = error;
    m_testing = false;
    m_testSummary.clear();
    if (m_result.pairs > 0)
        m_testSummary =
            tr("%1 of %2 paths reachable, tested on %3")
                .arg(m_result.reachable)
                .arg(m_result.pairs)
                .arg(QDateTime::currentDateTime().toString(u"yyyy-MM-dd 'at' HH:mm:ss"));
    Q_EMIT testChanged();
    Q_EMIT testFinished();
}

} // namespace qd::models
