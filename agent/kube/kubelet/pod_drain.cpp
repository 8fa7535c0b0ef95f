// SPDX-License-Identifier: GPL-3.0-or-later
// Ends the drain of a deleted pod early, if requests wait for its successor and it has none itself.
#include "agent/kube/kubelet/engine/drain.h"
#include "agent/kube/kubelet/pod_worker.h"
#include "shared/os/socket_table.h"

#include <netinet/in.h>
#include <netinet/tcp.h>

namespace qd::kube::kubelet {
namespace {

/// For the ingress of each node to follow the endpoints. One that takes longer has its connection
/// refused, and then holds the request.
constexpr std::chrono::milliseconds kDrainQuietTime{100};
constexpr std::chrono::milliseconds kDrainCheckInterval{20};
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

} // namespace

/// After a failure, the drain takes its full time.
Task<> PodWorker::shortenDrain()
{
    QD_CO_TRY_ASSIGN(access, networkAccess());
    if (access->namespacePath.isEmpty())
        co_return {};
    QD_CO_TRY_ASSIGN(
        link, os::socketIn(access->namespacePath, AF_NETLINK, SOCK_DGRAM, NETLINK_SOCK_DIAG));
    QDeadlineTimer quiet(QDeadlineTimer::Forever);
    while (m_machine.isDraining()) {
        co_await sleepFor(kDrainCheckInterval);
        QD_CO_TRY_ASSIGN(
            isBusy, hasLeftWithoutSuccessor(objects(), m_key) ? hasClients(*link) : true);
        if (*isBusy)
            quiet = QDeadlineTimer::Forever;
        else if (quiet.isForever())
            quiet.setRemainingTime(kDrainQuietTime);
        else if (quiet.hasExpired())
            m_machine.endDrain();
    }
    schedule();
    co_return {};
}

} // namespace qd::kube::kubelet
