// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/compose_words.h"

#include "console/cli/core/workload_output.h"
#include "console/client/session/user_profiles.h"
#include "shared/base/string_utils.h"

namespace qd::cli {
namespace {

struct ComposeRefusal {
    const char *commands; ///< a pattern, as is the next
    const char *words;
    const char *advice;
};

constexpr ComposeRefusal kComposeRefusals[] = {
    {"", "attach", "Use compose logs -f, or kubectl attach"},
    {"", "bridge|convert", "compose config prints the Kubernetes objects"},
    {"", "commit|export", "Copy files with compose cp"},
    {"", "events", "Use kubectl get events --watch"},
    {"", "pause|unpause", "Use compose stop and compose start"},
    {"", "push|publish", "Built images reach every node without a registry"},
    {"", "stats", "Use kubectl top pods"},
    {"", "top", "Use compose exec SERVICE ps"},
    {"", "wait", "compose run waits for a command, and exits with its status"},
    {"|up", "watch|--watch|-w", "Run compose up after a change"},
    {".*", "--project-directory", "It is the directory of the first --file"},
    {".*", "--dry-run", "Only up, create and down take it, after the command"},
    {"up", "--abort-on-container-(exit|failure)|--exit-code-from",
     "compose run waits for a command, and exits with its status"},
    {"up", "--no-attach|--attach-dependencies|--no-log-prefix|--timestamps|--menu",
     "Follow the output with compose logs -f"},
    {"up", "-V|--renew-anon-volumes", "Delete the service's claims while it is stopped"},
    {"up", "--always-recreate-deps", "Name the dependencies, with --force-recreate"},
    {"run", "--use-aliases", "Only the service's own pods have its names"},
    {"run", "--cap-(add|drop)|--env-from-file|-l|--label", "Set it in a Compose file"},
    {"exec", "-d|--detach", "Use compose run -d"},
    {"exec", "--privileged", "A command has the privileges of its service"},
    {"logs", "--index", "Use qdctl logs pod/NAME"},
    {"ps", "--filter|--status", "Select from the output of --json"},
    {"ps|ls|images|volumes|version", "--format", "Use --json"},
    {"build", "--(builder|check|memory|print|provenance|push|sbom|ssh)|-m",
     "Build the image with Docker, and use qdctl image import"},
    {"config", "--(environment|hash|models|networks|profiles|variables|no-.+|.+-digests)",
     "--model prints the merged files"},
    {"config", "-o|--output", "Redirect the output"}};

} // namespace

QList<Option> composeProjectOptions()
{
    return {
        {"file", "FILE", "a Compose file; may be repeated", u'f'},
        singleOption("project-name", "NAME", "the project's name and namespace", u'p'),
        singleOption("namespace", "NAME", "another namespace than the project's name"),
        singleOption("kubeconfig", "FILE", "connect with this file, in place of a profile"),
        {"env-file", "FILE", "read variables from this file instead of .env"},
        {"with-profile", "NAME", "activate a Compose profile; may be repeated"}};
}

QList<Option> composeIgnoredOptions()
{
    return {{"ansi", "WHEN"},  {"progress", "STYLE"}, {"parallel", "N"},
            {"compatibility"}, {"verbose"},           {"no-color"},
            {"no-trunc"},      {"quiet-pull"},        {"quiet-build"}};
}

QString takeComposeProfiles(Values &values)
{
    QStringList clusters;
    for (const QString &name : values.all("profile")) {
        const auto found = session::UserProfiles(values.text("config")).choose(name);
        if (!found && !name.isEmpty() && (name == u"*" || found.error().code == code::notFound))
            values.add(kComposeProfiles, name);
        else
            clusters += name;
    }
    return clusters.value(0);
}

QString composeRefusal(const QString &command, const QString &word)
{
    for (const ComposeRefusal &each : kComposeRefusals) {
        if (matchesWhole(command, each.commands) && matchesWhole(word, each.words))
            return QStringLiteral("compose %1 %2 is not supported. %3.")
                .arg(command, word, each.advice)
                .simplified();
    }
    return {};
}

} // namespace qd::cli
