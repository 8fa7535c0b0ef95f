// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/backup/repository.h"

#include "agent/containers/native/blocking.h"
#include "agent/operations/backup/engine/restic_error.h"
#include "agent/operations/backup/engine/stall_watch.h"
#include "shared/async/file_worker.h"
#include "shared/base/log.h"
#include "shared/formats/kube/json.h"
#include "shared/os/files.h"
#include "shared/os/remove_tree.h"

#include <QDeadlineTimer>
#include <QDir>
#include <QElapsedTimer>
#include <QMessageAuthenticationCode>
#include <QUrl>
#include <csignal>
#include <sched.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace qd::backup {
namespace {

/// restic 0.17 and later retry an unreachable target for 15 minutes.
constexpr int kListingMs = 60'000;
constexpr int kTransferMs = 24 * 3'600'000;
constexpr int kInterruptMs = 10'000;
constexpr int kSomeFilesUnread = 3;

/// Files that restic and ssh can open by name, but that never reach a disk.
class MemoryFiles {
public:
    Result<QString> add(const QString &text)
    {
        const FileDescriptor &file = m_files.emplace_back(memfd_create("backup", MFD_CLOEXEC));
        if (!file.isValid() || fchmod(file.get(), 0600) != 0 ||
            !writeAll(file.get(), text.toUtf8() + '\n'))
            return errnoFailure("cannot pass the credentials to restic");
        return QStringLiteral("/proc/%1/fd/%2").arg(getpid()).arg(file.get());
    }

private:
    std::vector<FileDescriptor> m_files;
};

Result<QStringList>
backendArguments(const api::BackupTarget &location, const QString &sshLog, MemoryFiles &files)
{
    if (!location.target.startsWith(u"sftp:")) {
        QStringList arguments{"--repo", location.target, "--option", "s3.retries=2"};
        if (location.caCertificate.isEmpty())
            return arguments;
        QD_TRY_ASSIGN(ca, files.add(location.caCertificate));
        return arguments << "--cacert" << *ca;
    }
    if (os::findProgram("ssh").isEmpty())
        return fail(code::unsupported, "ssh is not installed; run `apt install openssh-client`");
    QD_TRY_ASSIGN(key, files.add(location.sshKey));
    QD_TRY_ASSIGN(hosts, files.add(location.sshKnownHosts));
    const QUrl url(location.target);
    const QString command =
        QStringLiteral(
            "sftp.command=ssh -E %6 -F none -oBatchMode=yes -oIdentitiesOnly=yes "
            "-oStrictHostKeyChecking=yes -oUpdateHostKeys=no -oConnectTimeout=15 "
            "-oServerAliveInterval=15 -oUserKnownHostsFile=%1 -i %2 -p %3 -l %4 -s %5 sftp")
            .arg(*hosts, *key, QString::number(url.port(22)), url.userName(), url.host(), sshLog);
    return QStringList{
        "--repo", "sftp://" + url.authority() + u'/' + url.path(), "--option", command};
}

QStringList resticEnvironment(const api::BackupTarget &location, const QString &workDirectory)
{
    QStringList environment{
        "HOME=" + workDirectory,
        "TMPDIR=" + workDirectory,
        "RESTIC_CACHE_DIR=" + workDirectory + "/cache",
        "RESTIC_PASSWORD=" + location.password,
        "AWS_ACCESS_KEY_ID=" + location.s3AccessKeyId,
        "AWS_SECRET_ACCESS_KEY=" + location.s3SecretAccessKey,
        "AWS_DEFAULT_REGION=" + location.s3Region};
    for (const char *name : {"PATH", "https_proxy", "HTTPS_PROXY", "no_proxy", "NO_PROXY"})
        environment.append(name + ("=" + qEnvironmentVariable(name)));
    return environment;
}

std::optional<ProcessWork> workOf(int pid)
{
    const QString directory = "/proc/" + QString::number(pid);
    return ProcessWork::parse(readOrEmpty(directory + "/io"), readOrEmpty(directory + "/stat"));
}

/// Whether every file that restic could not read has been deleted.
bool haveAllVanished(const QByteArray &errors, const QDir &directory)
{
    bool hasAny = false;
    for (const QByteArray &line : errors.trimmed().split('\n')) {
        if (line.contains("at least one source file could not be read"))
            continue;
        const QString item =
            kube::stringAt(kube::parseJsonObject(line).value_or(QJsonObject()), "item");
        const bool wasMissing = line.contains("no such file") || line.contains("\"Err\":2}");
        // Version 0.14 omits most causes.
        const bool isMissing = line.contains("\"error\":{}") && !directory.exists(item);
        if (item.isEmpty() || !(wasMissing || isMissing))
            return false;
        hasAny = true;
    }
    return hasAny;
}

} // namespace

Result<void> requireRestic()
{
    if (os::findProgram("restic").isEmpty())
        return fail(code::unsupported, "restic is not installed; run `apt install restic`");
    return {};
}

Task<> removeDirectory(const QString &path)
{
    return onWorker<void>([path](const CancelFlag &) { return removeTree(path); });
}

Repository::Repository(api::BackupTarget location, QString workDirectory)
    : m_location(std::move(location))
    , m_workDirectory(std::move(workDirectory))
{
}

Repository Repository::ofCluster(api::BackupTarget target, const QString &workDirectory)
{
    target.target += "/cluster";
    return {target, workDirectory};
}

Task<os::Output> Repository::runOnce(os::Command command) const
{
    MemoryFiles files;
    QD_CO_TRY(requireRestic());
    QD_CO_TRY(makeDirectory(m_workDirectory));
    // restic may exit before it has passed on the messages of ssh.
    QD_CO_TRY_ASSIGN(sshLog, files.add(QString()));
    QD_CO_TRY_ASSIGN(backend, backendArguments(m_location, *sshLog, files));
    command.arguments =
        QStringList{os::findProgram("restic"), "--quiet"} + *backend + command.arguments;
    command.environment = resticEnvironment(m_location, QDir(m_workDirectory).absolutePath());
    command.childSetup = [more = command.childSetup, host = m_lockMark] {
        // Without the privilege, the lock is unmarked, and restic's own rules apply to it.
        if (!host.isEmpty() && unshare(CLONE_NEWUTS) == 0)
            std::ignore = sethostname(host.constData(), host.size());
        prctl(PR_SET_PDEATHSIG, SIGINT);
        if (more)
            more();
    };
    // After an interrupt, restic removes its lock, and its messages show what it was retrying.
    const int seconds = command.timeoutMs / 1000;
    const QDeadlineTimer deadline(command.timeoutMs);
    QDeadlineTimer exitDeadline(QDeadlineTimer::Forever);
    QElapsedTimer running;
    running.start();
    StallWatch watch;
    bool isStalled = false;
    int child = 0;
    command.timeoutMs += kInterruptMs;
    command.started = [&child](int pid) { child = pid; };
    command.check = [&, check = command.check]() -> Result<void> {
        if (exitDeadline.hasExpired()) // a frozen target also blocks the removal of the lock
            return fail(code::deadline, "restic did not exit after an interrupt");
        if (child == 0)
            return {};
        isStalled = watch.isStalled(workOf(child), running.elapsed());
        if (isStalled || deadline.hasExpired() || (check && !check())) {
            kill(std::exchange(child, 0), SIGINT);
            exitDeadline.setRemainingTime(kInterruptMs);
        }
        return {};
    };
    auto ran = co_await os::run(command);
    if (ran && ran->exitCode == 1)
        ran->errors.prepend(readOrEmpty(*sshLog, kMaxMessageLength) + '\n');
    if (!isStalled && !deadline.hasExpired())
        co_return ran;
    if (ran && (resticError(ran->errors).code != code::io || ran->errors.contains("retrying")))
        co_return fail(resticError(ran->errors));
    if (isStalled)
        co_return fail(
            code::nodeUnreachable,
            QStringLiteral("the target does not respond: restic made no progress for %1 s")
                .arg(StallWatch::kMaxStallMs / 1000));
    co_return fail(
        code::nodeUnreachable,
        QStringLiteral("the target is unreachable or too slow: restic did not finish in %1 s")
            .arg(seconds));
}

Task<os::Output> Repository::run(os::Command command, int acceptedStatus) const
{
    auto ran = co_await runOnce(command);
    if (ran && ran->exitCode != 0 && resticError(ran->errors).code == code::conflict) {
        QD_CO_TRY(co_await unlock());
        ran = co_await runOnce(command);
    }
    if (ran && ran->exitCode != 0 && ran->exitCode != acceptedStatus)
        co_return fail(resticError(ran->errors));
    co_return ran;
}

Task<os::Output> Repository::write(os::Command command, int acceptedStatus) const
{
    const auto ran = co_await run(command, acceptedStatus);
    // restic's cache and temporary files are on this node's disk.
    if (ran || ran.error().code != code::noSpace ||
        ran.error().text().contains(QDir(m_workDirectory).absolutePath()))
        co_return ran;
    co_return fail(ran.error().during(kTargetIsFull));
}

Task<QByteArray> Repository::query(QStringList arguments) const
{
    const os::Command command{
        arguments << "--no-lock"
                  << "--no-cache",
        kListingMs};
    QD_CO_TRY_ASSIGN(ran, co_await runOnce(command));
    if (ran->exitCode != 0)
        co_return fail(resticError(ran->errors));
    co_return ran->output;
}

Task<> Repository::unlock() const
{
    // Under the mark, restic would signal the process IDs of other machines' locks.
    const Repository unmarked(m_location, m_workDirectory);
    auto removeExpired = unmarked.query({"unlock"});
    QD_CO_TRY(co_await removeExpired);
    if (m_lockMark.isEmpty())
        co_return {};
    auto listing = query({"list", "locks"});
    QD_CO_TRY_ASSIGN(listed, co_await listing);
    const QStringList ids = QString::fromLatin1(*listed).split(u'\n', Qt::SkipEmptyParts);
    for (const QString &id : ids) { // restic can only remove all at once
        auto reading = query({"cat", "lock", id});
        const auto lock = co_await reading; // it fails if the lock's live owner has replaced it
        const auto json = kube::parseJsonObject(lock.value_or(QByteArray()));
        if (!json || kube::stringAt(*json, "hostname").toLatin1() != m_lockMark)
            co_return {};
    }
    auto removeAll = query({"unlock", "--remove-all"});
    if (!ids.isEmpty())
        QD_CO_TRY(co_await removeAll);
    co_return {};
}

/// The master key is random and outlasts a change of the password, which a node therefore cannot
/// guess from a volume's.
Task<Repository> Repository::ofVolume(QString name)
{
    if (m_masterKey.isEmpty()) {
        const os::Command command{{"cat", "masterkey", "--no-lock", "--no-cache"}, kListingMs};
        QD_CO_TRY_ASSIGN(ran, co_await run(command));
        m_masterKey =
            kube::stringAt(kube::parseJsonObject(ran->output).value_or(QJsonObject()), "encrypt")
                .toLatin1();
    }
    if (m_masterKey.isEmpty())
        co_return fail(code::io, "restic did not print the repository's key");
    api::BackupTarget location = m_location;
    location.target = location.target.section(u'/', 0, -2) + "/volumes/" + name;
    location.password = QString::fromLatin1(
        QMessageAuthenticationCode::hash(name.toUtf8(), m_masterKey, QCryptographicHash::Sha256)
            .toHex());
    Repository own(location, m_workDirectory);
    own.m_lockMark = m_lockMark;
    co_return own;
}

Task<Contents> Repository::list() const
{
    const os::Command command{{"snapshots", "--json", "--no-lock", "--no-cache"}, kListingMs};
    QD_CO_TRY_ASSIGN(ran, co_await run(command));
    auto parsing = onWorker<Contents>(
        [json = ran->output](const CancelFlag &) { return parseContents(json); });
    auto contents = co_await parsing;
    // restic succeeds although it has skipped a snapshot.
    if (contents && (ran->errors.contains("Ignoring") || ran->errors.contains("could not load")))
        contents->unreadable = resticError(ran->errors).text();
    co_return contents;
}

Task<Contents> Repository::listOrCreate() const
{
    const auto contents = co_await list();
    if (contents || contents.error().code != code::notFound)
        co_return contents;
    // By default, a later restic could choose a format that the 0.14 of other nodes cannot read.
    const os::Command command{{"init", "--repository-version=2"}, 3 * kListingMs};
    QD_CO_TRY(co_await write(command));
    co_return Contents();
}

Task<api::VolumeSnapshot> Repository::save(Source source, QString series) const
{
    os::Command command{
        .arguments =
            {"backup", "--json", "--cleanup-cache", "--files-from-verbatim", "-", "--tag",
             seriesTag(series), "--host", QSysInfo::machineHostName()},
        .timeoutMs = kTransferMs,
        .input = source.paths.join(u'\n').toUtf8(),
        .directory = source.directory,
        .check = source.check};
    for (const QString &tag : std::as_const(source.tags))
        command.arguments << "--tag" << tag;
    if (source.parent)
        command.arguments
            << (source.parent->isEmpty() ? QString("--force") : "--parent=" + *source.parent);
    const auto ran = co_await write(command, kSomeFilesUnread);
    if (!ran && ran.error().code == code::noSpace) {
        // What was uploaded belongs to no snapshot, and would keep the target full for all others.
        if (const auto freed = co_await pruneInPlace(); !freed)
            qCWarning(lcNode).noquote() << "backup: unused data stays:" << freed.error().text();
    }
    QD_CO_TRY(ran);
    const bool isWhole =
        ran->exitCode == 0 || (source.isLive && haveAllVanished(ran->errors, source.directory));
    if (!isWhole || ran->errors.contains("does not exist, skipping"))
        co_return fail(resticError(ran->errors).during("cannot read every file"));
    const QJsonObject summary =
        kube::parseJsonObject(ran->output.trimmed().split('\n').last()).value_or(QJsonObject());
    const api::VolumeSnapshot snapshot{
        kube::stringAt(summary, "snapshot_id"), source.paths.first().section(u'/', 0, 0),
        kube::integerAt(summary, "total_bytes_processed")};
    if (!isValid(snapshot))
        co_return fail(code::io, "restic did not report a snapshot");
    co_return snapshot;
}

Task<> Repository::commit(Manifest manifest) const
{
    os::Command command{
        {"backup", "--stdin", "--stdin-filename", "manifest.json"}, kTransferMs, encode(manifest)};
    for (const QString &tag : tagsOf(manifest))
        command.arguments << "--tag" << tag;
    QD_CO_TRY(co_await write(command));
    co_return {};
}

Task<> Repository::addRevocations(QStringList ids, QString series) const
{
    os::Command command{
        {"backup", "--stdin", "--stdin-filename", "revoked"}, kListingMs, ids.join(u'\n').toUtf8()};
    for (const QString &id : std::as_const(ids))
        command.arguments << "--tag" << revocationTag(series, id);
    QD_CO_TRY(co_await write(command));
    co_return {};
}

Task<QStringList> Repository::snapshotTags(QString snapshot) const
{
    auto reading = query({"cat", "snapshot", snapshot});
    QD_CO_TRY_ASSIGN(text, co_await reading);
    QD_CO_TRY_ASSIGN(json, kube::parseJsonObject(*text));
    co_return kube::stringsAt(*json, "tags");
}

Task<> Repository::verify(QString snapshot) const
{
    const FileDescriptor null = openFile("/dev/null", O_WRONLY);
    co_return co_await dump(snapshot, QStringLiteral("/"), null.get());
}

Task<> Repository::restore(QString snapshot, QString directory, QString only) const
{
    QD_CO_TRY(co_await removeDirectory(directory));
    QD_CO_TRY(makeDirectory(directory));
    os::Command command{
        {"restore", "--no-lock", "--no-cache", "--verify", "--target", directory, snapshot},
        kTransferMs};
    if (!only.isEmpty())
        command.arguments << "--include=/" + only;
    QD_CO_TRY(co_await run(command));
    auto sync = onWorker<void>([directory](const CancelFlag &) -> Result<void> {
        if (syncfs(openFile(directory).get()) != 0)
            return errnoFailure("cannot sync " + directory);
        return {};
    });
    co_return co_await sync;
}

Task<> Repository::forget(QStringList snapshots, bool prunes) const
{
    if (snapshots.isEmpty())
        co_return {};
    os::Command command{QStringList{"forget"} + snapshots, kTransferMs};
    if (prunes)
        command.arguments << "--prune";
    const auto ran = co_await write(command);
    if (!ran && prunes && ran.error().code == code::noSpace)
        QD_CO_TRY(co_await pruneInPlace()); // removes what the attempt has repacked
    QD_CO_TRY(ran);
    co_return {};
}

Task<> Repository::prune() const
{
    const os::Command command{{"prune"}, kTransferMs};
    const auto ran = co_await write(command);
    if (!ran && ran.error().code == code::noSpace)
        co_return co_await pruneInPlace();
    QD_CO_TRY(ran);
    co_return {};
}

Task<> Repository::pruneInPlace() const
{
    const os::Command command{{"prune", "--max-repack-size", "0"}, kTransferMs};
    QD_CO_TRY(co_await write(command));
    co_return {};
}

Task<> Repository::listFiles(QString snapshot, QString path, bool isRecursive, int output) const
{
    QStringList arguments{"ls", "--json", std::move(snapshot), std::move(path)};
    if (isRecursive)
        arguments << "--recursive";
    return readInto(arguments, output);
}

Task<> Repository::dump(QString snapshot, QString path, int output) const
{
    return readInto({"dump", std::move(snapshot), std::move(path)}, output);
}

Task<> Repository::readInto(QStringList arguments, int output) const
{
    os::Command command{
        arguments << "--no-lock"
                  << "--no-cache",
        kTransferMs};
    command.childSetup = [output] { dup2(output, STDOUT_FILENO); };
    QD_CO_TRY_ASSIGN(ran, co_await run(command));
    if (ran->errors.contains("Ignoring")) // restic succeeds although it has skipped the snapshot
        co_return fail(resticError(ran->errors));
    co_return {};
}

} // namespace qd::backup
