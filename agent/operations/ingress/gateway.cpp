// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/ingress/gateway.h"

#include "agent/kube/core/node_view.h"
#include "agent/kube/proxy/tcp_relay.h"
#include "agent/network/mesh/engine/members.h"
#include "shared/base/relay_address.h"

#include <QDataStream>
#include <netinet/in.h>
#include <netinet/tcp.h>

namespace qd::ingress {
namespace {

constexpr quint16 kSocksConnect = 0x0401;
constexpr ssize_t kSocksHeaderBytes = 8;
constexpr char kSocksGranted[kSocksHeaderBytes] = {0, 0x5a};
constexpr int kRequestWaitSeconds = 5;

} // namespace

Gateway::Gateway(const operations::Context &context, const std::function<void()> &membersChanged)
    : m_context(context)
    , m_members(context.agent.store, api::kMeshMembersKey, mesh::kMemberFormat)
{
    QObject::connect(&m_members, &operations::RecordMirror::changed, [this, membersChanged] {
        m_timer.schedule();
        membersChanged();
    });
    QObject::connect(
        &context.view, &kube::NodeView::changed, &m_timer, [this](const kube::Change &change) {
            if (change.kind() == kube::Kind::Service || change.kind() == kube::Kind::EndpointSlice)
                m_timer.schedule();
        });
}

Detours Gateway::detours() const
{
    return planDetours(
        m_context.view.state(), m_members.all().values(), m_context.kubernetes.nodeIp);
}

void Gateway::update()
{
    m_targets.clear();
    m_error.clear();
    const QSet<QString> servers = detours().relayed;
    for (const QString &server : servers) {
        const quint32 address = QHostAddress(server.section(u':', 0, 0)).toIPv4Address();
        const quint16 port = server.section(u':', 1).toUShort();
        QByteArray request;
        QDataStream(&request, QIODevice::WriteOnly) << kSocksConnect << port << address;
        m_targets.insert(request, {address, port});
    }
    if (m_targets.isEmpty())
        return m_listener.reset();
    if (m_listener)
        return;
    auto bound = kube::proxy::listenOn(
        QHostAddress(m_context.kubernetes.nodeIp), {kube::proxy::Protocol::Tcp, kRelayPort});
    if (!bound) {
        m_error = bound.error().during("Cannot relay to this node's LAN at port 754").text();
        return m_timer.schedule();
    }
    // A connection is then accepted with its request, which HAProxy sends in one packet.
    setsockopt(bound->get(), IPPROTO_TCP, TCP_DEFER_ACCEPT, &kRequestWaitSeconds, sizeof(int));
    m_listener.emplace(std::move(*bound), [this] { accept(); });
}

void Gateway::accept()
{
    FileDescriptor client = m_listener->accept();
    const QString peer = kube::proxy::peerOf(client.get()).toString();
    char request[64];
    if (recv(client.get(), request, sizeof request, 0) < kSocksHeaderBytes ||
        std::ranges::count(m_members.all(), peer, &api::MeshMember::address) == 0)
        return;
    const auto target = m_targets.constFind(QByteArray(request, kSocksHeaderBytes));
    if (target == m_targets.cend() || m_connections.children().size() >= kMaxConnections)
        return;
    FileDescriptor server = kube::proxy::connectForClient(*target, SOCK_STREAM);
    if (server.isValid() &&
        send(client.get(), kSocksGranted, kSocksHeaderBytes, MSG_NOSIGNAL) == kSocksHeaderBytes)
        new kube::proxy::TcpRelay(std::move(client), std::move(server), &m_connections);
}

} // namespace qd::ingress
