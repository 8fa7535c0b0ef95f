// SPDX-License-Identifier: GPL-3.0-or-later
// One run of the task that follows Git.
#include "console/cli/automation/checkout.h"
#include "console/cli/automation/task_run.h"
#include "console/client/app_methods/git.h"
#include "shared/base/git_url.h"
#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/git_secrets.h"
#include "shared/os/process.h"

#include <QCryptographicHash>
#include <QDir>

namespace qd::cli {
namespace {

constexpr int kKeyScanTimeoutMs = 60'000;
constexpr QLatin1String kHostKeyState("hostKey");

/// Of "TYPE BASE64"; empty for anything else.
QString hostKeyFingerprint(const QString &key)
{
    if (!matchesWhole(key, "[a-z0-9-]+ [A-Za-z0-9+/]+=*"))
        return {};
    const QByteArray blob = QByteArray::fromBase64(key.section(u' ', 1).toLatin1());
    return "SHA256:" + QCryptographicHash::hash(blob, QCryptographicHash::Sha256)
                           .toBase64(QByteArray::OmitTrailingEquals);
}

/// The server's key with this fingerprint. It is stored, because servers ban frequent scanners.
Task<QString> pinnedHostKey(const TaskRun *run, GitSshServer server, QString fingerprint)
{
    QD_CO_TRY_ASSIGN(stored, co_await run->readState(kHostKeyState));
    if (!fingerprint.isEmpty() && hostKeyFingerprint(*stored) == fingerprint)
        co_return stored;
    if (os::findProgram("ssh-keyscan").isEmpty())
        co_return fail(
            code::notFound, "Install the package openssh-client on " + run->job.run.nodeName);
    const os::Command scan{
        {"ssh-keyscan", "-t", "ed25519,ecdsa,rsa", "-p", QString::number(server.port), server.host},
        kKeyScanTimeoutMs};
    QD_CO_TRY_ASSIGN(scanned, co_await os::run(scan));
    const QStringList lines = QString::fromLatin1(scanned->output).split(u'\n');
    QStringList offered;
    for (const QString &line : lines) {
        const QString key = line.section(u' ', 1);
        const QString own = hostKeyFingerprint(key);
        if (own.isEmpty())
            continue;
        if (own == fingerprint) {
            QD_CO_TRY(co_await run->saveState(kHostKeyState, key));
            co_return key;
        }
        offered += own;
    }
    QD_CO_TRY(require(
        !offered.isEmpty(), QStringLiteral("No SSH server responds on port %1 of %2")
                                .arg(server.port)
                                .arg(server.host)));
    co_return invalid(
        "No host key of the server is pinned. Compare its fingerprints with the published ones, "
        "and follow again with one of them (--fingerprint): " +
        offered.join(u' '));
}

} // namespace

Task<> followGit(const TaskRun *run)
{
    using namespace applications;
    automations::Job job = run->job;
    const api::AppRepository wish = repositoryOf(job.definition);
    const kube::Resource &secrets = kube::resourceOf(kube::Kind::Secret);
    // Git sends the Secret's password to the author's URL, so the author must still have access.
    if (!wish.secret.isEmpty())
        QD_CO_TRY(co_await run->server.get(secrets, wish.ns, wish.secret));
    const auto server = sshServerOf(wish.repository);
    QString advice;
    if (server && !job.secrets.contains(kGitSshKey)) {
        QD_CO_TRY_ASSIGN(
            pair, co_await run->server.get(secrets, wish.ns, deployKeyName(wish.name)));
        job.secrets.insert(kGitSshKey, gitSecretValue(*pair, "private"));
        advice = "; add this deploy key to the repository: " + gitSecretValue(*pair, "public");
    }
    if (server && (!wish.fingerprint.isEmpty() || !job.secrets.contains(kGitKnownHosts))) {
        QD_CO_TRY_ASSIGN(key, co_await pinnedHostKey(run, *server, wish.fingerprint));
        job.secrets.insert(kGitKnownHosts, "* " + *key);
    }
    const auto commit = co_await pollRepository(job);
    if (!commit && commit.error().code == code::denied)
        co_return fail(code::denied, commit.error().text() + advice);
    if (!commit)
        co_return fail(commit.error().during("Cannot read the repository"));

    Checkout checkout{wish.ns, wish.name, wish.path, QDir::cleanPath(job.checkout), *commit};
    for (const auto &[name, value] : run->job.secrets.asKeyValueRange()) {
        if (name != kGitPassword && name != kGitSshKey)
            checkout.variables.insert(name.section(u'_', 1), value);
    }
    QD_CO_TRY_ASSIGN(lines, co_await deployCommit(run->server, checkout, cloneRepository(job)));
    std::ranges::for_each(*lines, run->log);
    co_return {};
}

} // namespace qd::cli
