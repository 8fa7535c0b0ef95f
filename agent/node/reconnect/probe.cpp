// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/reconnect/probe.h"

#include "shared/net/rpc/dial.h"
#include "shared/net/security/trust.h"

namespace qd::reconnect {

Task<Sighting> probeAgent(HostPort place, security::Credentials credentials, Request request)
{
    const auto seen = std::make_shared<Sighting>(Sighting{.address = place.host});
    rpc::Target target;
    target.address = place.host;
    target.port = place.port;
    target.tls = request.isAnonymous ? security::newcomerTls()
                                     : security::clientTls(credentials, security::alpnControl);
    target.client = QStringLiteral("quarterdeckd reconnect");
    target.verify = [credentials, seen](const QSslSocket &socket) -> Result<void> {
        const QList<QSslCertificate> chain = socket.peerCertificateChain();
        QD_TRY_ASSIGN(peer, security::identify(chain, credentials.authority));
        seen->machineId = peer->identity.nodeId;
        seen->name = peer->identity.name;
        seen->isVoter = peer->identity.kind == security::Identity::Kind::Node;
        seen->isTrusted = seen->isVoter && security::verifyServer(chain, credentials);
        return {};
    };
    // Deleted later, with the connection, because the task resumes inside their callbacks.
    const QScopedPointer<QObject, QScopedPointerDeleteLater> context(new QObject);
    auto dialling = fromCallback<rpc::Dialled>(
        [&](const auto &done) { rpc::dial(target, context.get(), done); });
    const auto dialled = co_await dialling;
    if (!dialled && seen->machineId.isEmpty())
        co_return fail(dialled.error());
    if (!dialled) {
        seen->refusal = dialled.error();
        seen->clusterId = dialled.error().detail.value("cluster");
        co_return *seen;
    }
    QObject::connect(context.get(), &QObject::destroyed, [connection = dialled->connection] {});
    seen->clusterId =
        dialled->welcome.value(QLatin1String("cluster"))[QLatin1String("id")].toString();
    if (request.method.isEmpty())
        co_return *seen;
    auto calling = fromCallback<QCborMap>([&](const auto &done) {
        dialled->connection->call(request.method, request.params, target.timeoutMs, done);
    });
    QD_CO_TRY(co_await calling);
    co_return *seen;
}

} // namespace qd::reconnect
