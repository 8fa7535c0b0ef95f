// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/os/system.h"

#include "shared/os/home_directory.h"
#include "shared/os/paths.h"
#include "shared/os/process.h"

#include <QDir>
#include <QProcess>
#include <windows.h>

#include <aclapi.h>

QString qd::homeDirectory()
{
    return QDir::homePath();
}

namespace qd::os {
namespace {

bool belongsToAdministrators(const QString &path)
{
    PSID owner = nullptr;
    PSECURITY_DESCRIPTOR descriptor = nullptr;
    GetNamedSecurityInfoW(
        path.toStdWString().c_str(), SE_FILE_OBJECT, OWNER_SECURITY_INFORMATION, &owner, nullptr,
        nullptr, nullptr, &descriptor);
    const bool result = owner && (IsWellKnownSid(owner, WinBuiltinAdministratorsSid) ||
                                  IsWellKnownSid(owner, WinLocalSystemSid));
    LocalFree(descriptor);
    return result;
}

} // namespace

QString loginName(const QString &fallback)
{
    return qEnvironmentVariable("USERNAME", fallback);
}

QString accountName()
{
    return loginName({}).toLower(); // as Windows' ssh has it
}

qint64 userId()
{
    return -1;
}

QString nullDevice()
{
    return QProcess::nullDevice();
}

QString largeTempDirectory()
{
    return QDir::tempPath();
}

QString localFileName(const QString &name)
{
    return windowsFileName(name);
}

QStringList expandWildcards(const QString &pattern)
{
    const QFileInfo given(pattern);
    QStringList paths;
    for (const QFileInfo &each :
         given.dir().entryInfoList({given.fileName()}, QDir::Files | QDir::Hidden))
        paths += each.filePath();
    return paths;
}

QString sshSystemDirectory()
{
    // Any user can create files in ProgramData, but not in Windows' own directory.
    const QDir shared(qEnvironmentVariable("ProgramData", "C:/ProgramData") + "/ssh");
    bool isTrusted = belongsToAdministrators(shared.path());
    for (const char *name : {"ssh_config", "ssh_known_hosts"})
        isTrusted &= !shared.exists(name) || belongsToAdministrators(shared.filePath(name));
    return isTrusted ? shared.path()
                     : QDir(qEnvironmentVariable("SystemRoot", "C:/Windows")).filePath("ssh");
}

QString sshAgentAddress()
{
    // Git Bash's agent sets the variable to an emulated socket, which only its own programs can
    // use.
    const QString given = QDir::toNativeSeparators(qEnvironmentVariable("SSH_AUTH_SOCK"));
    if (given.startsWith(uR"(\\.\pipe\)"))
        return given;
    constexpr const char *pipe = R"(\\.\pipe\openssh-ssh-agent)";
    return WaitNamedPipeA(pipe, 1) || GetLastError() == ERROR_SEM_TIMEOUT ? pipe : "";
}

QString defaultEditor()
{
    return "notepad";
}

QStringList commandLineArguments(const QString &command, const QString &file)
{
    // There is no shell. Single quotes count in a command that has no double ones.
    QStringList words = QProcess::splitCommand(
        command.contains(u'"') ? command : QString(command).replace(u'\'', u'"'));
    words.resize(std::max<qsizetype>(words.size(), 1));
    if (const QString program = findProgram(words[0]); !program.isEmpty())
        words[0] = program;
    return file.isEmpty() ? words : words << QDir::toNativeSeparators(file);
}

} // namespace qd::os
