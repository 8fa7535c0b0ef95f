// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/provision/run.h"

#include "console/client/api/rolling_restart.h"
#include "console/client/provision/scripts.h"
#include "console/client/session/user_profiles.h"
#include "console/client/ssh/client_config.h"
#include "shared/async/run_all.h"
#include "shared/base/host_port.h"
#include "shared/base/invalid.h"
#include "shared/os/text_file.h"
#include "shared/protocol/api/backup_target.h"

#include <QCoreApplication>
#include <QDir>

namespace qd::provision {
namespace {

using enum Machine::State;

constexpr int kParallel = 16;
constexpr qsizetype kMaxLogLines = 500;
constexpr qsizetype kMaxPackageBytes = 256 << 20;
constexpr qint64 kMaxArchiveBytes = 1 << 30;
constexpr qint64 kPieceBytes = 8 << 20;
const QStringList kPackages{"quarterdeck-agent", "quarterdeck-cli"};
const QStringList kOptionalPackages{"drbd-utils", "haproxy", "lego", "restic", "wireguard-tools"};

bool usesSsh(const Machine &machine)
{
    return !machine.isReplaced && machine.state != Failed;
}

bool isArchive(const QStringList &files)
{
    return files.value(0).endsWith(u".tar.gz");
}

Script restoreScript(const Plan &plan)
{
    const Request &request = plan.request;
    Script script{
        kRestoreScript,
        {request.restoreMark(), request.backupTarget.target, "--wait-for-nodes",
         QString::number(plan.machines.size())}};
    if (!request.backupId.isEmpty())
        script.arguments << "--backup" << request.backupId;
    if (request.holds)
        script.arguments << "--hold";
    for (const api::BackupTargetOption &option : api::kBackupTargetOptions) {
        const QString &value = request.backupTarget.*option.field;
        if (value.isEmpty())
            continue;
        if (option.isFile)
            script.input += QByteArray(option.name) + ' ' + value.toUtf8().toBase64() + '\n';
        else
            script.arguments << QString("--") + option.name << value;
    }
    return script;
}

} // namespace

QString bundledArchives()
{
    return QDir(QCoreApplication::applicationDirPath() + "/../share/quarterdeck/nodes")
        .canonicalPath();
}

Run::Run(const Request &request, Environment environment, session::Client *client)
    : m_plan{request}
    , m_environment(std::move(environment))
    , m_client(client)
{
    m_plan.usesBundledArchives = request.packages.isEmpty() && !bundledArchives().isEmpty();
}

Run::Machines Run::select(const std::function<bool(const Machine &)> &wanted)
{
    Machines selected;
    for (Machine &machine : m_plan.machines) {
        if (wanted(machine))
            selected << &machine;
    }
    return selected;
}

void Run::report(Machine &machine, Machine::State state, const QString &step)
{
    machine.state = state;
    machine.step = step;
    Q_EMIT changed(machine);
}

Result<void> Run::failures() const
{
    QStringList lines;
    for (const Machine &machine : m_plan.machines) {
        if (machine.state == Failed)
            lines << QString("%1 (%2)").arg(machine.name(), machine.step);
    }
    return lines.isEmpty() ? Result<void>()
                           : fail(code::io, tr("Failed on %1").arg(lines.join(", ")));
}

Task<> Run::perform(Machine &machine, Step step)
{
    const auto result = co_await (this->*step)(machine);
    if (!result) {
        machine.error = result.error().text();
        m_shells.erase(&machine);
        report(machine, Failed, machine.step);
    }
    co_return failures();
}

// NOLINTNEXTLINE(*-reference-coroutine-parameters): a local of the awaiting task
Task<> Run::performQueue(Machines &queue, Step step)
{
    while (!queue.isEmpty())
        ignore(co_await perform(*queue.takeFirst(), step)); // the machine keeps its error
    co_return {};
}

Task<> Run::performAll(Machines machines, Step step, int parallel)
{
    std::vector<Task<>> queues;
    while (std::ssize(queues) < parallel)
        queues.push_back(performQueue(machines, step));
    QD_CO_TRY(co_await runAllOrFail(std::move(queues)));
    co_return failures();
}

Task<> Run::execute(Machine &machine, Script script)
{
    script.log = [this, &machine, isWarning = false](const QString &line) mutable {
        // The agent's checks indent the remedy below each warning.
        const bool isRemedy = isWarning && line.startsWith(u"    ");
        isWarning = isRemedy || line.startsWith(u"warning: ");
        if (isWarning)
            machine.warnings << line.section(u' ', 1);
        machine.log << line;
        if (machine.log.size() > kMaxLogLines)
            machine.log.removeFirst();
        Q_EMIT logged(machine, line);
    };
    QD_CO_TRY(co_await m_shells.at(&machine).run(script));
    co_return {};
}

Task<> Run::upload(Machine &machine, QString path, QByteArray bytes)
{
    const QStringList arguments{std::move(path), QString::number(bytes.size())};
    return execute(machine, {kUploadScript, arguments, std::move(bytes)});
}

/// The node archive or the packages to upload. Empty if they come from an apt repository.
Result<QStringList> Run::packageFiles(const Machine &machine) const
{
    QStringList paths;
    if (!machine.facts || m_request.action == Action::Reset)
        return paths;
    const bool isDefault = m_request.packages.isEmpty();
    const bool isDirectory = !isDefault && !isRepository(m_request.packages);
    const QString bundled = isDefault ? bundledArchives() : QString();
    const QDir directory(isDirectory ? ssh::fullPath(m_request.packages) : bundled);
    QD_TRY(require(
        !isDirectory || directory.exists(), "There is no package directory " + directory.path()));
    const QStringList files =
        isDirectory || !bundled.isEmpty() ? directory.entryList(QDir::Files) : QStringList();
    const auto namesFor = [&](const Facts &facts) {
        return choosesArchive(facts, files).map([isDirectory](bool archive) {
            return archive ? QStringList{kNodeArchive} : isDirectory ? kPackages : QStringList();
        });
    };
    QD_TRY_ASSIGN(names, namesFor(*machine.facts));
    QString version = m_request.version;
    for (const QString &name : *names) {
        QD_TRY_ASSIGN(file, choosePackage(files, name, version, machine.facts->architecture));
        version = file->section(u'_', 1, 1);
        paths << directory.filePath(*file);
    }
    for (const Machine &other : m_plan.machines) { // every machine gets the same version
        const QStringList needed =
            other.facts ? namesFor(*other.facts).value_or(QStringList()) : QStringList();
        if (!needed.isEmpty()) {
            QD_TRY(choosePackage(files, needed.first(), version, other.facts->architecture));
        }
    }
    return paths;
}

Result<void> Run::listMachines()
{
    QStringList texts = m_request.machines + m_request.workers;
    for (const Node &node : texts.isEmpty() ? m_plan.nodes : QList<Node>())
        texts << node.name;
    std::vector<Machine> machines;
    for (const QString &text : std::as_const(texts)) {
        auto machine = Machine::parse(text);
        QD_TRY(machine);
        machine->isWorker = std::ssize(machines) >= m_request.machines.size();
        machine->node = m_request.joins() ? std::nullopt : m_plan.findNode(text);
        if (machine->node) { // an SSH alias with the node's name has precedence over its address
            QD_TRY_ASSIGN(alias, ssh::resolveDestination(text));
            machine->destination = alias->host == text ? formatHost(machine->node->address) : text;
        }
        if (!m_request.user.isEmpty() && !text.contains(u'@'))
            machine->destination.prepend(m_request.user + u'@');
        machines.push_back(*machine);
    }
    if (m_request.action == Action::Replace) {
        const auto old = m_plan.findNode(m_request.name);
        if (!old)
            return invalid("Unknown node " + m_request.name + "; if it was removed, add a node");
        machines.front().isWorker = old->worker;
        machines.push_back({.isWorker = old->worker, .isReplaced = true, .node = old});
    }
    m_plan.machines = std::move(machines);
    return {};
}

Task<> Run::check()
{
    QD_CO_TRY(validate(m_request));
    if (isRepository(m_request.packages)) {
        QD_CO_TRY_ASSIGN(key, readFileBytes(ssh::fullPath(m_request.keyFile), kMaxPemFileBytes));
        QD_CO_TRY(require(!key->contains("PRIVATE KEY"), "Specify the repository's public key"));
        m_repositoryKey = *key;
    }
    if (m_client) {
        QD_CO_TRY(co_await survey(*m_client, m_plan));
        if (m_client->welcome().value(QLatin1String("role")).toString() != u"admin")
            co_return fail(code::denied, "This needs the admin role");
    }
    if (m_plan.machines.empty())
        QD_CO_TRY(listMachines());
    for (Machine &machine : m_plan.machines) {
        machine.state = Waiting;
        machine.error.clear();
        if (machine.node) { // an earlier attempt may have removed it
            const auto listed = m_plan.findNode(machine.node->id);
            machine.node = listed || !machine.isReplaced ? listed : machine.node;
        }
    }
    // The other machines are still checked after a failure, which the last step returns.
    ignore(co_await performAll(select(usesSsh), &Run::logIn, 1));
    ignore(co_await performAll(select(usesSsh), &Run::probe, kParallel));
    const auto cluster = co_await checkCluster();
    const auto reached = select([](const Machine &each) { return each.state != Failed; });
    QD_CO_TRY(co_await performAll(reached, &Run::review, 1));
    co_return cluster;
}

Task<> Run::checkCluster()
{
    if (m_request.action == Action::Upgrade) {
        QD_CO_TRY_ASSIGN(problems, co_await readProblems(*m_client));
        if (select([](const Machine &each) { return !each.log.isEmpty(); }).isEmpty())
            m_problems = *problems; // only until the first command has run
        for (const HealthProblem &problem : *problems) {
            if (problem.severity == HealthProblem::Severity::Error && !m_request.force)
                co_return invalid("Repair the cluster or force the upgrade: " + problem.summary);
        }
    }
    if (!m_request.founds())
        co_return {};
    const auto founders = select(
        [this](const Machine &each) { return each.facts && m_plan.wasFoundedOn(*each.facts); });
    m_plan.clusterId = founders.isEmpty() ? QString() : founders.first()->facts->clusterId;
    m_founder = (founders + select(std::not_fn(&Machine::isWorker))).value(0);
    if (m_environment.profiles) {
        const auto profile = m_environment.profiles->store().load(m_request.name);
        if (profile ? profile->clusterId != m_plan.clusterId
                    : profile.error().code != code::notFound)
            co_return invalid("A profile of another cluster has this name; choose another one");
    }
    co_return require(m_founder != nullptr, "A cluster needs at least one voter");
}

Task<> Run::apply(std::function<bool()> approves)
{
    QD_CO_TRY(co_await check());
    if (approves && !approves())
        co_return fail(code::cancelled, "Cancelled");
    if (m_request.joins())
        co_return co_await grow();
    // The leader comes after the other voters, so that there is only one election.
    Machines machines = select(usesSsh);
    std::ranges::stable_sort(machines, {}, [](const Machine *each) {
        return std::pair(each->isWorker, each->node && each->node->role == Node::Role::Leader);
    });
    const Step step = m_request.action == Action::Upgrade ? &Run::upgrade : &Run::retire;
    for (Machine *const machine : std::as_const(machines))
        QD_CO_TRY(co_await perform(*machine, step));
    co_return {};
}

Task<> Run::grow()
{
    QD_CO_TRY(co_await performAll(select(usesSsh), &Run::install, kParallel));
    Machine &last = m_plan.machines.back();
    if (m_founder)
        QD_CO_TRY(co_await perform(*m_founder, &Run::found));
    if (m_plan.removesFirst())
        QD_CO_TRY(co_await perform(last, &Run::retire));
    const auto isPending = [](const Machine &each) { return usesSsh(each) && each.state != Done; };
    const Machines pending = select(isPending);
    for (Machine *const machine : pending) { // Raft changes one member at a time
        if (!machine->isWorker)
            QD_CO_TRY(co_await perform(*machine, &Run::join));
    }
    const Machines workers = select(isPending);
    QD_CO_TRY(co_await performAll(workers, &Run::join, kParallel));
    if (last.isReplaced && last.state != Done)
        co_return co_await perform(last, &Run::retire);
    if (!m_founder)
        co_return {};
    QD_CO_TRY(co_await survey(*m_client, m_plan));
    auto profile = m_environment.profiles->store().load(m_request.name);
    QD_CO_TRY(profile);
    for (const Node &node : std::as_const(m_plan.nodes)) {
        if (node.isVoter() && !profile->addresses.contains(node.address))
            profile->addresses << node.address;
    }
    QD_CO_TRY(m_environment.profiles->store().update(*profile));
    if (m_request.action == Action::Restore)
        QD_CO_TRY(co_await perform(*m_founder, &Run::endRestore));
    co_return {};
}

Task<> Run::logIn(Machine &machine)
{
    if (m_shells.contains(&machine))
        co_return {};
    report(machine, Running, tr("Logging in"));
    QD_CO_TRY_ASSIGN(shell, co_await m_environment.login(machine.destination, m_request.via));
    m_shells[&machine] = *shell;
    co_return {};
}

Task<> Run::probe(Machine &machine)
{
    const Script script{kProbeScript};
    QD_CO_TRY_ASSIGN(output, co_await m_shells.at(&machine).run(script));
    QD_CO_TRY_ASSIGN(facts, Facts::parse(*output, QDateTime::currentSecsSinceEpoch()));
    machine.facts = *facts;
    if (!machine.node && facts->clusterId == m_plan.clusterId)
        machine.node = m_plan.findNode(facts->machineId);
    if (!m_request.joins())
        machine.isWorker = facts->isWorker;
    co_return {};
}

Task<> Run::review(Machine &machine)
{
    machine.step = tr("Checking");
    QD_CO_TRY_ASSIGN(warnings, m_plan.review(machine));
    QD_CO_TRY_ASSIGN(files, packageFiles(machine));
    const bool getsPackages = m_request.joins() && !machine.node && !isArchive(*files);
    if (getsPackages && m_request.packages.isEmpty()) {
        const Script lookUp{"apt-cache show quarterdeck-agent"};
        const auto known = co_await m_shells.at(&machine).run(lookUp);
        if (!known)
            co_return fail(known.error().during("Specify a package directory or repository"));
    }
    if (const QString target = m_request.backupTarget.target; target.startsWith(u'/')) {
        const Script find{kFindBackupsScript, {target}};
        const auto found = co_await m_shells.at(&machine).run(find);
        if (!found)
            co_return fail(found.error().during("Mount the backups at " + target));
    }
    machine.warnings = *warnings;
    if (getsPackages && !machine.facts->isTestedDebian())
        machine.warnings << "The packages are tested only on Debian 12 and 13";
    if (m_request.minimal && isArchive(*files))
        machine.warnings << "The node archive has all programs, so none is omitted";
    report(machine, Waiting, tr("Checks passed"));
    co_return {};
}

Task<> Run::install(Machine &machine)
{
    // Only an upgrade changes the packages of a node. A survivor's may be too old to rejoin.
    if (m_request.joins() && !machine.facts->clusterId.isEmpty() &&
        !m_plan.isSurvivor(*machine.facts))
        co_return {};
    report(machine, Running, tr("Installing packages"));
    QD_CO_TRY_ASSIGN(files, packageFiles(machine));
    auto installing = isArchive(*files) ? installArchive(machine, files->first())
                                        : installPackages(machine, *files);
    QD_CO_TRY(co_await installing);
    QD_CO_TRY(co_await probe(machine));
    report(machine, Waiting, tr("Installed %1").arg(machine.facts->version));
    co_return {};
}

/// Uploads it in pieces, so that parallel uploads take little memory.
Task<> Run::installArchive(Machine &machine, QString path)
{
    QFile file(path);
    QD_CO_TRY(require(file.size() <= kMaxArchiveBytes, path + " is larger than 1 GiB"));
    const bool isOpen = file.open(QIODevice::ReadOnly);
    Script script{kInstallArchiveScript, {kUploadDirectory}};
    while (!isOpen || !file.atEnd()) {
        const QByteArray piece = isOpen ? file.read(kPieceBytes) : QByteArray();
        if (piece.isEmpty())
            co_return fail(code::io, "Cannot read " + path + ": " + file.errorString());
        script.arguments << kUploadDirectory + QString::number(script.arguments.size());
        QD_CO_TRY(co_await upload(machine, script.arguments.last(), piece));
    }
    co_return co_await execute(machine, script);
}

Task<> Run::installPackages(Machine &machine, QStringList files)
{
    Script script{kInstallScript, {files.isEmpty() ? "fresh" : "cached", kUploadDirectory}};
    for (qsizetype i = 0; i < kPackages.size(); ++i) {
        if (files.isEmpty()) {
            script.arguments << kPackages[i] + (m_request.version.isEmpty() ? "" : "=") +
                                    m_request.version;
        } else if (files.at(i).section(u'_', -2, -2) != machine.facts->version) {
            script.arguments << kUploadDirectory + kPackages[i] + ".deb";
            QD_CO_TRY_ASSIGN(bytes, readFileBytes(files.at(i), kMaxPackageBytes));
            QD_CO_TRY(co_await upload(machine, script.arguments.last(), *bytes));
        }
    }
    if (isRepository(m_request.packages)) {
        const bool isArmored = m_repositoryKey.contains("-----BEGIN PGP");
        const QString key =
            QString("/usr/share/keyrings/quarterdeck.") + (isArmored ? "asc" : "gpg");
        const QString source = QString("deb [signed-by=%1] %2 ./\n").arg(key, m_request.packages);
        QD_CO_TRY(co_await upload(machine, key, m_repositoryKey));
        QD_CO_TRY(
            co_await upload(machine, "/etc/apt/sources.list.d/quarterdeck.list", source.toUtf8()));
    }
    if (m_request.joins() && !m_request.minimal)
        script.arguments << kOptionalPackages;
    if (m_request.backupTarget.target.startsWith(u"sftp:"))
        script.arguments << "openssh-client";
    co_return co_await execute(machine, script);
}

Task<> Run::found(Machine &machine)
{
    const bool restores = m_request.action == Action::Restore;
    report(machine, Running, restores ? tr("Restoring the backup") : tr("Creating the cluster"));
    const Shell shell = m_shells.at(&machine);
    Script init =
        restores ? restoreScript(m_plan) : Script{kInitScript, {"--cluster-name", m_request.name}};
    const QString wanted = machine.address.isEmpty() ? shell.host : machine.address;
    if (machine.facts->addresses.contains(wanted))
        init.arguments << "--address" << wanted;
    QD_CO_TRY(co_await execute(machine, init));
    QD_CO_TRY(co_await probe(machine));
    report(machine, Running, tr("Pairing"));
    if (!m_environment.profiles->store().load(m_request.name)) {
        const Script script{kTokenScript};
        QD_CO_TRY_ASSIGN(output, co_await shell.run(script));
        const QString token = QString::fromUtf8(output->trimmed()).section(u'\n', -1);
        const QString address = machine.facts->nodeAddress;
        auto warning = co_await pair(m_environment, m_request.name, token, address, shell.via);
        if (!warning &&
            (warning.error().code == code::unreachable || warning.error().code == code::deadline)) {
            machine.warnings << "Port 7443 is unreachable, so the profile uses it as a jump host";
            warning =
                co_await pair(m_environment, m_request.name, token, address, machine.destination);
        }
        QD_CO_TRY(warning);
        if (!warning->isEmpty())
            machine.warnings << *warning;
    }
    QD_CO_TRY_ASSIGN(client, co_await openProfile(m_environment, m_request.name));
    m_newClient = *client;
    m_client = client->get();
    QD_CO_TRY(co_await survey(*m_client, m_plan));
    report(machine, Done, tr("Ready"));
    co_return {};
}

Task<> Run::endRestore(Machine &machine)
{
    report(machine, Running, tr("Checking the volumes"));
    QD_CO_TRY_ASSIGN(warnings, co_await readPendingVolumes(*m_client));
    machine.warnings << *warnings;
    const Script end{kEndRestoreScript};
    QD_CO_TRY(co_await execute(machine, end));
    report(machine, Done, tr("Ready"));
    co_return {};
}

Task<> Run::join(Machine &machine)
{
    report(machine, Running, tr("Joining"));
    QD_CO_TRY_ASSIGN(token, co_await invite(*m_client, m_plan.nodes, machine.isWorker));
    Script script{kJoinScript, {}, token->toUtf8()};
    if (machine.isWorker)
        script.arguments << "--worker";
    if (!machine.address.isEmpty())
        script.arguments << "--address" << machine.address;
    QD_CO_TRY(co_await execute(machine, script));
    report(machine, Done, tr("Ready"));
    co_return {};
}

Task<> Run::upgrade(Machine &machine)
{
    QD_CO_TRY(co_await install(machine));
    const Node node = *machine.node;
    const QString version = machine.facts->version;
    const auto isCurrent = co_await requireVersion(*m_client, node.id, version);
    if (!isCurrent) {
        report(machine, Running, tr("Restarting"));
        const Script reload{kReloadScript}, restart{kRestartScript};
        QD_CO_TRY(co_await execute(machine, reload));
        // runRestart() protects the quorum, which fewer than three voters cannot keep.
        const bool isNeeded =
            node.isVoter() && node.state == Node::State::Ready && m_plan.voterCount() >= 3;
        const session::RestartOptions options{{{node.id, node.name}}};
        auto restarting =
            isNeeded ? fromFuture(session::runRestart(*m_client, options, [](const QString &) {}))
                     : execute(machine, restart);
        QD_CO_TRY(co_await restarting);
    }
    report(machine, Running, tr("Checking health"));
    QD_CO_TRY(co_await awaitHealthy(*m_client, node.id, version, m_problems));
    report(machine, Done, (isCurrent ? tr("Already runs %1") : tr("Upgraded to %1")).arg(version));
    co_return {};
}

Task<> Run::retire(Machine &machine)
{
    if (machine.facts && machine.facts->clusterId.isEmpty()) {
        report(machine, Done, tr("Not a node; unchanged"));
        co_return {};
    }
    if (machine.node && m_plan.findNode(machine.node->id) && !m_plan.deletesCluster()) {
        if (machine.node->state != Node::State::Lost) {
            report(machine, Running, tr("Draining"));
            QD_CO_TRY(co_await drain(*m_client, machine.node->id, m_request.force));
        }
        report(machine, Running, tr("Removing"));
        Plan current{m_request};
        current.request.force &= machine.node->state == Node::State::Lost; // as the checks showed
        QD_CO_TRY(co_await survey(*m_client, current));
        QD_CO_TRY(current.requireNoVolumes(machine.node->name));
        QD_CO_TRY(co_await removeNode(*m_client, *machine.node));
    }
    if (!machine.isReplaced) {
        report(machine, Running, tr("Deleting data"));
        const Script reset{kResetScript};
        QD_CO_TRY(co_await execute(machine, reset));
    }
    report(machine, Done, machine.isReplaced ? tr("Removed") : tr("Data deleted"));
    co_return {};
}

} // namespace qd::provision
