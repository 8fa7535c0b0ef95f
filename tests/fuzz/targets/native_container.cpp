// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/native/network_config.h"
#include "agent/containers/native/probe_plan.h"
#include "agent/containers/native/probe_runner/messages.h"
#include "agent/containers/native/record.h"
#include "agent/containers/native/users.h"
#include "shared/base/nesting_limits.h"
#include "tests/fuzz/target.h"

#include <QJsonDocument>
#include <QRegularExpression>

namespace qd::fuzz {
namespace {

using namespace nativeruntime;

/// Gives the input to each reader of an image's files and of the runtime's own.
Finding checkNativeContainer(const QByteArray &input)
{
    Finding finding;
    const auto user = resolveUser("app", input, input);
    if (user && (user->uid < 0 || user->gid < 0 || !input.contains("app:")))
        finding.complaint = "a user that is not listed was resolved";
    const auto numeric = resolveUser("1000:7", input, input);
    if (!numeric || numeric->uid != 1000 || numeric->groups != QList<qint64>{7})
        finding.complaint = "an account file has changed a numeric ID";
    const auto record = decodeRecord(input);
    if (record && (!isContainerId(record->id) || unitName(*record).contains('/') ||
                   !decodeRecord(encodeRecord(*record))))
        finding.complaint = "an accepted record is not safe";
    const auto status = monitor::parseStatus(input.toStdString());
    if (status && monitor::parseStatus(monitor::formatStatus(*status)) != status)
        finding.complaint = "a status does not parse to itself";
    const auto range = parseAddressRange(input);
    if (range && range->subnet.contains(QRegularExpression("[^0-9./]")))
        finding.complaint = "an accepted subnet is not safe in a firewall rule";
    const QJsonObject image =
        checkJsonNesting(input) ? QJsonDocument::fromJson(input).object() : QJsonObject();
    const auto launch = planLaunch({}, image, "host");
    if (launch && (!launch->process.workingDirectory.startsWith('/') || launch->stopSignal < 1))
        finding.complaint = "an image has produced an invalid launch";
    const auto probe = decodeProbeResponse(input.leftJustified(sizeof(proberunner::Response), 'x'));
    if (probe && (probe->exitCode < 0 || probe->tail.size() > proberunner::kTailBytes))
        finding.complaint = "a probe's response is out of bounds";
    for (const bool accepted : {bool(user), bool(record), bool(status), bool(range), bool(launch)})
        finding.way += accepted ? '1' : '0';
    return finding;
}

QByteArrayList nativeContainerSeeds()
{
    Record record;
    record.id = QString(32, 'a');
    record.name = "web";
    record.launch.mounts = {{"data", "/data", true}};
    return {
        encodeRecord(record),
        QByteArray(16, '\0'),
        "root:x:0:0::/root:/bin/sh\napp:x:1000:100::/:/bin/sh\ng:x:50:a,app\n",
        "1 4 2 0 137 1 1700000000000 1700000000100 0\nerror",
        "SUBNET=10.244.7.128/25\nGATEWAY=10.244.7.129\nMTU=1450\nIPMASQ=true\n",
        R"({"Cmd":["c"],"Env":["A=1"],"WorkingDir":"a","StopSignal":"QUIT","Volumes":{"/v":{}}})"};
}

} // namespace

Target nativeContainerTarget()
{
    return {"native-container", nativeContainerSeeds, checkNativeContainer};
}

} // namespace qd::fuzz
