// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/confirm.h"

#include "shared/base/visible.h"

#include <array>
#include <unistd.h>

namespace qd::cli {

/// An interactive shell makes each command the leader of the foreground process group. A command
/// in a script shares the script's group, and must not wait for an answer.
bool wasTypedAtPrompt()
{
    return tcgetpgrp(STDIN_FILENO) == getpid() && getsid(0) != getpid() &&
           isatty(STDERR_FILENO) != 0;
}

bool confirmAtPrompt(Invocation &run, const QString &question)
{
    if (run.values().has(QStringLiteral("yes")) || run.json() || !wasTypedAtPrompt())
        return true;
    run.out().errorBytes((question + QStringLiteral(" [y/N] ")).toUtf8());
    std::array<char, 64> line{};
    const ssize_t size = ::read(STDIN_FILENO, line.data(), line.size());
    const QByteArray answer = QByteArray(line.data(), qMax<ssize_t>(size, 0)).trimmed().toLower();
    return answer == "y" || answer == "yes";
}

bool confirmLosses(Invocation &run, const QStringList &losses, const QString &question)
{
    for (const QString &loss : losses) {
        if (!run.json())
            run.out().note(visible(loss));
    }
    return losses.isEmpty() || confirmAtPrompt(run, question);
}

} // namespace qd::cli
