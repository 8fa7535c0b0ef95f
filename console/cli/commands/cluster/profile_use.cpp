// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/invocation.h"
#include "console/client/session/user_profiles.h"

namespace qd::cli {
namespace {

void useProfile(Invocation &run)
{
    session::UserProfiles profiles(run.values().text("config"));
    const QString name = run.values().text("NAME");
    const bool hasName = run.values().has("NAME");
    const bool clears = run.values().has("clear");
    if (hasName && (clears || name.isEmpty()))
        return run.wrongUsage("Give either a profile name or --clear");
    if (const auto chosen = profiles.choose(name); hasName && !chosen)
        return run.fail(chosen.error());
    if (hasName || clears) {
        if (const auto saved = profiles.setDefault(name); !saved)
            return run.fail(saved.error());
    }
    const QString current = profiles.defaultName();
    if (run.json())
        run.out().json({{"default", current}});
    else if (current.isEmpty())
        run.out().note("No default profile is set.");
    else
        run.out().line(visible(hasName ? "The default profile is \"" + current + "\"." : current));
    run.finish();
}

} // namespace

QD_COMMAND(30)
Applet profileUseApplet()
{
    return {
        .words = {"profile", "use"},
        .summary = "Set or print the default profile.",
        .details = "Commands use the default profile unless --profile is given.",
        .arguments =
            {{"NAME", "profile name; omit it to print the default", Argument::Count::Optional}},
        .options = {{"clear", {}, "unset the default"}},
        .examples = {"qdctl profile use production", "qdctl profile use --clear"},
        .needsCluster = false,
        .run = useProfile};
}

} // namespace qd::cli
