// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/cloudconfig/accounts.h"

#include "agent/host/cloudconfig/files.h"
#include "shared/os/text_file.h"

#include "shared/base/invalid.h"
#include "shared/os/files.h"
#include "shared/os/process.h"
#include <QFile>
#include <QSet>
#include <cerrno>
#include <crypt.h>
#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <shadow.h>
#include <sys/stat.h>

// NOLINTBEGIN(concurrency-mt-unsafe): only the program's main thread looks up accounts
namespace qd::cloudconfig {

namespace {

constexpr qsizetype kNamedKeyLength = 40; ///< of its end, which has the comment

/// Runs a program of /usr/sbin. Secrets go in `input`: a command line is visible to every user.
Result<void>
runAccountTool(const QString &name, const QStringList &arguments, const QByteArray &input = {})
{
    const auto ran = os::runBlocking(
        {.arguments = QStringList{"/usr/sbin/" + name} + arguments,
         .input = input,
         .forwardsOutput = true});
    if (!ran && ran.error().detail.contains("errno"))
        return fail(errnoError(name, ran.error().detail.value("errno").toInt()));
    QD_TRY(ran);
    if (ran->exitCode == 0)
        return {};
    return fail(code::io, QStringLiteral("%1 failed with status %2").arg(name).arg(ran->exitCode));
}

bool groupExists(const QString &name)
{
    bool isNumber = false;
    const uint number = name.toUInt(&isNumber);
    return (isNumber ? getgrgid(number) : getgrnam(qUtf8Printable(name))) != nullptr;
}

QStringList useraddArguments(const UserChange &user)
{
    // Unlike useradd's default "!", "*" does not make sshd treat the account as locked.
    QStringList out{"--password", "*"};
    const auto add = [&out](const char *flag, const QString &value) {
        if (!value.isEmpty())
            out << QLatin1String(flag) << value;
    };
    // useradd refuses to create the user's own group if it exists already.
    const bool joinsOwnGroup =
        user.primaryGroup.isEmpty() && !user.noUserGroup && groupExists(user.name);
    const QString primaryGroup = joinsOwnGroup ? user.name : user.primaryGroup;
    add("--comment", user.gecos);
    add("--home-dir", user.home);
    add("--uid", user.uid ? QString::number(*user.uid) : QString());
    add("--shell", user.shell.isEmpty() ? QStringLiteral("/bin/bash") : user.shell);
    add("--gid", primaryGroup);
    add("--groups", user.groups.join(u','));
    out << (user.noUserGroup || !primaryGroup.isEmpty() ? "--no-user-group" : "--user-group");
    const bool hasNoHome = user.noCreateHome || (user.isSystem && !user.updatesExisting);
    out << (hasNoHome ? "--no-create-home" : "--create-home");
    if (user.isSystem)
        out << "--system";
    if (user.noLogInit)
        out << "--no-log-init";
    return out << "--" << user.name;
}

Result<void> createGroups(const UserChange &user, const Log &log)
{
    for (const QString &group : user.groups + QStringList{user.primaryGroup}) {
        if (group.isEmpty() || groupExists(group))
            continue;
        log(QStringLiteral("Creating group '%1'").arg(group));
        QD_TRY(runAccountTool("groupadd", {"--", group}));
    }
    return {};
}

Result<void> createUser(const UserChange &user, const Log &log)
{
    QD_TRY(createGroups(user, log));
    log(QStringLiteral("Creating user '%1'").arg(user.name));
    return runAccountTool("useradd", useraddArguments(user));
}

Result<void> updateUser(const UserChange &user, const Log &log)
{
    QStringList arguments;
    if (!user.gecos.isEmpty())
        arguments << "--comment" << user.gecos;
    if (!user.home.isEmpty())
        arguments << "--home" << user.home << "--move-home";
    if (!user.shell.isEmpty())
        arguments << "--shell" << user.shell;
    if (user.uid)
        arguments << "--uid" << QString::number(*user.uid);
    if (!user.primaryGroup.isEmpty())
        arguments << "--gid" << user.primaryGroup;
    if (!user.groups.isEmpty())
        arguments << "--append"
                  << "--groups" << user.groups.join(u',');
    if (arguments.isEmpty())
        return {};
    QD_TRY(createGroups(user, log));
    log(QStringLiteral("Updating user '%1'").arg(user.name));
    return runAccountTool("usermod", arguments << "--" << user.name);
}

/// Empty if the file does not exist. Refuses any file that the user could not read directly.
Result<QByteArray> readAuthorizedKeys(const FileDescriptor &directory, uid_t user)
{
    const QString name = QStringLiteral("authorized_keys");
    const FileDescriptor file(
        openat(directory.get(), "authorized_keys", O_PATH | O_NOFOLLOW | O_CLOEXEC));
    if (!file.isValid() && errno == ENOENT)
        return QByteArray();
    struct stat status {};
    if (!file.isValid() || fstat(file.get(), &status) != 0)
        return errnoFailure(name);
    const bool isPublic = (status.st_mode & S_IROTH) != 0 && status.st_nlink == 1;
    if (!S_ISREG(status.st_mode) || (status.st_uid != user && !isPublic))
        return fail(code::denied, name + QStringLiteral(" is not a regular file of the user"));
    return readFileBytes(QStringLiteral("/proc/self/fd/%1").arg(file.get()), kMaxConfigFileBytes);
}

} // namespace

bool userExists(const QString &name)
{
    return getpwnam(qUtf8Printable(name)) != nullptr;
}

Result<void> checkUserId(const UserChange &user)
{
    const passwd *const holder = user.uid ? getpwuid(uid_t(*user.uid)) : nullptr;
    if (holder == nullptr || user.name == QString::fromUtf8(holder->pw_name))
        return {};
    return invalid(QStringLiteral("the uid of %1 belongs to %2")
                       .arg(user.name, QString::fromUtf8(holder->pw_name)));
}

Result<void> ensureUser(const UserChange &user, const Log &log)
{
    if (!userExists(user.name))
        QD_TRY(createUser(user, log));
    else if (user.updatesExisting)
        QD_TRY(updateUser(user, log));
    else
        log(QStringLiteral("User '%1' exists, ignoring creation-time fields").arg(user.name));
    const spwd *const shadow = getspnam(qUtf8Printable(user.name));
    if (user.passwordHash.isEmpty() || (shadow != nullptr && user.passwordHash == shadow->sp_pwdp))
        return {};
    log(QStringLiteral("Setting '%1' user's password").arg(user.name));
    return runAccountTool(
        "chpasswd", {"--encrypted"}, user.name.toUtf8() + ':' + user.passwordHash + '\n');
}

Result<void> ensureHomeForKeys(const QString &user, const Log &log)
{
    const passwd *const account = getpwnam(qUtf8Printable(user));
    if (account == nullptr || access(account->pw_dir, F_OK) == 0)
        return {};
    const Owner owner{account->pw_uid, account->pw_gid};
    const QString path = QFile::decodeName(account->pw_dir);
    log(QStringLiteral("Creating %1 for the SSH keys of '%2'").arg(path, user));
    QD_TRY_ASSIGN(created, openDirectory({}, path, MissingDirectories::Create));
    const FileDescriptor home(openat(created->get(), ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (fchown(home.get(), owner.user, owner.group) != 0 || fchmod(home.get(), 0700) != 0)
        return errnoFailure(path);
    return {};
}

Result<void> authorizeKeys(
    const QString &user, const QString &setName, const QByteArrayList &keys, const Log &log)
{
    const passwd *const account = getpwnam(qUtf8Printable(user));
    if (account == nullptr)
        return fail(code::notFound, QStringLiteral("unknown user \"%1\"").arg(user));
    const Owner owner{account->pw_uid, account->pw_gid};
    const QString homePath = QFile::decodeName(account->pw_dir);
    const auto home = openDirectory({}, homePath, MissingDirectories::Fail);
    if (!home)
        return keys.isEmpty() ? Result<void>() : fail(home.error());
    const bool isNew = mkdirat(home->get(), ".ssh", 0700) == 0;
    const FileDescriptor directory(
        openat(home->get(), ".ssh", O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
    if (!directory.isValid() || (isNew && fchown(directory.get(), owner.user, owner.group) != 0))
        return errnoFailure(homePath + QStringLiteral("/.ssh"));
    QD_TRY_ASSIGN(before, readAuthorizedKeys(directory, owner.user));
    const QByteArray after = withKeySet(*before, setName, keys);
    if (after == *before)
        return {};
    QD_TRY(replaceFileIn(directory, QStringLiteral("authorized_keys"), after, 0600, owner));

    const QByteArrayList remaining = after.split('\n');
    const QSet<QByteArray> kept(remaining.cbegin(), remaining.cend());
    for (const QByteArray &line : before->split('\n')) {
        if (!line.isEmpty() && !line.startsWith('#') && !kept.contains(line))
            log(QStringLiteral("warning: %1 has lost the SSH key ...%2 of an earlier config")
                    .arg(user, QString::fromUtf8(line.simplified()).right(kNamedKeyLength)));
    }
    return {};
}

QByteArray withKeySet(const QByteArray &file, const QString &setName, const QByteArrayList &keys)
{
    const QByteArray begin = "# BEGIN " + setName.toUtf8();
    const QByteArray end = "# END " + setName.toUtf8();
    QByteArrayList lines = file.split('\n');
    if (lines.last().isEmpty())
        lines.removeLast();
    qsizetype at = lines.size();
    // A marker without its partner is an ordinary comment.
    const qsizetype last = lines.indexOf(end, std::max<qsizetype>(0, lines.indexOf(begin)));
    const qsizetype first = last < 0 ? -1 : lines.lastIndexOf(begin, last);
    if (first >= 0) {
        at = first;
        lines.remove(first, last - first + 1);
    }
    QSet<QByteArray> present(lines.cbegin(), lines.cend());
    QByteArrayList set{begin};
    for (const QByteArray &key : keys) {
        if (!present.contains(key))
            set.append(key);
        present.insert(key);
    }
    if (set.size() > 1)
        lines.insert(at, set.join('\n') + '\n' + end);
    return lines.isEmpty() ? QByteArray() : lines.join('\n') + '\n';
}

Result<QByteArray> hashPassword(const QByteArray &password, const QByteArray &setting)
{
    const char *const salt =
        setting.isEmpty() ? crypt_gensalt("$6$", 0, nullptr, 0) : setting.constData();
    const auto state = std::make_unique<crypt_data>();
    const char *const hash = salt == nullptr || password.contains('\0')
                                 ? nullptr
                                 : crypt_rn(password.constData(), salt, state.get(), sizeof *state);
    if (hash == nullptr)
        return invalid(QStringLiteral("Invalid password or salt; expected a salt such as "
                                      "$6$SALT, $6$rounds=N$SALT or $1$SALT"));
    return QByteArray(hash);
}

} // namespace qd::cloudconfig
// NOLINTEND(concurrency-mt-unsafe)
