// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/tools/commands.h"
#include "shared/os/file_descriptor.h"
#include "shared/os/text_file.h"
#include "shared/os/unix_address.h"

#include <QJsonArray>
#include <QJsonDocument>
#include <QJsonObject>
#include <cerrno>
#include <cstdio>
#include <sys/socket.h>
#include <unistd.h>

namespace qd::update::tools {
namespace {

constexpr timeval kCalicoTimeout{120, 0};
constexpr qsizetype kMaxCalicoInputBytes = 256 << 10;
constexpr qsizetype kMaxCalicoOutputBytes = 64 << 20;

constexpr char kCalicoUsage[] = R"(Usage:
  calicoctl node [--ip=IP] [--kubernetes]
  calicoctl node stop [--force]
  calicoctl status | version
  calicoctl container add CONTAINER IP [--interface=NAME]
  calicoctl container remove CONTAINER
  calicoctl container CONTAINER ip (add|remove) IP [--interface=NAME]
  calicoctl container CONTAINER profile (append|remove|set) [PROFILE...]
  calicoctl container CONTAINER endpoint show
  calicoctl profile show [--detailed]
  calicoctl profile add PROFILE
  calicoctl profile remove PROFILE [--no-check]
  calicoctl profile PROFILE tag (show | add TAG | remove TAG)
  calicoctl profile PROFILE rule (show | json | update)
  calicoctl profile PROFILE rule add (inbound|outbound) [--at=N] RULE
  calicoctl profile PROFILE rule remove (inbound|outbound) (--at=N | RULE)
  calicoctl endpoint show [--detailed]
  calicoctl pool (show | add CIDR | remove CIDR)

RULE:
  (allow|deny) [tcp | udp | icmp [type TYPE [code CODE]]]
      [from [ports LIST] [tag TAG] [cidr CIDR]] [to [ports LIST] [tag TAG] [cidr CIDR]]
)";

int calicoFailure(const QString &message, int status = 1)
{
    std::fprintf(stderr, "%s\n", qUtf8Printable(message));
    return status;
}

/// With HTTP/1.0, the response ends with the connection.
int postToCalicoSocket(const QByteArray &body)
{
    const QString path = qEnvironmentVariable("QD_RUN", "/run/quarterdeck") + "/calico.sock";
    const auto address = unixAddress(path.toLocal8Bit());
    const QByteArray request =
        "POST / HTTP/1.0\r\nContent-Length: " + QByteArray::number(body.size()) + "\r\n\r\n" + body;
    const FileDescriptor socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
    const int fd = socket.get();
    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &kCalicoTimeout, sizeof kCalicoTimeout);
    if (!address ||
        ::connect(fd, reinterpret_cast<const sockaddr *>(&*address), sizeof *address) != 0 ||
        ::send(fd, request.data(), size_t(request.size()), MSG_NOSIGNAL) != request.size()) {
        const QString reason = qt_error_string(address ? errno : ENAMETOOLONG);
        return calicoFailure("Cannot reach the agent at " + path + ": " + reason);
    }
    QByteArray response;
    ssize_t count = 0;
    char buffer[4096];
    while (response.size() <= kMaxCalicoOutputBytes &&
           (count = ::read(fd, buffer, sizeof buffer)) > 0)
        response.append(buffer, count);
    const qsizetype end = response.indexOf("\r\n\r\n");
    if (end < 0 || count != 0)
        return calicoFailure("No complete response from the agent; the outcome is unknown.");
    std::fputs(response.constData() + end + 4, stdout); // errors too, as in the original
    return response.mid(9, 3) == "200" ? 0 : 1;
}

} // namespace

int runCalicoctl(const QStringList &arguments)
{
    const QString command = arguments.value(0);
    if (arguments.isEmpty() || arguments.contains(u"--help") || arguments.contains(u"-h")) {
        std::fputs(kCalicoUsage, stdout);
        return arguments.isEmpty() ? 1 : 0;
    }
    if (arguments == QStringList{"version"}) {
        std::puts("0.6.0 (Quarterdeck " QD_VERSION ")");
        return 0;
    }
    const bool changesInterface = arguments.value(1) == u"add" || arguments.value(1) == u"remove" ||
                                  arguments.value(2) == u"ip";
    if (geteuid() != 0 && (command == u"node" || (command == u"container" && changesInterface)))
        return calicoFailure("This command must be run as root.", 2);
    if (!qEnvironmentVariableIsEmpty("ETCD_AUTHORITY"))
        std::fputs("Ignoring ETCD_AUTHORITY: calicoctl uses this node's agent.\n", stderr);
    QJsonObject request{{"arguments", QJsonArray::fromStringList(arguments)}};
    if (command == u"profile" && arguments.mid(2) == QStringList{"rule", "update"}) {
        const auto input = readStdinText(kMaxCalicoInputBytes);
        if (!input)
            return calicoFailure(input.error().text());
        request.insert(u"input", QString::fromUtf8(*input));
    }
    return postToCalicoSocket(QJsonDocument(request).toJson(QJsonDocument::Compact));
}

} // namespace qd::update::tools
