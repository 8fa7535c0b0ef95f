// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/firewall/nftables.h"

#include <QProcess>
#include <QStandardPaths>
#include <QTimer>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#include <linux/netlink.h>

namespace qd::kube::proxy {
namespace {

// NFNLGRP_NFTABLES and struct nfgenmsg. libnetfilter_conntrack hides the kernel's header.
constexpr int kNftablesGroup = 7;
constexpr size_t kNetfilterHeaderBytes = 4;

constexpr int kNftTimeoutMs = 60'000;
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

} // namespace

Task<> Nftables::apply(QByteArray script)
{
    QString program = QStandardPaths::findExecutable(QStringLiteral("nft"));
    if (program.isEmpty())
        program = QStandardPaths::findExecutable(QStringLiteral("nft"), {"/usr/sbin", "/sbin"});
    if (program.isEmpty())
        co_return fail(code::notFound, "nft was not found; install the package nftables");
    if (const auto subscribed = subscribe(); !subscribed)
        co_return subscribed;

    // nft reads a file, not a pipe: if the agent died while writing, nft would apply half a script.
    const FileDescriptor input(memfd_create("nft", MFD_CLOEXEC));
    if (!input.isValid() || write(input.get(), script.data(), script.size()) != script.size())
        co_return fail(code::io, "Cannot write the rules: " + qt_error_string(errno));
    const QScopedPointer<QProcess, QScopedPointerDeleteLater> process(new QProcess);
    process->setStandardInputFile(QStringLiteral("/proc/self/fd/%1").arg(input.get()));
    auto ended = fromCallback<void>([&](const auto &done) {
        const auto finish = [done] { done(Result<void>()); };
        QObject::connect(process.get(), &QProcess::finished, finish);
        QObject::connect(process.get(), &QProcess::errorOccurred, finish);
        QTimer::singleShot(kNftTimeoutMs, process.get(), &QProcess::kill);
        process->start(program, {"-f", "-"}, QIODevice::ReadOnly);
        m_childPid = process->processId();
    });
    co_await ended;
    readEvents();
    m_childPid = 0;
    if (process->error() != QProcess::UnknownError)
        co_return fail(code::io, "nft: " + process->errorString());
    if (process->exitCode() == 0)
        co_return {};
    const QString printed = QString::fromUtf8(process->readAllStandardError());
    co_return fail(code::io, "nft failed: " + printed.simplified().left(kMaxNftErrorLength));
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

} // namespace qd::kube::proxy
