// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/install/mesh_ticket.h"

#include "agent/network/mesh/setup.h"
#include "shared/base/host_port.h"
#include "shared/base/invalid.h"
#include "shared/net/rpc/dial.h"
#include "shared/net/rpc/join_client.h"
#include "shared/os/replace_file.h"
#include "shared/os/text_file.h"

#include <QFileInfo>

namespace qd::install {
namespace {

QString meshTicketPath(const node::NodePaths &paths)
{
    return paths.state + "/mesh/ticket.json";
}

Result<api::MeshTicket> parseMeshTicket(const QByteArray &json)
{
    QD_TRY_ASSIGN(document, parseJsonDocument(json, "The mesh ticket is invalid JSON: {reason}"));
    return api::fromCbor<api::MeshTicket>(QCborMap::fromJsonObject(document->object()));
}

Task<api::MeshTicket> askForMeshTicket(security::JoinToken token, QString peer, mesh::Member offer)
{
    QD_CO_TRY_ASSIGN(voter, parseHostPort(peer, rpc::kControlPort));
    // Deleted later, because the task resumes inside its callbacks.
    const QScopedPointer<rpc::JoinClient, QScopedPointerDeleteLater> client(
        new rpc::JoinClient(token));
    auto connecting = fromCallback<QSslCertificate>(
        [&](const auto &done) { client->connectTo(voter->host, voter->port, done); });
    QD_CO_TRY(co_await connecting);
    auto asking = fromCallback<QCborMap>([&](const auto &done) {
        client->ask(api::kMeshJoin.name, api::toMap(api::MeshJoin{{}, offer}), done);
    });
    QD_CO_TRY_ASSIGN(reply, co_await asking);
    co_return api::fromCbor<api::MeshTicket>(*reply);
}

} // namespace

Task<api::MeshTicket> requestMeshTicket(node::Config config, Invitation invitation)
{
    QD_CO_TRY_ASSIGN(token, security::JoinToken::parse(invitation.token));
    QD_CO_TRY_ASSIGN(offer, mesh::makeOffer(config));
    Result<api::MeshTicket> ticket = invalid("a node needs the address of a voter");
    for (const QString &peer : std::as_const(invitation.peers)) {
        ticket = co_await askForMeshTicket(*token, peer, *offer);
        // The voter may not know this address of its own, as behind NAT.
        const QString host = parseHostPort(peer, 0).value_or(HostPort()).host;
        const auto hasIt = [&host](const mesh::Member &member) {
            return member.outside.contains(host) || mesh::isOnLink(host, member.local);
        };
        if (ticket && mesh::isHost(host) && std::ranges::none_of(ticket->members, hasIt))
            QD_CO_TRY(mesh::addHints(config.paths.state, QStringList(host)));
        if (ticket ||
            (ticket.error().code != code::unreachable && ticket.error().code != code::deadline))
            break;
    }
    co_return ticket;
}

Result<void> acceptMeshTicket(const node::Config &config, const QByteArray &json)
{
    QD_TRY_ASSIGN(ticket, parseMeshTicket(json));
    QD_TRY_ASSIGN(offer, mesh::makeOffer(config));
    QD_TRY(mesh::stateFromTicket(*ticket, *offer));
    return replaceFile(meshTicketPath(config.paths), json);
}

bool hasMeshTicket(const node::NodePaths &paths)
{
    const QFileInfo file(meshTicketPath(paths));
    return file.exists() &&
           file.lastModified().secsTo(QDateTime::currentDateTime()) < mesh::kEnrollmentSeconds;
}

Result<QString> clusterOfMeshTicket(const node::NodePaths &paths)
{
    QD_TRY(require(hasMeshTicket(paths), "There is no mesh ticket"));
    QD_TRY_ASSIGN(json, readFileBytes(meshTicketPath(paths), kMaxConfigFileBytes));
    return parseMeshTicket(*json).map(&api::MeshTicket::clusterId);
}

Result<api::MeshTicket> takeMeshTicket(const node::NodePaths &paths)
{
    QD_TRY_ASSIGN(json, readFileBytes(meshTicketPath(paths), kMaxConfigFileBytes));
    if (!QFile::remove(meshTicketPath(paths)))
        return fail(code::io, "cannot delete " + meshTicketPath(paths));
    return parseMeshTicket(*json);
}

} // namespace qd::install
