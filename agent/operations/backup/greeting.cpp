// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/backup/greeting.h"

#include "shared/async/run_each.h"
#include "shared/net/rpc/dial.h"
#include "shared/net/security/trust.h"

#include <QScopedPointer>

namespace qd::backup {
namespace {

constexpr int kGreetingMs = 3'000;
constexpr qsizetype kParallelGreetings = 256; ///< well below the usual limit of open files

} // namespace

Task<QString>
greetAgent(QString address, quint16 port, QSslCertificate authority, QString machineId)
{
    rpc::Target target;
    target.address = address;
    target.port = port;
    target.tls = security::newcomerTls();
    target.client = QStringLiteral("restore");
    target.timeoutMs = kGreetingMs;
    target.verify = [authority, machineId](const QSslSocket &socket) -> Result<void> {
        QD_TRY_ASSIGN(peer, security::identify(socket.peerCertificateChain(), authority));
        if (!machineId.isEmpty() && peer->identity.nodeId != machineId)
            return fail(code::denied, "Another machine has this address");
        return {};
    };
    // Deleted later, because the task resumes inside its callback.
    const QScopedPointer<QObject, QScopedPointerDeleteLater> context(new QObject);
    auto dialling = fromCallback<rpc::Dialled>(
        [&](const auto &done) { rpc::dial(target, context.get(), done); });
    QD_CO_TRY_ASSIGN(dialled, co_await dialling);
    co_return dialled->welcome.value(QLatin1String("cluster"))[QLatin1String("id")].toString();
}

Task<QStringList> findResponding(QList<FormerMachine> machines, QSslCertificate authority)
{
    for (const FormerMachine &each : std::exchange(machines, {})) {
        for (const QString &host : each.hosts.value_or(QStringList{each.address}))
            machines.append({each.id, each.name, host, each.controlPort});
    }
    QStringList responding;
    for (qsizetype first = 0; first < machines.size(); first += kParallelGreetings) {
        const QList<FormerMachine> batch = machines.mid(first, kParallelGreetings);
        auto all = runEach<QString>(batch, [&](const FormerMachine &each) {
            return greetAgent(each.address, quint16(each.controlPort), authority, each.id);
        });
        QD_CO_TRY_ASSIGN(results, co_await all);
        for (const auto &[machine, reply] : *results) {
            if (reply)
                responding.append(machine.id);
        }
    }
    responding.removeDuplicates();
    co_return responding;
}

} // namespace qd::backup
