// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/native/blocking.h"

#include "shared/os/bundle.h"
#include "shared/os/files.h"
#include "shared/os/process.h"

#include <sys/stat.h>

namespace qd::nativeruntime {
namespace {

constexpr int kProgramTimeoutMs = 5 * 60 * 1000;
constexpr qsizetype kMaxProgramOutputBytes = 64 * 1024;

} // namespace

Result<void> writeFile(const QString &path, const QByteArray &bytes, mode_t mode)
{
    const std::string name = path.toStdString();
    if (!monitor::replaceFile(name, {bytes.constData(), size_t(bytes.size())}) ||
        chmod(name.c_str(), mode) != 0)
        return systemError(u"Cannot write", path);
    return {};
}

Result<QByteArray> runProgram(const Program &program)
{
    const QString &name = program.arguments.first();
    QString path = QString::fromStdString(monitor::Spawn().environment.front());
    if (os::isPortable()) // for nsenter
        path += u':' + os::bundlePath("tools");
    const auto ran = os::runBlocking(
        {.arguments = program.arguments,
         .timeoutMs = kProgramTimeoutMs,
         .input = program.input,
         .environment = QStringList{path} + program.environment,
         .directory = program.directory < 0 ? QString()
                                            : "/proc/self/fd/" + QString::number(program.directory),
         .maxOutputBytes = kMaxProgramOutputBytes,
         .truncatesOutput = true,
         .closesDescriptors = true});
    if (!ran && ran.error().code == code::deadline)
        return fail(code::deadline, QStringLiteral("Timed out: %1 did not finish").arg(name));
    if (!ran && ran.error().detail.contains("errno")) {
        errno = ran.error().detail.value("errno").toInt();
        return systemError(u"Cannot run", name);
    }
    QD_TRY(ran);
    if (ran->exitCode == 0)
        return ran->output;
    const QString printed = QString::fromUtf8(ran->output + ran->errors).trimmed();
    const bool isDiskFull = printed.contains(u"No space left", Qt::CaseInsensitive);
    return fail(
        isDiskFull ? code::noSpace : code::io,
        printed.isEmpty() ? QStringLiteral("%1 exited with status %2").arg(name).arg(ran->exitCode)
                          : printed);
}

std::vector<std::string> toStdStrings(const QStringList &strings)
{
    std::vector<std::string> out;
    out.reserve(size_t(strings.size()));
    for (const QString &string : strings)
        out.push_back(string.toStdString());
    return out;
}

} // namespace qd::nativeruntime
