// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/invocation.h"
#include "console/client/session/user_profiles.h"

namespace qd::cli {
namespace {

void finishRemoval(Invocation &run, const QString &name, const Result<void> &entryRemoved)
{
    if (!entryRemoved)
        run.out().note(QStringLiteral("The key remains in the keychain: %1.")
                           .arg(entryRemoved.error().text()));
    const QString text = entryRemoved ? QStringLiteral("Removed the profile \"%1\" and its key.")
                                      : QStringLiteral("Removed the profile \"%1\".");
    run.succeed({{QStringLiteral("removed"), name}}, text.arg(name));
}

void remove(Invocation &run)
{
    auto &profiles = *run.keep(
        std::make_unique<session::UserProfiles>(run.values().text(QStringLiteral("config"))));
    const QString name = run.values().text(QStringLiteral("NAME"));
    if (const auto chosen = profiles.choose(name); !chosen) {
        run.fail(chosen.error());
        return;
    }
    profiles.keys().removeFromKeychain(name, [&run, &profiles, name](const Result<void> &removed) {
        if (!removed && !run.values().has(QStringLiteral("force"))) {
            const QString text =
                QStringLiteral("Cannot delete the key of \"%1\": %2. Retry with the "
                               "keychain unlocked, or use --force to leave the key there")
                    .arg(name, removed.error().text());
            return run.fail({removed.error().code, text, {}, nullptr});
        }
        if (profiles.defaultName() == name) {
            if (const auto cleared = profiles.setDefault({}); !cleared)
                run.out().error(explain(cleared.error()));
        }
        profiles.store().remove(name);
        finishRemoval(run, name, removed);
    });
}

} // namespace

QD_COMMAND(40)
Applet profileRemoveApplet()
{
    Applet applet;
    applet.words = QStringList{"profile", "remove"};
    applet.summary = "Delete a cluster profile and its key.";
    applet.arguments = {{"NAME", "profile name, as shown by `qdctl profile list`"}};
    applet.options = {{"force", {}, "delete the profile even if the keychain is locked or absent"}};
    applet.examples = QStringList{"qdctl profile remove test"};
    applet.needsCluster = false;
    applet.run = remove;
    return applet;
}

} // namespace qd::cli
