// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/health/dns_probe.h"

#include "agent/kube/core/settings.h"
#include "agent/network/overlay/driver/socket_address.h"
#include "shared/os/socket_table.h"

#include <array>

namespace qd::health {
namespace {

constexpr int kDnsAttempts = 4;
/// The pauses before each look at the sockets, within one attempt.
constexpr std::array kDnsWaitsMs{5, 45, 450};

Result<FileDescriptor> connectFrom(const QString &networkNamespace, network::Ipv4 server)
{
    auto created = os::socketIn(networkNamespace, AF_INET, SOCK_DGRAM);
    if (!created)
        return fail(created.error().during("Cannot enter a pod's network"));
    const network::SocketAddress address(server, 53);
    if (::connect(created->get(), address.get(), address.size()) != 0)
        return fail(code::unreachable, qt_error_string(errno));
    return created;
}

QByteArray apiServiceQuery()
{
    // The ID "qd", recursion desired, one question.
    QByteArray query = QByteArray::fromHex("7164 0100 0001 0000 0000 0000");
    for (const QString &label :
         QString("kubernetes.default.svc." + kube::kClusterDomain).split(u'.'))
        query += char(label.size()) + label.toLatin1();
    return query + QByteArray::fromHex("00 0001 0001"); // type A, class IN
}

/// `outcome` changes only if a response or an error has arrived.
void readDnsResponse(const FileDescriptor &from, Result<void> &outcome)
{
    std::array<quint8, 12> header{};
    const ssize_t size = recv(from.get(), header.data(), header.size(), 0);
    if (size < 0 && errno != EAGAIN)
        outcome = fail(code::unreachable, qt_error_string(errno));
    if (size < std::ssize(header))
        return;
    const int responseCode = header[3] & 0x0f;
    const bool hasAnswer = header[6] != 0 || header[7] != 0;
    if (responseCode == 0 && hasAnswer)
        outcome = {};
    else
        outcome = fail(
            code::unreachable, QStringLiteral("no address (response code %1)").arg(responseCode));
}

} // namespace

Task<> probeDns(QStringList networkNamespaces, network::Ipv4 server)
{
    Result<void> outcome;
    std::vector<FileDescriptor> sockets;
    for (const QString &path : std::as_const(networkNamespaces)) {
        auto connected = connectFrom(path, server);
        if (connected)
            sockets.push_back(std::move(*connected));
        else
            outcome = fail(connected.error());
    }
    if (sockets.empty())
        co_return outcome;
    outcome = fail(code::unreachable, QStringLiteral("no response"));
    const QByteArray query = apiServiceQuery();
    for (int attempt = 0; attempt < kDnsAttempts; ++attempt) {
        for (const FileDescriptor &each : sockets) {
            if (send(each.get(), query.constData(), size_t(query.size()), 0) < 0)
                outcome = fail(code::unreachable, qt_error_string(errno));
        }
        for (const int waitMs : kDnsWaitsMs) {
            co_await sleepFor(std::chrono::milliseconds(waitMs));
            for (const FileDescriptor &each : sockets) {
                readDnsResponse(each, outcome);
                if (outcome)
                    co_return outcome;
            }
        }
    }
    co_return outcome;
}

} // namespace qd::health
