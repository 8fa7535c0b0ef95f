// SPDX-License-Identifier: GPL-3.0-or-later
// Ends the drain of a deleted pod early, if requests wait for its successor and it has none itself.
#include "agent/containers/native/blocking.h"
#include "agent/kube/core/pod_firewall.h"
#include "agent/kube/kubelet/engine/drain.h"
#include "agent/kube/kubelet/pod_worker.h"
#include "shared/async/async.h"
#include "shared/os/socket_table.h"

#include <netinet/in.h>
#include <netinet/tcp.h>

namespace qd::kube::kubelet {
namespace {

constexpr std::chrono::milliseconds kDrainCheckInterval{10};
/// The kernel removes and creates networks in turn, and so does the firewall.
constexpr std::chrono::milliseconds kSuccessorStartTime{500};
/// In the other states, the client has received all that was sent.
constexpr quint32 kUnfinishedStates = 1U << TCP_SYN_RECV | 1U << TCP_ESTABLISHED |
                                      1U << TCP_CLOSE_WAIT | 1U << TCP_FIN_WAIT1 |
                                      1U << TCP_CLOSING | 1U << TCP_LAST_ACK;

/// Whether a listening port has a connection. Those that the pod has opened do not count.
Result<bool> hasClients(const FileDescriptor &link)
{
    QSet<quint16> listening, connected;
    const auto add = [&](const os::SocketEntry &entry) {
        (entry.socket.idiag_state == TCP_LISTEN ? listening : connected) +=
            entry.socket.id.idiag_sport;
    };
    QD_TRY(os::visitSockets(link, {IPPROTO_TCP, kUnfinishedStates | 1U << TCP_LISTEN}, add));
    return listening.intersects(connected);
}

/// A proxy retries a failed connection, but not a POST that a stopping server has accepted. After
/// resets from several replicas, HAProxy would use all of its retries at once.
Result<void> blockNewClients(const QString &namespacePath)
{
    const QByteArray script = R"(table inet quarterdeck-drain {
    chain input {
        type filter hook input priority 0
        iifname != "lo" tcp flags & (syn | ack) == syn drop
    }
}
)";
    return os::inNetworkNamespace(namespacePath, [&]() -> Result<void> {
        QD_TRY(nativeruntime::runProgram({{"nft", "-f", "-"}, script}));
        return {};
    });
}

} // namespace

/// After a failure, the drain takes its full time.
Task<> PodWorker::shortenDrain()
{
    QList<QJsonObject> nodePods;
    for (const auto &[uid, worker] : *m_node.workers)
        nodePods.append(worker->machine().pod());
    if (!sandbox() || !mayBlockClients(m_machine.pod(), nodePods))
        co_return {};
    const QString path = sandbox()->access().namespacePath;
    std::vector<ObjectPtr> seen;
    while (m_machine.isDraining()) {
        co_await sleepFor(kDrainCheckInterval);
        const auto slices = objects().inNamespace(Kind::EndpointSlice, m_key.ns);
        if (std::exchange(seen, slices) != slices && hasLeftWithoutSuccessor(slices, m_key.name))
            break;
    }
    co_await sleepFor(ingressFollowTime(objects()));
    QD_CO_TRY(co_await awaitNoClients(path));
    if (!m_machine.isDraining())
        co_return {};
    QD_CO_TRY(co_await inWorker(m_services.workers, blockNewClients, path));
    QD_CO_TRY(co_await awaitNoClients(path)); // one may have connected meanwhile
    m_machine.endDrain();
    schedule();
    co_return {};
}

Task<> PodWorker::releaseNetwork()
{
    const auto released = co_await m_sandbox->release();
    m_node.context.firewall->detach(m_uid);
    co_return released;
}

Task<> PodWorker::releaseRemainingNetwork()
{
    if (!m_sandbox->exists())
        co_return {};
    co_await sleepFor(kSuccessorStartTime);
    co_return co_await releaseNetwork();
}

/// Waits at most until the drain ends.
Task<> PodWorker::awaitNoClients(QString namespacePath)
{
    if (!m_machine.isDraining())
        co_return {};
    QD_CO_TRY_ASSIGN(link, os::socketIn(namespacePath, AF_NETLINK, SOCK_DGRAM, NETLINK_SOCK_DIAG));
    while (m_machine.isDraining()) {
        QD_CO_TRY_ASSIGN(isBusy, hasClients(*link));
        if (!*isBusy)
            break;
        co_await sleepFor(kDrainCheckInterval);
    }
    co_return {};
}

} // namespace qd::kube::kubelet
