// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/tools/commands.h"
#include "agent/update/tools/verb_table.h"
#include "shared/base/json_text.h"
#include "shared/net/http/blocking_exchange.h"
#include "shared/net/http/fetch.h"
#include "shared/os/text_file.h"

#include <cstdio>
#include <unistd.h>

namespace qd::update::tools {
namespace {

constexpr int kCalicoTimeoutMs = 120'000;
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

int postToCalicoSocket(const QByteArray &body)
{
    const QString path = qEnvironmentVariable("QD_RUN", "/run/quarterdeck") + "/calico.sock";
    const QByteArray request =
        http::formatRequest("POST", "/", "localhost", "Connection: close\r\n", body);
    auto exchange = http::BlockingExchange::start(path, request, kCalicoTimeoutMs);
    if (!exchange)
        return printFailure("Cannot reach the agent at " + path + ": " + exchange.error().message);
    const auto response = exchange->readAll(kCalicoTimeoutMs, kMaxCalicoOutputBytes);
    if (!response)
        return printFailure("No complete response from the agent; the outcome is unknown.");
    std::fputs(response->constData(), stdout); // errors too, as in the original
    return exchange->status() == 200 ? 0 : 1;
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
        return printFailure("This command must be run as root.", 2);
    if (!qEnvironmentVariableIsEmpty("ETCD_AUTHORITY"))
        std::fputs("Ignoring ETCD_AUTHORITY: calicoctl uses this node's agent.\n", stderr);
    QJsonObject request{{"arguments", QJsonArray::fromStringList(arguments)}};
    if (command == u"profile" && arguments.mid(2) == QStringList{"rule", "update"}) {
        const auto input = readStdinText(kMaxCalicoInputBytes);
        if (!input)
            return printFailure(input.error().text());
        request.insert(u"input", QString::fromUtf8(*input));
    }
    return postToCalicoSocket(compactJson(request));
}

} // namespace qd::update::tools
