// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/native/blocking.h"

#include <QFile>
#include <QFileInfo>
#include <poll.h>
#include <sys/mman.h>
#include <sys/stat.h>

namespace qd::nativeruntime {
namespace {

constexpr int kProgramTimeoutMs = 5 * 60 * 1000;
constexpr size_t kMaxProgramOutputBytes = 64 * 1024;

FileDescriptor memoryFile(const QByteArray &content = {})
{
    FileDescriptor file(memfd_create("program", MFD_CLOEXEC));
    monitor::writeFully(file.get(), {content.constData(), size_t(content.size())});
    lseek(file.get(), 0, SEEK_SET);
    return file;
}

QByteArray memoryFileContent(const FileDescriptor &file)
{
    lseek(file.get(), 0, SEEK_SET);
    return QByteArray::fromStdString(monitor::readAvailable(file.get(), kMaxProgramOutputBytes));
}

} // namespace

tl::unexpected<Error> systemError(QStringView action, const QString &subject)
{
    const int number = errno;
    QString errorCode = code::io;
    if (number == ENOSPC || number == EDQUOT)
        errorCode = code::noSpace;
    else if (number == ENOENT || number == ENOTDIR)
        errorCode = code::notFound;
    return fail(
        errorCode, QStringLiteral("%1 %2: %3").arg(action, subject, qt_error_string(number)));
}

Result<void> makeDirectory(const QString &path, mode_t mode)
{
    const QByteArray name = QFile::encodeName(path);
    int result = mkdir(name.constData(), mode);
    if (result != 0 && errno == ENOENT) {
        if (const auto parent = makeDirectory(QFileInfo(path).path()); !parent)
            return parent;
        result = mkdir(name.constData(), mode);
    }
    if (result == 0 ? chmod(name.constData(), mode) != 0 : errno != EEXIST)
        return systemError(u"Cannot create", path);
    return {};
}

Result<void> writeFile(const QString &path, const QByteArray &bytes, mode_t mode)
{
    const std::string name = path.toStdString();
    if (!monitor::replaceFile(name, {bytes.constData(), size_t(bytes.size())}) ||
        chmod(name.c_str(), mode) != 0)
        return systemError(u"Cannot write", path);
    return {};
}

Result<void> removeTree(const QString &path)
{
    if (!QFileInfo::exists(path))
        return {};
    // rm works relative to descriptors, so it handles a tree of any depth.
    const Program remove{
        {QStringLiteral("rm"), QStringLiteral("-rf"), QStringLiteral("--one-file-system"),
         QStringLiteral("--"), path}};
    return runProgram(remove).map([](const QByteArray &) {});
}

Result<QByteArray> runProgram(const Program &program)
{
    const QString &name = program.arguments.first();
    const FileDescriptor input = memoryFile(program.input);
    const FileDescriptor output = memoryFile();
    const FileDescriptor errors = memoryFile();
    monitor::Spawn spawn;
    spawn.arguments = toStdStrings(program.arguments);
    spawn.descriptors = {input.get(), output.get(), errors.get()};
    spawn.directory = program.directory;
    for (const QString &variable : program.environment)
        spawn.environment.push_back(variable.toStdString());
    const pid_t pid = monitor::spawnProcess(std::move(spawn));
    if (pid < 0)
        return systemError(u"Cannot run", name);
    const FileDescriptor process = monitor::openProcess(pid);
    pollfd exited{process.get(), POLLIN, 0};
    const bool hasTimedOut = process.isValid() && poll(&exited, 1, kProgramTimeoutMs) == 0;
    if (hasTimedOut)
        kill(pid, SIGKILL);
    const int exitCode = monitor::waitForExit(pid);
    if (hasTimedOut)
        return fail(code::deadline, QStringLiteral("Timed out: %1 did not finish").arg(name));
    if (exitCode == 0)
        return memoryFileContent(output);
    const QString printed =
        QString::fromUtf8(memoryFileContent(output) + memoryFileContent(errors)).trimmed();
    const bool isDiskFull = printed.contains(u"No space left", Qt::CaseInsensitive);
    return fail(
        isDiskFull ? code::noSpace : code::io,
        printed.isEmpty() ? QStringLiteral("%1 exited with status %2").arg(name).arg(exitCode)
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
