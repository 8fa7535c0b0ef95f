// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/firewall/nftables.h"

#include "shared/os/process.h"

#include <sys/socket.h>

#include <linux/netlink.h>

namespace qd::network {
namespace {

// NFNLGRP_NFTABLES and struct nfgenmsg. libnetfilter_conntrack hides the kernel's header.
constexpr int kNftablesGroup = 7;
constexpr size_t kNetfilterHeaderBytes = 4;

constexpr int kNftTimeoutMs = 60'000;
constexpr int kNftRemovalMs = 10'000;
constexpr int kEventQueueBytes = 8 << 20;
constexpr qsizetype kMaxNftErrorLength = 300;

/// The first attribute of an event about a table, chain, rule, set or element is the table's name.
bool isAboutTable(const nlmsghdr *message, const QByteArray &name)
{
    constexpr size_t nameOffset = NLMSG_SPACE(kNetfilterHeaderBytes) + sizeof(nlattr);
    const char *bytes = reinterpret_cast<const char *>(message);
    return message->nlmsg_len >= nameOffset + size_t(name.size()) + 1 &&
           memcmp(bytes + nameOffset, name.constData(), size_t(name.size()) + 1) == 0;
}

/// nft reads the sets of all tables, and 1.0.6 crashes on those of later versions, such as a
/// container's. If the last command lists a chain, it reads only that chain's table.
QByteArray ignoreOtherTables(const QByteArray &table)
{
    return "\nadd table " + table + "\nadd chain " + table + " empty\nlist chain " + table +
           " empty\n";
}

} // namespace

Task<> Nftables::apply(QByteArray script)
{
    const QString program = os::findProgram(QStringLiteral("nft"));
    if (program.isEmpty())
        co_return fail(code::notFound, "nft was not found; install the package nftables");
    QD_CO_TRY(subscribe());

    os::Command command{{program, "-f", "-"}, kNftTimeoutMs, script};
    if (m_hasCrashed)
        command.input += ignoreOtherTables(m_family + ' ' + m_tableName);
    command.started = [this](int pid) { m_childPid = pid; };
    const auto ran = co_await os::run(command);
    readEvents();
    m_childPid = 0;
    if (!ran)
        co_return fail(code::io, "nft: " + ran.error().text());
    if (ran->exitCode == 0)
        co_return {};
    if (ran->wasKilled && !std::exchange(m_hasCrashed, true))
        co_return co_await apply(script);
    if (ran->wasKilled)
        co_return fail(code::io, "nft: Process crashed");
    const QString printed = QString::fromUtf8(ran->errors);
    co_return fail(code::io, "nft failed: " + printed.simplified().left(kMaxNftErrorLength));
}

Result<void> Nftables::removeNow() const
{
    const QByteArray table = " table " + m_family + ' ' + m_tableName + '\n';
    const os::Command nft{
        {os::findProgram("nft"), "-f", "-"}, kNftRemovalMs, "add" + table + "delete" + table};
    QD_TRY_ASSIGN(ran, os::runBlocking(nft));
    return ran->exitCode == 0 ? Result<void>() : fail(code::io, QString::fromUtf8(ran->errors));
}

Result<void> Nftables::subscribe()
{
    if (m_notifier)
        return {};
    m_events = FileDescriptor(
        socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_NETFILTER));
    const int fd = m_events.get();
    const sockaddr_nl address{AF_NETLINK, 0, 0, 1U << (kNftablesGroup - 1)};
    if (fd < 0 || bind(fd, reinterpret_cast<const sockaddr *>(&address), sizeof address) != 0)
        return fail(code::io, "Cannot subscribe to nftables events: " + qt_error_string(errno));
    setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &kEventQueueBytes, sizeof kEventQueueBytes);
    m_notifier = std::make_unique<QSocketNotifier>(fd, QSocketNotifier::Read);
    QObject::connect(m_notifier.get(), &QSocketNotifier::activated, [this] { readEvents(); });
    return {};
}

void Nftables::readEvents()
{
    alignas(nlmsghdr) char buffer[32 << 10];
    bool isTampered = false;
    for (;;) {
        ssize_t size = recv(m_events.get(), buffer, sizeof buffer, 0);
        if (size < 0 && errno != ENOBUFS)
            break;
        // ENOBUFS: events were lost. A large script of our own can cause that too.
        isTampered = isTampered || (size < 0 && m_childPid == 0);
        for (auto *message = reinterpret_cast<nlmsghdr *>(buffer); NLMSG_OK(message, size);
             message = NLMSG_NEXT(message, size)) {
            if (message->nlmsg_pid != m_childPid && isAboutTable(message, m_tableName))
                isTampered = true;
        }
    }
    if (isTampered)
        m_tampered();
}

} // namespace qd::network
