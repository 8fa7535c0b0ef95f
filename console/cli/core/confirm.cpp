// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/confirm.h"

#include "shared/base/visible.h"
#include "shared/os/input.h"
#include "shared/os/interaction.h"

namespace qd::cli {

bool wasTypedAtPrompt()
{
    return os::isForegroundCommand();
}

Result<void> obtainConsent(Invocation &run, const session::Losses &losses, const QString &question)
{
    const bool canAsk = !run.json() && wasTypedAtPrompt();
    QD_TRY(session::requireConsent(
        losses, canAsk || run.values().has("yes"), session::ConsentBy::Flag));
    if (!confirmLosses(run, losses, question))
        return fail(code::cancelled, "Cancelled");
    return {};
}

void withConsent(
    Invocation &run, const QString &method, const QCborMap &request, const QString &question,
    std::function<void()> next)
{
    const auto decide = [&run, question, next](const Result<session::Losses> &losses) {
        if (run.isOver())
            return;
        const Result<void> given =
            losses ? obtainConsent(run, *losses, question) : fail(losses.error());
        given ? next() : run.fail(given.error());
    };
    session::lossesOf(run.client(), method, request).spawn(&run, decide);
}

Option consentOption()
{
    return {"yes", {}, "consent to what cannot be undone; needed without a terminal", u'y'};
}

bool confirmAtPrompt(Invocation &run, const QString &question)
{
    if (run.values().has(QStringLiteral("yes")) || run.json() || !wasTypedAtPrompt())
        return true;
    run.out().errorBytes((question + QStringLiteral(" [y/N] ")).toUtf8());
    const QByteArray answer = os::readInputLine().trimmed().toLower();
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

void withSiteWarnings(
    Invocation &run, const Node &node, session::Departure departure,
    std::function<void(const QStringList &)> next)
{
    session::siteWarnings(run.client(), node, departure)
        .spawn(&run, [next](const Result<QStringList> &found) { next(*found); });
}

} // namespace qd::cli
