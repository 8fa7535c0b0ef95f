// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/alerts/transport.h"

#include "agent/operations/alerts/engine/curl.h"
#include "shared/base/string_utils.h"
#include "shared/os/process.h"

#include <QFile>
#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

namespace qd::alerts {
namespace {

/// A file in memory, so that a full disk can be reported. Returns the path for a child process.
Result<QString> writeToMemory(QFile &file, const QByteArray &bytes)
{
    const int descriptor = ::memfd_create("alert", MFD_CLOEXEC);
    if (descriptor < 0)
        return fail(code::io, "Cannot create the message: " + qt_error_string());
    if (!file.open(descriptor, QIODevice::WriteOnly, QFileDevice::AutoCloseHandle))
        ::close(descriptor);
    if (!file.isOpen() || file.write(bytes) != bytes.size() || !file.flush())
        return fail(code::io, "Cannot write the message: " + file.errorString());
    return QStringLiteral("/proc/self/fd/%1").arg(descriptor);
}

} // namespace

QDateTime currentTime(const control::FeatureContext &agent)
{
    return QDateTime::fromSecsSinceEpoch(agent.clock.wallUs() / 1'000'000, Qt::UTC);
}

Origin originOf(const control::FeatureContext &agent)
{
    return {agent.nodeName, currentTime(agent), randomHex(12)};
}

Task<> sendNotification(
    const control::FeatureContext &agent, api::SetAlertReceiver settings, Notification message)
{
    const QString program = os::findProgram("curl");
    if (program.isEmpty())
        co_return fail(code::unsupported, "Install the package curl on " + agent.nodeName);
    const Payload payload = payloadFor(settings, message, originOf(agent));
    QFile body;
    QFile ca;
    QD_CO_TRY_ASSIGN(bodyPath, writeToMemory(body, payload.body));
    QD_CO_TRY_ASSIGN(caPath, writeToMemory(ca, settings.ca.toUtf8()));
    os::Command command;
    command.arguments = QStringList{program, "--disable", "--config", "-"};
    command.timeoutMs = (kDeliverySeconds + 5) * 1'000;
    command.input = curlConfig(settings, payload.headers, {*bodyPath, *caPath}, agent.nodeName);
    command.childSetup = [inherited = std::array{body.handle(), ca.handle()}] {
        for (const int descriptor : inherited)
            ::fcntl(descriptor, F_SETFD, 0); // if this fails, curl reports the missing file
    };
    QD_CO_TRY_ASSIGN(ended, co_await os::run(command));
    co_return curlOutcome(ended->exitCode, ended->output.toInt());
}

} // namespace qd::alerts
