// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/confirm.h"
#include "console/client/provision/run.h"
#include "console/client/session/user_profiles.h"
#include "shared/os/text_file.h"
#include "shared/protocol/api/backup_target.h"

namespace qd::cli {
namespace {

using provision::Action;

provision::Request provisionRequest(Action action, const Values &values)
{
    const QString fallback = action == Action::Restore ? "restored" : "quarterdeck";
    const QString cluster = values.has("name") ? values.text("name") : fallback;
    return {
        .action = action,
        .machines = values.all(values.has("MACHINE") ? "MACHINE" : "NODE"),
        .workers = values.all("worker"),
        .name = action == Action::Replace ? values.text("NODE") : cluster,
        .packages = values.text("packages"),
        .keyFile = values.text("key"),
        .version = values.text("package-version"),
        .user = values.text("ssh-user"),
        .via = values.text("via"),
        .minimal = values.has("minimal"),
        .force = values.has("force"),
        .backupId = values.text("backup"),
        .holds = values.has("hold"),
        .mesh = values.text("mesh")};
}

void reportMachines(Invocation &run, const provision::Plan &plan, const Result<void> &result)
{
    QJsonArray items;
    for (const provision::Machine &machine : plan.machines) {
        for (const QString &warning : machine.warnings)
            run.out().note(visible(machine.name() + ": warning: " + warning));
        for (const QString &line : machine.error.split(u'\n', Qt::SkipEmptyParts))
            run.out().note(visible(machine.name() + ": " + line));
        items.append(QJsonObject{
            {"machine", machine.name()},
            {"worker", machine.isWorker},
            {"done", machine.state == provision::Machine::State::Done},
            {"step", machine.step},
            {"error", machine.error},
            {"warnings", QJsonArray::fromStringList(machine.warnings)}});
    }
    if (run.json()) {
        run.out().json({{"items", items}});
    } else if (result && plan.request.founds() && !run.values().has("dry-run")) {
        if (plan.request.action == provision::Action::Create)
            run.out().note(
                "To install the machines' security fixes automatically, one at a time, run:\n"
                "    qdctl update hosts policy security --window-start 04:00 --window-length 2h");
        run.out().line(QString("The cluster is ready; profile \"%1\".").arg(plan.request.name));
    }
    result ? run.finish() : run.fail(result.error());
}

Result<void> approvePlan(Invocation &run, const provision::Plan &plan)
{
    // A public node changes things for the applications that already run.
    QStringList changes;
    for (const provision::Machine &machine : plan.machines) {
        if (!plan.request.founds() && machine.warnings.contains(provision::kPublicNodeWarning))
            changes << machine.name() + ": " + provision::kPublicNodeWarning;
    }

    if (const QStringList losses = plan.losses(); !losses.isEmpty())
        return obtainConsent(run, losses + changes, "Continue?");
    if (!confirmLosses(run, changes, "Continue?"))
        return fail(code::cancelled, "Cancelled");
    return {};
}

void provisionMachines(Action action, Invocation &run)
{
    const Values &values = run.values();
    provision::Request request = provisionRequest(action, values);
    if (action == Action::Restore) {
        const auto target = api::readBackupTarget(values.text("TARGET"), [&](const char *name) {
            return values.has(name) ? std::optional(values.text(name)) : std::nullopt;
        });
        if (!target)
            return run.wrongUsage(target.error().text());
        request.backupTarget = *target;
    }
    if (const auto valid = provision::validate(request); !valid)
        return run.wrongUsage(valid.error().text());
    provision::SshOptions options{values.has("accept-new-host-keys")};
    options.identityFile = values.text("identity");
    if (values.has("sudo-password-file")) {
        const auto text =
            readTextFileOrStdin(values.text("sudo-password-file"), kMaxConfigFileBytes);
        if (!text)
            return run.fail(text.error());
        options.sudoPassword = text->split('\n').constFirst();
    }
    const bool isDry = values.has("dry-run");
    if (action == Action::Restore && !isDry &&
        !confirmAtPrompt(
            run, "The original cluster's voters must be off or unreachable. Restore it?"))
        return run.finish(exit_status::failed);
    const auto profiles = std::make_shared<session::UserProfiles>(values.text("config"));
    session::Client *const client = request.founds() ? nullptr : &run.client();
    if (const auto profile = profiles->choose(values.text("profile"));
        client && profile && !values.has("via"))
        request.via = profile->via;
    const provision::Environment environment{
        profiles, ssh::promptOnTerminal, provision::sshLogin(ssh::promptOnTerminal, options)};
    auto *const job = run.keep(std::make_unique<provision::Run>(request, environment, client));
    QObject::connect(job, &provision::Run::changed, [&run](const provision::Machine &machine) {
        if (!run.json() && machine.error.isEmpty())
            run.out().line(visible(machine.name() + ": " + machine.step));
    });
    QObject::connect(
        job, &provision::Run::logged,
        [&run](const provision::Machine &machine, const QString &line) {
            if (run.values().has("verbose"))
                run.out().note(visible(machine.name()) + "| " + line);
        });
    const auto approves = [&run, job] { return approvePlan(run, job->plan()); };
    const TaskHandle task =
        (isDry ? job->check() : job->apply(approves)).spawn(job, [&run, job](const auto &result) {
            reportMachines(run, job->plan(), result);
        });
    QObject::connect(&run, &Invocation::finished, job, [task] { task.cancel(); });
}

QList<Option> provisionOptions(Action action)
{
    const bool joins = provision::Request{action}.joins();
    const bool grows = joins && action != Action::Replace;
    const bool installs = action != Action::Reset;
    const bool restores = action == Action::Restore;
    const std::initializer_list<std::pair<bool, Option>> all{
        {restores, {"name", "NAME", "the new profile (default: restored)"}},
        {restores, {"backup", "ID", "the backup to restore (default: the newest)"}},
        {restores, {"hold", {}, "for a rehearsal: do not start units, pods and automations"}},
        {action == Action::Create, {"name", "NAME", "cluster and profile (default: quarterdeck)"}},
        {grows, {"worker", "MACHINE", "a machine that joins as a worker; may be repeated"}},
        {joins, {"mesh", "on|off", "connect the nodes by WireGuard (default: where needed)"}},
        {installs,
         {"packages", "SOURCE", "directory, or apt URL (default: bundled archives, or apt)"}},
        {installs, {"key", "FILE", "public key of the apt repository"}},
        {installs, {"package-version", "VERSION", "the version to install"}},
        {joins && !restores,
         {"minimal", {}, "omit drbd-utils, haproxy, lego, restic and wireguard-tools"}},
        {!grows,
         {"force",
          {},
          action == Action::Upgrade ? "also upgrade a degraded cluster"
                                    : "give up stuck workloads and a dead node's volumes"}},
        {action != Action::Create && action != Action::Upgrade, consentOption()},
        {true, {"ssh-user", "USER", "root, or a user with sudo (default: as ssh chooses)"}},
        {true, {"via", "HOST", "SSH jump host, as [user@]host[:port]"}},
        {true, {"identity", "FILE", "log in with only this SSH key"}},
        {true, {"sudo-password-file", "FILE", "read sudo's password from FILE, or - for stdin"}},
        {true, {"accept-new-host-keys", {}, "trust unknown host keys without asking"}},
        {true, {"dry-run", {}, "only log in and check the machines"}},
        {true, {"verbose", {}, "print the machines' output"}}};
    QList<Option> options;
    for (const api::BackupTargetOption &each : api::kBackupTargetOptions) {
        if (restores)
            options << Option{
                .name = each.name,
                .value = each.isFile ? "FILE" : "TEXT",
                .help = each.help,
                .isGuard = true};
    }
    for (auto [applies, option] : all) {
        option.isGuard = !option.value.isEmpty() && option.name != u"worker";
        if (applies)
            options << option;
    }
    return options;
}

Applet provisionApplet(
    Action action, const QString &example, const QString &summary, const QList<Argument> &arguments)
{
    return {
        .words = example.split(u' ').first(2),
        .summary = summary,
        .details = "Logs in with your SSH agent, keys and ~/.ssh/config, and checks every machine\n"
                   "before it changes any. After a failure, run the same command to resume.",
        .arguments = arguments,
        .options = provisionOptions(action),
        .examples = {"qdctl " + example},
        .needsCluster = !provision::Request{action}.founds(),
        .run = std::bind_front(provisionMachines, action)};
}

} // namespace

QD_COMMAND(91)
QList<Applet> provisionApplets()
{
    using enum Argument::Count;
    const QString voter = "a new voter, as [user@]host[:port][=address for cluster traffic]";
    const QString node = "node name, or its machine as [user@]host[:port]";
    return {
        provisionApplet(
            Action::Create, "cluster create --packages dist 10.0.0.11 10.0.0.12 10.0.0.13",
            "Create a cluster on blank machines over SSH, and pair with it.",
            {{"MACHINE", voter, Many}}),
        provisionApplet(
            Action::Restore,
            "cluster restore --packages dist --password-file password /mnt/backup 10.0.0.21",
            "Restore a cluster from a backup on blank machines over SSH, and pair with it.",
            {{"TARGET", "as for `backup target`"}, {"MACHINE", voter, Many}}),
        provisionApplet(
            Action::Add, "node add --packages dist --worker 10.0.0.14",
            "Add blank machines to the cluster over SSH.", {{"MACHINE", voter, Any}}),
        provisionApplet(
            Action::Replace, "node replace --packages dist node-2 10.0.0.15",
            "Add a machine in a node's role, then drain and remove that node.",
            {{"NODE", "name of the old node"}, {"MACHINE", "the new one, as for `node add`"}}),
        provisionApplet(
            Action::Upgrade, "node upgrade --packages dist",
            "Upgrade nodes over SSH, one at a time, while the cluster stays healthy.",
            {{"NODE", node + " (default: all)", Any}}),
        provisionApplet(
            Action::Reset, "node reset node-4",
            "Drain and remove nodes, and delete their data over SSH.", {{"NODE", node, Many}})};
}

} // namespace qd::cli
