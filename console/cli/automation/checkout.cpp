// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/automation/checkout.h"

#include "shared/os/files.h"
#include "shared/os/process.h"

#include <QDir>
#include <QProcessEnvironment>

namespace qd::cli {
namespace {

constexpr int kCloneTimeoutMs = 300'000;

QStringList gitEnvironment(const automations::Job &job)
{
    QStringList variables = QProcessEnvironment::systemEnvironment().toStringList();
    variables << "GIT_TERMINAL_PROMPT=0"
              << "GIT_ALLOW_PROTOCOL=http:https";
    if (!job.secrets.contains("SECRET_GIT_PASSWORD"))
        return variables;
    const QString login = job.secrets.value("SECRET_GIT_USERNAME", "git").trimmed() + u':' +
                          job.secrets.value("SECRET_GIT_PASSWORD").trimmed();
    // The header would also go to the target of a redirect.
    return variables << "GIT_CONFIG_COUNT=2"
                     << "GIT_CONFIG_KEY_0=http.extraHeader"
                     << "GIT_CONFIG_VALUE_0=Authorization: Basic " + login.toUtf8().toBase64()
                     << "GIT_CONFIG_KEY_1=http.followRedirects"
                     << "GIT_CONFIG_VALUE_1=false";
}

Task<QString> runGit(QStringList arguments, QStringList environment)
{
    const os::Command command{
        .arguments = QStringList{"git"} + arguments,
        .timeoutMs = kCloneTimeoutMs,
        .environment = environment};
    QD_CO_TRY_ASSIGN(result, co_await os::run(command));
    if (result->exitCode != 0)
        co_return fail(code::io, QString::fromUtf8(result->errors).simplified());
    co_return QString::fromUtf8(result->output).trimmed();
}

} // namespace

Task<QString> cloneRepository(automations::Job job)
{
    if (os::findProgram("git").isEmpty())
        co_return fail(code::notFound, "Install the package git on " + job.run.nodeName);
    if (!QDir(job.checkout).removeRecursively())
        co_return fail(code::io, "Cannot remove " + job.checkout);
    QD_CO_TRY(makeDirectory(job.checkout));
    QStringList clone{"clone", "--quiet", "--depth=1"};
    if (!job.definition.gitRef.isEmpty())
        clone.append("--branch=" + job.definition.gitRef);
    clone << "--" << job.definition.git << job.checkout;
    QD_CO_TRY(co_await runGit(clone, gitEnvironment(job)));
    const QStringList commit{"-C", job.checkout, "rev-parse", "HEAD"};
    co_return co_await runGit(commit, gitEnvironment(job));
}

} // namespace qd::cli
