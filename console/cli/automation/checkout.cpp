// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/automation/checkout.h"

#include "shared/base/git_url.h"
#include "shared/base/invalid.h"
#include "shared/formats/kube/application.h"
#include "shared/os/files.h"
#include "shared/os/process.h"
#include "shared/os/replace_file.h"
#include "shared/os/text_file.h"

#include <QDir>
#include <QDirIterator>
#include <QProcessEnvironment>
#include <QUrl>

namespace qd::cli {
namespace {

constexpr int kCloneTimeoutMs = 300'000;
constexpr int kMaxGitRedirects = 5;
constexpr qint64 kMaxConfinedCloneBytes = 256 << 20;
constexpr int kMaxConfinedCloneFiles = 20'000;
constexpr const char *kGitTraceFile = "git-trace";

/// It uses none of the node's keys, known hosts or settings.
constexpr const char *kSshCommand =
    R"(cd "$QD_RUN_DIRECTORY" && exec ssh -F /dev/null -o BatchMode=yes -o ConnectTimeout=30 )"
    "-o IdentityFile=git-key -o IdentitiesOnly=yes -o IdentityAgent=none -o LogLevel=ERROR "
    "-o UserKnownHostsFile=git-hosts -o GlobalKnownHostsFile=/dev/null "
    "-o StrictHostKeyChecking=yes -o UpdateHostKeys=no -o CheckHostIP=no";

Result<void> writeSshFiles(const automations::Job &job)
{
    QD_TRY(require(
        job.secrets.contains(kGitSshKey) && job.secrets.contains(kGitKnownHosts),
        "An SSH URL needs a Secret with GIT_SSH_KEY and GIT_KNOWN_HOSTS"));
    const auto write = [&job](const QString &file, const QString &secret) {
        const QString text = job.secrets.value(secret).remove(u'\r').trimmed() + u'\n';
        return replaceFile(QDir().absoluteFilePath(file), text.toUtf8(), 0600);
    };
    QD_TRY(write("git-key", kGitSshKey));
    return write("git-hosts", kGitKnownHosts);
}

QStringList gitEnvironment(const automations::Job &job)
{
    QProcessEnvironment variables = QProcessEnvironment::systemEnvironment();
    for (const auto &[name, value] : job.proxy.asKeyValueRange())
        variables.insert(name, value);
    variables.insert("GIT_TERMINAL_PROMPT", "0");
    variables.insert("GIT_ALLOW_PROTOCOL", sshServerOf(job.definition.git) ? "ssh" : "http:https");
    variables.insert("GIT_SSH_COMMAND", kSshCommand);
    variables.insert("GIT_SSH_VARIANT", "ssh");
    variables.insert("QD_RUN_DIRECTORY", QDir::currentPath());
    const bool isFollower = job.definition.file == applications::kFollowerFile;
    if (isFollower) // it must not get root's logins
        variables.insert("HOME", "/nonexistent");
    const bool hasPassword = job.secrets.contains(kGitPassword);
    if (!isFollower && !hasPassword)
        return variables.toStringList();
    // Git would follow a redirect anywhere. Only its trace has the target of one that it refuses.
    variables.insert("GIT_TRACE_CURL", QDir().absoluteFilePath(kGitTraceFile));
    variables.insert("GIT_TRACE_CURL_NO_DATA", "1");
    variables.insert("GIT_CONFIG_COUNT", hasPassword ? "2" : "1");
    variables.insert("GIT_CONFIG_KEY_0", "http.followRedirects");
    variables.insert("GIT_CONFIG_VALUE_0", "false");
    const QString login = job.secrets.value("SECRET_GIT_USERNAME", "git").trimmed() + u':' +
                          job.secrets.value(kGitPassword).trimmed();
    variables.insert("GIT_CONFIG_KEY_1", "http.extraHeader");
    variables.insert("GIT_CONFIG_VALUE_1", "Authorization: Basic " + login.toUtf8().toBase64());
    return variables.toStringList();
}

/// Measures the files, because a small download can unpack to any size.
Result<void> checkCloneSize(const automations::Job &job)
{
    // Only a confined user's follower is a viewer. Other authors are root on the nodes anyway.
    if (job.definition.file != applications::kFollowerFile || job.definition.role != u"viewer")
        return {};
    const auto everything = QDir::AllEntries | QDir::Hidden | QDir::NoDotAndDotDot;
    QDirIterator each(job.checkout, everything, QDirIterator::Subdirectories);
    qint64 bytes = 0;
    for (int files = 1; each.hasNext(); ++files) {
        bytes += each.nextFileInfo().size();
        if (bytes > kMaxConfinedCloneBytes || files > kMaxConfinedCloneFiles)
            return fail(
                code::limit, "A confined user's clone is limited to 256 MiB and 20,000 files");
    }
    return {};
}

Task<QString> runGit(QStringList arguments, automations::Job job)
{
    const os::Command command{
        .arguments = QStringList{"git"} + arguments,
        .timeoutMs = kCloneTimeoutMs,
        .environment = gitEnvironment(job),
        .check = std::bind_front(checkCloneSize, job)};
    QD_CO_TRY_ASSIGN(result, co_await os::run(command));
    QD_CO_TRY(checkCloneSize(job));
    if (result->exitCode == 0)
        co_return QString::fromUtf8(result->output).trimmed();
    if (result->errors.contains("Host key verification failed"))
        co_return invalid(
            "The server does not have the pinned host key; if it has a new one, pin that");
    if (result->errors.contains("Permission denied ("))
        co_return fail(code::denied, "The server refuses the SSH key");
    static const QRegularExpression proxyLogin(R"([^\s/':]+:[^\s/']+@)");
    co_return fail(code::io, QString::fromUtf8(result->errors).simplified().remove(proxyLogin));
}

/// Runs `git OPTIONS -- URL OPERANDS`, and again after each acceptable redirect.
Task<QString> contactRepository(automations::Job job, QStringList options, QStringList operands)
{
    static const QRegularExpression header(R"((?i)<= Recv header: location: *(\S+))");
    if (os::findProgram("git").isEmpty())
        co_return fail(code::notFound, "Install the package git on " + job.run.nodeName);
    QString url = job.definition.git;
    if (sshServerOf(url))
        QD_CO_TRY(writeSshFiles(job));
    const QString traceFile = QDir().absoluteFilePath(kGitTraceFile);
    for (int redirects = 0; redirects <= kMaxGitRedirects; ++redirects) {
        QD_CO_TRY(replaceFile(traceFile, QByteArray(), 0600));
        const QStringList arguments = options + QStringList{"--", url} + operands;
        const auto output = co_await runGit(arguments, job);
        if (output)
            co_return output;
        const auto trace = readFileBytes(traceFile, kMaxConfigFileBytes); // Git's error says more
        const QString location = header.match(QString::fromUtf8(trace.value_or(""))).captured(1);
        if (location.isEmpty())
            co_return output;
        QD_CO_TRY_ASSIGN(
            next, redirectedRepository(url, location, job.secrets.contains(kGitPassword)));
        url = *next;
    }
    co_return fail(code::limit, "The server redirects more than 5 times");
}

} // namespace

Result<QString> redirectedRepository(const QString &url, const QString &location, bool hasPassword)
{
    // The target must be a URL that the author could have named. Any other would let a server
    // make requests of its choice from the node.
    const QString request = QStringLiteral("/info/refs?service=git-upload-pack");
    const QUrl from(url + request);
    const QUrl to = from.resolved(QUrl(location));
    const QString target = to.toString(QUrl::FullyEncoded);
    QString repository = target.left(target.size() - request.size());
    QD_TRY(require(
        target.endsWith(request) && matchesWhole(repository, "https?://[^/?#@]+(/[^?#]*)?"),
        "The server redirects to a page that is not a repository; check the URL and the login"));
    QD_TRY(require(
        from.scheme() == u"http" || to.scheme() == u"https",
        "The server redirects to " + repository + ", which is not encrypted"));
    QD_TRY(require(
        !hasPassword || (to.host() == from.host() && to.port() == from.port()),
        "The repository has moved to " + repository +
            "; to send the password there, use that URL"));
    return repository;
}

Task<QString> pollRepository(automations::Job job)
{
    if (!QDir(job.checkout).removeRecursively()) // what a crash has left would count as the clone
        co_return fail(code::io, "Cannot remove " + job.checkout);
    const QString ref = job.definition.gitRef;
    QStringList options{"ls-remote"};
    QStringList names{"HEAD"};
    if (!ref.isEmpty()) { // in a clone's order of preference; "^{}" is an annotated tag's commit
        options += QStringList{"--heads", "--tags"};
        names = {"refs/heads/" + ref, "refs/tags/" + ref + "^{}", "refs/tags/" + ref};
    }
    QD_CO_TRY_ASSIGN(listing, co_await contactRepository(job, options, names));
    for (const QString &name : std::as_const(names)) {
        for (const QString &line : listing->split(u'\n')) {
            if (line.section(u'\t', 1) == name)
                co_return line.section(u'\t', 0, 0);
        }
    }
    co_return fail(
        code::notFound,
        ref.isEmpty() ? "It has no default branch" : "It has no branch or tag " + ref);
}

Task<QString> cloneRepository(automations::Job job)
{
    if (!QDir(job.checkout).removeRecursively())
        co_return fail(code::io, "Cannot remove " + job.checkout);
    QD_CO_TRY(makeDirectory(job.checkout));
    QStringList clone{"clone", "--quiet", "--depth=1"};
    if (!job.definition.gitRef.isEmpty())
        clone.append("--branch=" + job.definition.gitRef);
    if (job.definition.file == applications::kFollowerFile)
        clone.append("--config=core.symlinks=false");
    const auto cloned = co_await contactRepository(job, clone, QStringList(job.checkout));
    if (!cloned)
        co_return fail(cloned.error().during("Cannot clone"));
    const QStringList commit{"-C", job.checkout, "rev-parse", "HEAD"};
    co_return co_await runGit(commit, job);
}

} // namespace qd::cli
