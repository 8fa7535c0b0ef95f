// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/provision/run.h"

#include "console/client/api/enable_mesh.h"
#include "console/client/api/lost_sites.h"
#include "console/client/api/rolling_restart.h"
#include "console/client/provision/restore_script.h"
#include "console/client/provision/scripts.h"
#include "console/client/session/node_addresses.h"
#include "console/client/session/pairing.h"
#include "console/client/session/user_profiles.h"
#include "console/client/ssh/client_config.h"
#include "shared/async/run_all.h"
#include "shared/base/host_port.h"
#include "shared/base/invalid.h"
#include "shared/os/text_file.h"

#include <QCoreApplication>
#include <QDir>
#include <QRegularExpression>
#include <QSysInfo>

namespace qd::provision {
namespace {

using enum Machine::State;

constexpr int kParallel = 16;
constexpr int kParallelContacts = 8; ///< below sshd's default MaxSessions and MaxStartups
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

bool isUnreachable(const Error &error)
{
    return error.code == code::unreachable || error.code == code::deadline;
}

bool isArchive(const QStringList &files)
{
    return files.value(0).endsWith(u".tar.gz");
}

/// Removing this machine may revoke the certificate that the run uses.
bool isThisComputer(const Machine &machine)
{
    return machine.facts && machine.facts->hostName == QSysInfo::machineHostName();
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
            const QString host =
                session::reachableHost(m_plan.addressBook, {machine->node->address});
            QString known = formatHost(host);
            for (const session::Profile &profile : clusterProfiles())
                known = profile.sshHosts.value(machine->node->id, known);
            machine->destination = alias->host == text ? known : text;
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
    auto cluster = co_await checkCluster();
    m_plan.network = {};
    if (cluster && failures() && m_request.joins())
        cluster = co_await checkNetwork();
    const auto reached = select([](const Machine &each) { return each.state != Failed; });
    QD_CO_TRY(co_await performAll(reached, &Run::review, 1));
    co_return cluster;
}

Task<> Run::checkCluster()
{
    if (m_request.action == Action::Upgrade) {
        QD_CO_TRY(co_await requireRollingUpgrade(*m_client, m_plan));
        QD_CO_TRY(co_await requireDecisions(*m_client));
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

Task<> Run::checkNetwork()
{
    m_reachability = {m_founder};
    const auto newcomers = newcomersOf(m_plan, m_founder);
    if (m_request.mesh != u"on" && !hubAddresses(m_plan, m_founder).isEmpty() &&
        !m_plan.addressBook.value(0).onMesh) {
        const Machines machines =
            select([&](const Machine &each) { return newcomers.contains(&each); });
        QD_CO_TRY(co_await performAll(machines, &Run::contactHub, kParallelContacts));
    }
    QD_CO_TRY_ASSIGN(network, chooseNetwork(m_plan, m_reachability));
    m_plan.network = *network;
    if (m_founder)
        m_plan.encryptsPods = willEncryptPods(m_plan, *m_founder);
    // This computer pairs with the founder, so it should not be behind NAT.
    if (network->usesMesh && m_request.action == Action::Create && m_plan.clusterId.isEmpty())
        m_founder = select([](const Machine &each) {
                        return !each.isWorker && hasPublicIpv4(each);
                    }).value(0, m_founder);
    co_return {};
}

Task<> Run::contactHub(Machine &machine)
{
    machine.step = tr("Checking");
    Script there{kContactScript};
    for (const QString &address : hubAddresses(m_plan, m_founder))
        there.arguments << formatHostPort(address, m_founder ? m_founder->path.arrivalPort : 0);
    QD_CO_TRY_ASSIGN(output, co_await m_shells.at(&machine).run(there));
    const Contacts contacts = m_reachability.toHub[&machine] = parseContacts(*output);
    const quint16 port = machine.path.arrivalPort;
    for (const Contact &contact : contacts) {
        const QString own = machine.address.isEmpty() ? contact.source : machine.address;
        if (own.isEmpty() || m_reachability.fromHub.contains(own))
            continue;
        if (m_founder) {
            const Script back{kContactScript, {formatHostPort(own, port)}};
            QD_CO_TRY_ASSIGN(lines, co_await m_shells.at(m_founder).run(back));
            m_reachability.fromHub.insert(parseContacts(*lines));
        } else if (port != 0) {
            QD_CO_TRY_ASSIGN(isOpen, co_await reachesFromNode(*m_client, own, port));
            if (*isOpen)
                m_reachability.reachedByNode << own;
        }
    }
    co_return {};
}

/// Without a mesh.
QString Run::nodeAddressOf(const Machine &machine) const
{
    if (!machine.address.isEmpty())
        return machine.address;
    const QString &hub = m_plan.network.hubAddress;
    return &machine == m_founder ? hub : m_reachability.toHub[&machine][hub].source;
}

Script Run::withOutsideAddress(const Machine &machine, Script script) const
{
    const QString host = outsideAddressOf(machine, m_plan, nodeAddressOf(machine));
    script.setVariable("QD_OUTSIDE_ADDRESS", host);
    return script;
}

QList<session::Profile> Run::clusterProfiles() const
{
    if (!m_environment.profiles)
        return {};
    QList<session::Profile> profiles = m_environment.profiles->store().all();
    profiles.removeIf([this](const auto &each) { return each.clusterId != m_plan.clusterId; });
    return profiles;
}

/// Adds the new voters, so that the profiles outlive the machine that they were paired with.
Result<void> Run::updateProfiles()
{
    for (session::Profile &profile : clusterProfiles()) {
        const QString paired = session::splitAddress(profile.addresses.value(0)).first;
        profile.addresses << session::controlAddresses(m_plan.addressBook, paired);
        for (const Node &node : std::as_const(m_plan.nodes)) {
            if (node.isVoter() && m_plan.addressBook.isEmpty())
                profile.addresses << node.address;
        }
        for (const Machine *machine : select(usesSsh)) {
            if (!machine->isWorker && !profile.voterVias.isEmpty())
                profile.voterVias << machine->destination;
        }
        profile.addresses.removeDuplicates();
        profile.voterVias.removeDuplicates();
        QD_TRY(m_environment.profiles->store().update(profile));
    }
    return {};
}

/// Remembers the host and port of a machine that was named with a port, for commands that name
/// its node. They are in the profile, because another computer may have another way there.
Result<void> Run::storeSshHost(const Machine &machine)
{
    QD_TRY_ASSIGN(named, ssh::Destination::parse(machine.destination));
    const QString &id = machine.facts->machineId;
    for (session::Profile &profile : clusterProfiles()) {
        const QString host = named->port ? formatHostPort(named->host, named->port) : QString();
        if (profile.sshHosts.value(id) == host)
            continue;
        profile.sshHosts.remove(id);
        if (!host.isEmpty())
            profile.sshHosts.insert(id, host);
        QD_TRY(m_environment.profiles->store().update(profile));
    }
    return {};
}

Task<> Run::apply(std::function<Result<void>()> approves)
{
    QD_CO_TRY(co_await check());
    if (approves)
        QD_CO_TRY(approves());
    if (m_request.joins())
        co_return co_await grow();
    // The leader comes after the other voters, so that there is only one election.
    Machines machines = select(usesSsh);
    std::ranges::stable_sort(machines, {}, [this](const Machine *each) {
        return std::tuple(
            m_request.action == Action::Reset && isThisComputer(*each), each->isWorker,
            each->node && each->node->role == Node::Role::Leader);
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
    const bool hasMesh = !m_plan.addressBook.isEmpty() &&
                         std::ranges::all_of(m_plan.addressBook, &api::NodeAddresses::onMesh);
    if (m_plan.network.usesMesh && !hasMesh)
        QD_CO_TRY(co_await perform(m_plan.machines.front(), &Run::enableMesh));
    m_plan.network.usesMesh |= hasMesh; // also if the founder's own settings have asked for it
    // Machines behind different routers meet through the public ones, so those join first.
    const Machines meetingPoints = select([&](const Machine &each) {
        return isPending(each) && m_plan.network.usesMesh && hasPublicIpv4(each);
    });
    for (Machine *const machine : meetingPoints)
        QD_CO_TRY(co_await perform(*machine, &Run::join));
    const Machines pending = select(isPending);
    for (Machine *const machine : pending) { // Raft changes one member at a time
        if (!machine->isWorker)
            QD_CO_TRY(co_await perform(*machine, &Run::join));
    }
    const Machines workers = select(isPending);
    QD_CO_TRY(co_await performAll(workers, &Run::join, kParallel));
    QD_CO_TRY(co_await survey(*m_client, m_plan));
    QD_CO_TRY(updateProfiles());
    if (last.isReplaced && last.state != Done)
        co_return co_await perform(last, &Run::retire);
    if (m_request.action == Action::Restore)
        QD_CO_TRY(co_await perform(*m_founder, &Run::endRestore));
    co_return {};
}

Task<> Run::logIn(Machine &machine)
{
    if (m_shells.contains(&machine))
        co_return {};
    report(machine, Running, tr("Logging in"));
    auto shell = co_await m_environment.login(machine.destination, m_request.via);
    // A voter that is a jump host only in place of port 7443 may be down, or want another key.
    const bool isViaVoter = std::ranges::any_of(clusterProfiles(), [this](const auto &profile) {
        return profile.voterVias.contains(m_request.via);
    });
    if (!shell && isViaVoter && isUnreachable(shell.error()))
        shell = co_await m_environment.login(machine.destination, QString());
    QD_CO_TRY(shell);
    machine.host = shell->host;
    machine.path = shell->path;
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
    QString version = files->isEmpty() ? m_request.version : files->first().section(u'_', -2, -2);
    if (getsPackages && m_request.packages.isEmpty()) {
        static const QRegularExpression versionField(R"((?m)^Version: ([\w.+~:-]{1,100})$)");
        const Script lookUp{kCandidateScript};
        const auto known = co_await m_shells.at(&machine).run(lookUp);
        if (!known)
            co_return fail(known.error().during("Specify a package directory or repository"));
        if (version.isEmpty())
            version = versionField.match(QString::fromUtf8(*known)).captured(1);
    }
    QD_CO_TRY_ASSIGN(differences, m_plan.reviewVersion(machine.node ? QString() : version));
    const bool lacksWireGuard = m_request.joins() && !machine.node && !machine.facts->hasWireGuard;
    if (lacksWireGuard && m_plan.needsWireGuard() && isArchive(*files))
        co_return invalid("The cluster uses WireGuard, which its kernel lacks. Install the module "
                          "or wireguard-go there");
    if (const QString target = m_request.backupTarget.target; target.startsWith(u'/')) {
        const Script find{kFindBackupsScript, {target}};
        const auto found = co_await m_shells.at(&machine).run(find);
        if (!found)
            co_return fail(found.error().during("Mount the backups at " + target));
    }
    machine.warnings = *warnings + *differences + networkWarnings(m_plan, machine);
    if (lacksWireGuard && !m_plan.needsWireGuard() && m_request.action == Action::Restore)
        machine.warnings << "Its kernel lacks WireGuard. If the backup's cluster used it, first "
                            "install wireguard-go there";
    const bool leaves = m_request.action == Action::Reset && !m_plan.deletesCluster();
    if (leaves && machine.node && m_client) {
        QD_CO_TRY_ASSIGN(sites, co_await session::siteWarnings(*m_client, *machine.node));
        machine.warnings += *sites;
    }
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
    // Only now is the newest version of a repository known.
    QD_CO_TRY_ASSIGN(differences, m_plan.reviewVersion(machine.facts->version));
    if (!differences->isEmpty() && !machine.warnings.contains(differences->first()))
        machine.warnings += *differences;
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
    if (m_plan.needsWireGuard())
        script.arguments << "wireguard-tools";
    if (m_plan.needsWireGuard() && !machine.facts->hasWireGuard)
        script.arguments << "wireguard-go";
    if (m_request.backupTarget.target.startsWith(u"sftp:"))
        script.arguments << "openssh-client";
    co_return co_await execute(machine, script);
}

Task<> Run::found(Machine &machine)
{
    const bool restores = m_request.action == Action::Restore;
    report(machine, Running, restores ? tr("Restoring the backup") : tr("Creating the cluster"));
    Script init =
        restores ? restoreScript(m_plan) : Script{kInitScript, {"--cluster-name", m_request.name}};
    QString address = nodeAddressOf(machine);
    if (address.isEmpty())
        address = machine.host;
    // The agent finds the default route's address itself, unless its own settings name another.
    const bool isChosen = address == machine.address || address == machine.host ||
                          address != machine.facts->primaryAddress;
    if (m_plan.network.usesMesh && m_plan.clusterId.isEmpty())
        init.arguments << "--mesh"
                       << "on";
    else if (isChosen && machine.facts->addresses.contains(address))
        init.arguments << "--address" << address;
    init = withOutsideAddress(machine, init);
    if (!restores)
        init.setVariable("QD_AVOID_NETWORKS", networksToAvoid(m_plan, machine).join(u','));
    QD_CO_TRY(co_await execute(machine, init));
    QD_CO_TRY(co_await probe(machine));
    report(machine, Running, tr("Pairing"));
    if (!m_environment.profiles->store().load(m_request.name))
        QD_CO_TRY(co_await pairWith(machine));
    QD_CO_TRY_ASSIGN(client, co_await openProfile(m_environment, m_request.name));
    m_newClient = *client;
    m_client = client->get();
    QD_CO_TRY(co_await survey(*m_client, m_plan));
    QD_CO_TRY(storeSshHost(machine));
    report(machine, Done, tr("Ready"));
    co_return {};
}

/// Tries the SSH host, then the machine's own address, and then the machine as a jump host.
Task<> Run::pairWith(Machine &machine)
{
    const Shell shell = m_shells.at(&machine);
    const Script script{kTokenScript};
    QD_CO_TRY_ASSIGN(output, co_await shell.run(script));
    const QString token = QString::fromUtf8(output->trimmed()).section(u'\n', -1);
    const Facts &facts = *machine.facts;
    const QString own =
        facts.isOnMesh && !shell.path.arrival.isEmpty() ? shell.path.arrival : facts.nodeAddress;
    QStringList hosts{outsideAddressOf(machine, m_plan, own), own};
    hosts.removeAll(QString());
    hosts.removeDuplicates();
    session::Profile draft{.name = m_request.name, .via = shell.via};
    Result<QString> warning;
    for (const QString &host : std::as_const(hosts)) {
        draft.addresses = QStringList{host};
        warning = co_await pair(m_environment, token, draft);
        if (warning)
            break;
    }
    if (!warning && isUnreachable(warning.error())) {
        machine.warnings << "Port 7443 is unreachable, so the profile uses it as a jump host";
        draft.via = machine.destination;
        draft.voterVias = QStringList{machine.destination};
        draft.viaIdentity = shell.identityFile;
        warning = co_await pair(m_environment, token, draft);
    }
    QD_CO_TRY(warning);
    if (!warning->isEmpty())
        machine.warnings << *warning;
    co_return {};
}

/// `machine` only shows the progress.
Task<> Run::enableMesh(Machine &machine)
{
    const bool wasDone = machine.state == Done;
    report(machine, Running, tr("Turning the mesh on"));
    auto enabling = session::enableMesh(
        *m_client, {}, [this, &machine](const QString &step) { report(machine, Running, step); });
    QD_CO_TRY(co_await enabling);
    QD_CO_TRY(co_await survey(*m_client, m_plan)); // the nodes have new addresses
    report(machine, wasDone ? Done : Waiting, tr("The mesh is on"));
    co_return {};
}

/// This computer carries the keys, because the machine may reach no voter without the mesh.
Task<> Run::enterMesh(Machine &machine)
{
    const Script offer = withOutsideAddress(machine, {kMeshOfferScript});
    QD_CO_TRY_ASSIGN(member, co_await m_shells.at(&machine).run(offer));
    QD_CO_TRY_ASSIGN(ticket, co_await enrollInMesh(*m_client, *member));
    const Script accept{kMeshAcceptScript, {}, *ticket};
    co_return co_await execute(machine, accept);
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
    if (m_plan.network.usesMesh && machine.facts->clusterId != m_plan.clusterId)
        QD_CO_TRY(co_await enterMesh(machine));
    QD_CO_TRY_ASSIGN(token, co_await invite(*m_client, m_plan, machine.isWorker));
    Script script = withOutsideAddress(machine, {kJoinScript, {}, token->toUtf8()});
    if (machine.isWorker)
        script.arguments << "--worker";
    if (!machine.address.isEmpty() && !m_plan.network.usesMesh)
        script.arguments << "--address" << machine.address;
    QD_CO_TRY(co_await execute(machine, script));
    QD_CO_TRY(storeSshHost(machine));
    report(machine, Done, tr("Ready"));
    co_return {};
}

Task<> Run::upgrade(Machine &machine)
{
    QD_CO_TRY(storeSshHost(machine));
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
    if (!machine.isReplaced && !m_plan.deletesCluster() && !isThisComputer(machine)) {
        const auto reported = co_await reportWiped(*m_client, machine.facts->machineId);
        if (!reported)
            machine.warnings << "Health may still advise replacing the CA: " +
                                    reported.error().text();
    }
    report(machine, Done, machine.isReplaced ? tr("Removed") : tr("Data deleted"));
    co_return {};
}

} // namespace qd::provision
