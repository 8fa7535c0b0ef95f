// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/provision/run.h"
#include "console/client/session/user_profiles.h"
#include "shared/os/files.h"
#include "shared/os/process.h"
#include "shared/os/replace_file.h"
#include "shared/protocol/api/methods/cluster.h"
#include "shared/protocol/api/methods/health.h"
#include "shared/protocol/api/methods/store.h"
#include "shared/protocol/api/methods/versions.h"
#include "tests/support/proof.h"

#ifndef Q_MOC_RUN // moc misreads its raw strings
#include "console/client/provision/scripts.h"
#include "tests/support/systems.h"
#endif

#include <QRandomGenerator>
#include <QTemporaryDir>

using namespace qd;
using namespace qd::provision;

namespace {

template <class T>
QString errorOf(const Result<T> &result)
{
    return result ? QString() : result.error().text();
}

QByteArray probeOutput(int number)
{
    return QString("Welcome\r\nname=node-%1\r\nid=%2\nsystem=debian "
                   "12\narchitecture=amd64\naddresses=10.0.0.%1 "
                   "\nsystemd=yes\nmemory=4000000\nfree= 9000000\ntime=5\n")
        .arg(number)
        .arg(number, 32, 10, QChar(u'0'))
        .toUtf8();
}

Machine blank(int number)
{
    return {.destination = QString::number(number), .facts = *Facts::parse(probeOutput(number), 5)};
}

Machine member(int number)
{
    Machine machine = blank(number);
    Facts &facts = *machine.facts;
    facts.clusterId = "c";
    facts.nodeName = facts.hostName;
    machine.node = Node{facts.machineId, facts.hostName, facts.addresses[0], Node::State::Ready};
    return machine;
}

Plan threeVoters(Action action, const std::vector<Machine> &machines)
{
    return {{action}, machines, "c", {*member(1).node, *member(2).node, *member(3).node}};
}

QString refusal(const Plan &plan, size_t index = 0)
{
    return errorOf(plan.review(plan.machines[index]));
}

/// Machine 2 cannot install, machine 3 has no package source, and machine 9 cannot be reached.
struct FakeMachines {
    QStringList changes;
    QByteArray identity;
    QString arm64Host = {};
    QMap<QString, QByteArray> uploads = {};

    Task<QByteArray> run(QString host, Script script)
    {
        if (script.text.contains("/etc/machine-id"))
            co_return probeOutput(host.toInt())
                    .replace("amd64", host == arm64Host ? "arm64" : "amd64") +
                identity;
        uploads[host] += script.input;
        if (script.text.startsWith("apt-cache"))
            co_return host == u"3" ? fail(code::io, "No packages found") : Result<QByteArray>();
        script.log("Reading package lists...");
        changes << "begin " + host;
        co_await yield();
        changes << "end " + host;
        if (host == u"2")
            co_return fail(code::io, "E: Unable to locate package");
        co_return QByteArray();
    }
    Task<Shell> logIn(QString host, QString /*via*/)
    {
        if (host == u"9")
            co_return fail(code::unreachable, "Connection refused");
        co_return Shell{std::bind_front(&FakeMachines::run, this, host)};
    }
    Environment environment() { return {.login = std::bind_front(&FakeMachines::logIn, this)}; }
};

/// Runs the restore script in a directory, with an agent that accepts the password "it's me".
struct RestoringMachine {
    QTemporaryDir root;
    QStringList commands;

    RestoringMachine()
    {
        const QByteArray agent =
            "#!/bin/bash\n"
            "[[ $* = *--list ]] && exec echo 20261228-031500\n"
            "test \"$(cat \"${@: -2:1}\")\" = \"it's me\" || { echo \"wrong password\" >&2; exit "
            "1; }\n"
            "echo \"${@:1:$#-2}\" >>calls\n"
            "mkdir -p state/backup\n"
            "echo '{\"clusterId\": \"c\", \"founder\": true}' >state/identity.json\n"
            "rm -f state/backup/unstarted\n"
            "test -e startable || { touch state/backup/unstarted; echo \"did not start\" >&2; exit "
            "1; }\n";
        QVERIFY(replaceFile(root.filePath("quarterdeckd"), agent, 0700));
    }
    QByteArray read(const QString &name) const { return readOrEmpty(root.filePath(name)); }
    Task<QByteArray> run(QString host, Script script)
    {
        commands << script.text + script.arguments.join(u' ');
        if (script.text == kProbeScript)
            co_return probeOutput(host.toInt()) + "restore=" + read("state/provisioned-restore") +
                "\nvoter=" + read("state/identity.json");
        if (script.text == kFindBackupsScript && host == u"3")
            co_return fail(code::io, "No such file");
        if (script.text == kTokenScript)
            co_return fail(code::io, "no token");
        if (script.text != kRestoreScript)
            co_return QByteArray();
        const QString text = script.text.replace("/var/lib/quarterdeck", "state")
                                 .replace("/run/", "./")
                                 .prepend("PATH=.:$PATH");
        const QStringList bash{"bash", "-eo", "pipefail", "-c", text, "bash"};
        const auto ended = os::runBlocking(
            {.arguments = bash + script.arguments,
             .input = script.input,
             .directory = root.path()});
        if (ended->exitCode != 0)
            co_return fail(code::io, QString::fromUtf8(ended->output + ended->errors).trimmed());
        co_return ended->output;
    }
    Task<Shell> logIn(QString host, QString /*via*/)
    {
        co_return Shell{std::bind_front(&RestoringMachine::run, this, host)};
    }
    /// The error of the run and that of its first machine.
    QString apply(const Request &request)
    {
        const auto profiles = std::make_shared<session::UserProfiles>(root.filePath("config"));
        Run run(request, {profiles, {}, std::bind_front(&RestoringMachine::logIn, this)}, nullptr);
        QString error;
        const TaskHandle task =
            run.apply().spawn(&run, [&](const auto &result) { error = errorOf(result); });
        if (!QTest::qWaitFor([&] { return !task.isRunning(); }))
            return "timed out";
        return error + ": " + run.plan().machines.at(0).error;
    }
};

const Request kRestore{
    .action = Action::Restore,
    .machines = {"1"},
    .name = "lab",
    .backupTarget = {"/mnt/backup", "it's me"},
    .backupId = "20261228-031500",
    .holds = true};

const QString kSystemNamespaceKey = QStringLiteral("/registry/namespaces/kube-system");
const QByteArray kMigratedNamespace =
    R"({"metadata": {"annotations": {"quarterdeck/migration": "2027-01-01T00:00:00Z"}}})";

/// One node, which runs the installed version.
struct FakeCluster : session::Client {
    api::HealthReport health;
    int healthChecks = 0;

    State state() const override { return State::Connected; }
    QCborMap welcome() const override
    {
        return {{QString("role"), "admin"}, {QString("cluster"), QCborMap{{QString("id"), "c"}}}};
    }
    QFuture<Result<QCborMap>>
    call(const QString &method, const QCborMap &, const session::CallOptions &) override
    {
        const Node node = *member(1).node;
        healthChecks += method == u"cluster.health" ? 1 : 0;
        const QMap<QString, QCborMap> replies{
            {"node.list", api::toMap(api::Listing<Node>{1, {node}})},
            {"node.versions",
             api::toMap(api::Items<api::NodeVersions>{{api::NodeVersions{node.id, "0.5.0"}}})},
            {"store.get", api::toMap(api::StoreContents{{.value = kMigratedNamespace}})},
            {"cluster.health", api::toMap(health)}};
        return QtFuture::makeReadyFuture(Result<QCborMap>(replies.value(method)));
    }
    std::unique_ptr<session::Subscription> subscribe(const QString &, const QCborMap &) override
    {
        return {};
    }
    std::unique_ptr<session::ByteStream>
    open(const QString &, const QCborMap &, const session::CallOptions &) override
    {
        return {};
    }
};

/// node-1, and the machine 4, which is blank until it joins. Nothing fails.
struct Site : FakeCluster {
    QTemporaryDir directory;
    std::shared_ptr<session::UserProfiles> profiles =
        std::make_shared<session::UserProfiles>(directory.filePath("config"));
    QByteArray facts; ///< further lines of the machine 4
    QMap<QString, QByteArray> keys{{kSystemNamespaceKey, kMigratedNamespace}};
    QList<Node> nodes{*member(1).node};
    QStringList commands, logins, methods, warnings;

    Site()
    {
        const session::Profile profile{"lab", "c", "lab", {"10.0.0.1"}, "ca", "certificate"};
        QVERIFY(profiles->store().update(profile));
    }
    QFuture<Result<QCborMap>>
    call(const QString &method, const QCborMap &request, const session::CallOptions &how) override
    {
        methods << method;
        api::StoreContents contents;
        contents.entry.value = keys.value(request.value(QLatin1String("key")).toString());
        const api::NodeVersions versions{nodes[0].id, "0.5.0+git2"};
        const QMap<QString, QCborMap> replies{
            {"node.list", api::toMap(api::Listing<Node>{1, nodes})},
            {"store.get", api::toMap(contents)},
            {"node.versions", api::toMap(api::Items<api::NodeVersions>{{versions}})}};
        return replies.contains(method)
                   ? QtFuture::makeReadyFuture(Result<QCborMap>(replies[method]))
                   : FakeCluster::call(method, request, how);
    }
    Task<QByteArray> run(QString host, Script script)
    {
        if (script.text == kProbeScript)
            co_return probeOutput(host.left(1).toInt()) + (host.startsWith(u'4') ? facts : "");
        if (script.text == kCandidateScript)
            co_return QByteArray("Package: quarterdeck-agent\nVersion: 0.5.0+git2\n");
        commands << script.text + script.arguments.join(u' ') + script.input;
        if (script.text.contains("quarterdeckd init"))
            co_return fail(code::io, "stopped");
        co_return QByteArray();
    }
    Task<Shell> logIn(QString host, QString /*via*/)
    {
        logins << host;
        co_return Shell{std::bind_front(&Site::run, this, host)};
    }
    QString offer(const QString &file) const
    {
        return replaceFile(directory.filePath(file), "x") ? directory.path() : QString();
    }
    /// The error of the first machine.
    QString apply(const Request &request, bool onlyChecks = false)
    {
        const Environment environment{profiles, {}, std::bind_front(&Site::logIn, this)};
        Run run(request, environment, request.founds() ? nullptr : this);
        QString error;
        const TaskHandle task =
            (onlyChecks ? run.check() : run.apply()).spawn(&run, [&](const auto &end) {
                error = errorOf(end);
            });
        if (!QTest::qWaitFor([&] { return !task.isRunning(); }))
            return "timed out";
        const Machine &first = run.plan().machines.at(0);
        warnings = first.warnings.filter("version");
        return first.error.isEmpty() ? error : first.error;
    }
};

const Request kAdd{Action::Add, {"4"}};

} // namespace

class TestProvision : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void factsIncludeTheIdentity()
    {
        const auto facts = Facts::parse(
            probeOutput(1) + R"(worker={"clusterId": "c", "name": "w", "removed": true})", 2);
        QVERIFY(facts && facts->isWorker && facts->isRemoved);
        QCOMPARE(facts->hostName, "node-1");
        QCOMPARE(facts->nodeName, "w");
        QCOMPARE(facts->clockSkewSeconds, 3);
        QVERIFY(errorOf(Facts::parse(probeOutput(1) + "voter={", 0)).contains("damaged"));
        QVERIFY(errorOf(Facts::parse("id=", 0)).contains("machine-id"));
        QVERIFY(
            errorOf(Facts::parse(QByteArray(kMaxOutputBytes + 1, 'x'), 0)).contains("too long"));
    }

    void invalidRequestsAreRefused()
    {
        const Request valid{.machines = {"ann@[fd00::1]:22=10.0.0.1"}, .name = "lab"};
        QCOMPARE(errorOf(validate(valid)), "");
        for (const auto field :
             {&Request::name, &Request::user, &Request::version, &Request::packages,
              &Request::keyFile}) {
            Request request = valid;
            request.*field = "http://a b";
            QVERIFY(!validate(request));
        }
        for (const char *text : {"", "-o", "a b", "a:0", "a=", "a=b", "a\n"})
            QVERIFY2(!Machine::parse(text), text);
        QVERIFY(!validate({Action::Reset}));
        QVERIFY(validate({Action::Upgrade}));
    }

    void randomTextStaysText()
    {
        QRandomGenerator random(1);
        const QString alphabet = "'\"\\$ \t\n*=x\x1b";
        QString command = "printf '%s,'", expected;
        for (int round = 0; round < 300; ++round) {
            QString word;
            while (random.bounded(8) > 0)
                word += alphabet[random.bounded(alphabet.size())];
            command += u' ' + shellQuote(word);
            expected += word + u',';
            const QString line = printableLine(word.toUtf8() + "qd1.secret");
            QVERIFY(!line.contains("secret") && !line.contains(u'\x1b'));
            QCOMPARE(Facts::parse(word.toUtf8() + probeOutput(1), 0)->hostName, "node-1");
        }
        QD_NEEDS_UNIX("sh");
        QCOMPARE(os::runBlocking({{"sh", "-c", command}})->output, expected.toUtf8());
    }

    void aPackageIsNeverGuessed()
    {
        const QStringList files{"a_1+g_amd64.deb", "a_2_amd64.deb", "a_2_arm64.deb"};
        QCOMPARE(*choosePackage(files, "a", "1+g", "amd64"), files[0]);
        QCOMPARE(*choosePackage(files, "a", {}, "arm64"), files[2]);
        QVERIFY(errorOf(choosePackage(files, "a", {}, "amd64")).contains("Specify a version"));
        QVERIFY(errorOf(choosePackage(files, "a", {}, "i386")).contains("a_*_i386.deb"));
    }

    void newMachinesMustBeDistinct()
    {
        QCOMPARE(refusal(threeVoters(Action::Add, {blank(4)})), "");
        QCOMPARE(refusal(threeVoters(Action::Add, {member(3)})), "");
        QVERIFY(refusal(threeVoters(Action::Add, {blank(3)})).contains("same name"));
        QVERIFY(refusal(threeVoters(Action::Add, {blank(4), blank(4)})).contains("same machine"));
    }

    void evenForceSparesOtherMachines()
    {
        Plan plan = threeVoters(Action::Reset, {member(1)});
        plan.request.force = true;
        plan.machines[0].facts = member(2).facts;
        QVERIFY(refusal(plan).contains("node's identity"));
        plan.machines[0].facts->clusterId = "other";
        QVERIFY(refusal(plan).contains("another cluster"));
    }

    void aRestoreTakesSurvivingWorkersButNoVoter()
    {
        Plan plan{.request = {Action::Restore}, .machines = {member(1), member(2)}};
        QVERIFY(refusal(plan).contains("reset --keep-volumes"));
        plan.machines[0].facts->isWorker = plan.machines[1].facts->isWorker = true;
        QVERIFY(plan.review(plan.machines[0])->value(0).contains("volumes keep their data"));
        QVERIFY(refusal(plan, 1).contains("List it first or as a worker"));
        plan.machines[1].isWorker = true;
        QCOMPARE(refusal(plan, 1), "");
        plan.request.holds = true;
        QVERIFY(refusal(plan).contains("rehearse on blank machines"));
    }

    void aResetKeepsTheQuorum()
    {
        Plan plan = threeVoters(Action::Reset, {member(1)});
        QCOMPARE(refusal(plan), "");
        plan.nodes[1].state = Node::State::Lost;
        plan.request.force = true;
        QVERIFY(refusal(plan).contains("Quorum would be lost"));
        QVERIFY(refusal(threeVoters(Action::Reset, {member(1), member(2), member(3)}))
                    .contains("must be forced"));
    }

    void aLostNodeKeepsItsVolumesUnlessForced()
    {
        Plan plan =
            threeVoters(Action::Replace, {blank(3), {.isReplaced = true, .node = member(3).node}});
        plan.volumes = {{.claim = "default/db", .nodeName = "node-3"}};
        QCOMPARE(refusal(plan, 1), "");
        QVERIFY(refusal(plan, 0).contains("same name"));
        plan.nodes[2].state = plan.machines[1].node->state = Node::State::Lost;
        QVERIFY(plan.removesFirst());
        QCOMPARE(refusal(plan, 0), "");
        QVERIFY(refusal(plan, 1).contains("default/db"));
        plan.request.force = true;
        QCOMPARE(refusal(plan, 1), "");
        QCOMPARE(plan.review(plan.machines[1])->first(), "These volumes will be lost: default/db");
        plan.nodes[2].state = Node::State::Ready;
        QVERIFY(!plan.requireNoVolumes("node-3"));
    }

    void onlyNewOrWorseProblemsHaltAnUpgrade()
    {
        const HealthProblem warning{"a", HealthProblem::Severity::Warning};
        QVERIFY(healthGate({warning}, {warning, {.id = "b", .rule = "node.oldAgent"}}));
        QVERIFY(healthGate({}, {{.id = "b", .rule = "ca.exposed"}}));
        QVERIFY(!healthGate({}, {warning}));
        QVERIFY(!healthGate({warning}, {{"a", HealthProblem::Severity::Error}}));
        QVERIFY(!healthGate({}, {{"a", HealthProblem::Severity::Unknown}}));
    }

    void oneFailedCheckPreventsAllChanges()
    {
        FakeMachines fake;
        Run run({.machines = {"9", "1", "3"}, .name = "lab"}, fake.environment(), nullptr);
        QString error;
        run.apply().spawn(&run, [&](const auto &result) { error = errorOf(result); });
        QTRY_COMPARE(error, "Failed on 9 (Logging in), 3 (Checking)");
        QCOMPARE(run.plan().machines[1].step, "Checks passed");
        QCOMPARE(fake.changes, QStringList());
    }

    void aResumedUpgradeWaitsForTheProblemThatStoppedIt()
    {
        FakeMachines fake{.identity = "agent=0.5.0\ncli=0.5.0\nvoter={\"clusterId\": \"c\"}"};
        FakeCluster cluster;
        Run run({Action::Upgrade, {"1"}}, fake.environment(), &cluster);
        const TaskHandle first = run.apply().spawn(&run, ignore);
        QTRY_VERIFY(cluster.healthChecks > 1);
        first.cancel();
        cluster.health.problems = {HealthProblem{"new", HealthProblem::Severity::Warning}};
        cluster.healthChecks = 0;
        const TaskHandle resumed = run.apply().spawn(&run, ignore);
        // A healthy node passes within 12 checks.
        QTRY_VERIFY_WITH_TIMEOUT(cluster.healthChecks > 13 || !resumed.isRunning(), 60000);
        QCOMPARE(run.plan().machines[0].step, "Checking health");
        resumed.cancel();
    }

    void aRollingUpgradeNeedsEveryNodeAtTheOldestRelease()
    {
        Plan plan = threeVoters(Action::Upgrade, {member(1)});
        plan.request.force = true;
        QList<api::NodeVersions> running{
            {plan.nodes[0].id, "0.6.0"}, {plan.nodes[1].id, "0.5.0+git2"}, {"no node", ""}};
        QVERIFY(plan.requireRollingUpgrade(running));

        running.append({plan.nodes[2].id, "0.4.0+git9"});
        const auto refused = plan.requireRollingUpgrade(running);
        QVERIFY(!refused);
        QVERIFY(refused.error().message.contains("node-3. Upgrade every node to 0.5 first"));
        plan.request.version = "0.5.0+git2";
        QVERIFY(plan.requireRollingUpgrade(running));
    }

    void anUpgradeWarnsIfTheBundledArchivesDoNotApply()
    {
        Plan plan = threeVoters(Action::Upgrade, {member(1), member(2)});
        plan.machines[0].facts->hasPackage = true;
        plan.machines[1].facts->hasArchive = true;
        QCOMPARE(*plan.review(plan.machines[0]), QStringList());
        plan.usesBundledArchives = true;
        QVERIFY(plan.review(plan.machines[0])->value(0).contains("with the new packages"));
        QCOMPARE(*plan.review(plan.machines[1]), QStringList());
    }

    void aRestoreResumesAfterEachFailure()
    {
        QD_NEEDS_UNIX("bash");
        RestoringMachine machine;
        Request mistyped = kRestore;
        mistyped.backupTarget.password = "guess";
        QCOMPARE(
            machine.apply(mistyped),
            "Failed on 1 (Restoring the backup): 20261228-031500\nwrong password");
        QVERIFY(machine.apply(kRestore).endsWith("did not start"));
        QVERIFY(replaceFile(machine.root.filePath("startable"), {}));
        QCOMPARE(machine.apply(kRestore), "Failed on 1 (Pairing): no token");
        QCOMPARE(machine.apply(kRestore), "Failed on 1 (Pairing): no token");
        const QByteArray call = "restore /mnt/backup --wait-for-nodes 1 --backup 20261228-031500 "
                                "--hold --password-file\n";
        QCOMPARE(machine.read("calls"), call + call);
        QCOMPARE(machine.commands.filter("it's me"), QStringList());
        QCOMPARE(
            QDir(machine.root.path()).entryList({"quarterdeck-restore.*"}, QDir::Dirs),
            QStringList());
    }

    void aRestoreTakesNoOtherClusterForItsCopy()
    {
        QD_NEEDS_UNIX("bash");
        RestoringMachine machine;
        QVERIFY(machine.apply(kRestore).endsWith("did not start"));
        Request older = kRestore;
        older.backupId = "20261227-031500";
        QVERIFY(machine.apply(older).contains("(Checking): It belongs to another cluster"));
        QVERIFY(QFile::remove(machine.root.filePath("state/provisioned-restore")));
        QVERIFY(machine.apply(kRestore).contains("(Checking): It belongs to another cluster"));
    }

    void aRestoreChecksItsTargetFirst()
    {
        QD_NEEDS_UNIX("bash");
        RestoringMachine machine;
        Request request = kRestore;
        request.workers << "3";
        QCOMPARE(machine.apply(request), "Failed on 3 (Checking): ");
        QCOMPARE(machine.commands.filter("apt-get -q"), QStringList());
        request.backupTarget.target = "--list";
        QVERIFY(errorOf(validate(request)).contains("Invalid target"));
    }

    void eachArchitectureGetsItsPackagesOfOneVersion()
    {
        const QTemporaryDir directory;
        const auto apply = [&](FakeMachines &fake, const QByteArray &packages) {
            for (const QByteArray &ending : packages.split(' ')) {
                for (const QString name : {"quarterdeck-agent_", "quarterdeck-cli_"})
                    QVERIFY(replaceFile(directory.filePath(name + ending + ".deb"), ending));
            }
            Request request{.machines = {"1", "2"}, .name = "lab"};
            request.packages = directory.path();
            Run run(request, fake.environment(), nullptr);
            const TaskHandle task = run.apply().spawn(&run, ignore);
            QTRY_VERIFY(!task.isRunning());
            fake.changes << run.plan().machines[0].error;
        };
        FakeMachines mismatched{.arm64Host = "2"};
        apply(mismatched, "2_amd64 1_arm64");
        QCOMPARE(
            mismatched.changes,
            QStringList{"The package directory has no quarterdeck-agent_2_arm64.deb"});
        QVERIFY(QFile::remove(directory.filePath("quarterdeck-agent_1_arm64.deb")));
        FakeMachines mixed{.arm64Host = "2"};
        apply(mixed, "2_arm64");
        QCOMPARE(mixed.uploads["1"], "2_amd642_amd64");
        QCOMPARE(mixed.uploads["2"], "2_arm64"); // its first command fails
    }

    void aMachineKeepsItsKindOfInstallation()
    {
        const QStringList debs{"quarterdeck-agent_1_amd64.deb"};
        const QStringList archives{"quarterdeck-node_1_amd64.tar.gz"};
        const auto choice = [](const QByteArray &lines, const QStringList &files) {
            const auto archive = choosesArchive(*Facts::parse(probeOutput(1) + lines, 5), files);
            return archive ? QString(*archive ? "archive" : "packages") : errorOf(archive);
        };
        QCOMPARE(choice("", {}), "packages");
        QCOMPARE(choice("", debs + archives), "packages");
        QCOMPARE(choice("", archives), "archive");
        QCOMPARE(choice("system=ubuntu 24.04", debs), "packages");
        QCOMPARE(choice("system=ubuntu 24.04", debs + archives), "archive");
        QCOMPARE(choice("missing=apt-get", debs + archives), "archive");
        QCOMPARE(choice("agent=1", archives), "packages");
        QCOMPARE(choice("archive=1", debs + archives), "archive");
        QVERIFY(choice("archive=1", debs).startsWith("It was installed from an archive"));
        QVERIFY(choice("missing=apt-get", {}).startsWith("It has no apt"));
        QVERIFY(choice("missing=apt-get tar", archives).endsWith("on it: tar"));
        QCOMPARE(choice("systemdVersion=239", archives), "It needs systemd 247 or later");
    }

    void eachArchitectureGetsItsWholeArchive()
    {
        const QTemporaryDir directory;
        const QByteArray large = QByteArray("1234567").repeated(2 << 20);
        QVERIFY(replaceFile(directory.filePath("quarterdeck-node_1_amd64.tar.gz"), large));
        QVERIFY(replaceFile(directory.filePath("quarterdeck-node_1_amd64.tar.gz.sig"), "sig"));
        QVERIFY(replaceFile(directory.filePath("quarterdeck-node_1_arm64.tar.gz"), "arm"));
        FakeMachines fake{.arm64Host = "2"};
        Run run(
            {.machines = {"1", "2"}, .name = "lab", .packages = directory.path()},
            fake.environment(), nullptr);
        const TaskHandle task = run.apply().spawn(&run, ignore);
        QTRY_VERIFY(!task.isRunning());
        QVERIFY(fake.uploads["1"] == large);
        QCOMPARE(fake.uploads["2"], "arm");
    }

    void aNewMachineMustFitTheClustersRanges()
    {
        const auto add = [](const QByteArray &facts) {
            Site site;
            site.keys["/coreos.com/network/config"] = "{\"Network\": \"10.244.0.0/16\"}";
            site.facts = facts;
            const QString error = site.apply(kAdd);
            return error.isEmpty() ? site.commands.last().section(u'@', -1)
                                   : error + QString::number(site.commands.size());
        };
        QCOMPARE(add(""), "10.0.0.1,10.244.0.0/16,10.100.0.0/16");
        const QString lan = add("routes=eth0,0000640A,00000000,00FFFFFF");
        QVERIFY(lan.startsWith("Its network 10.100.0.0/24 overlaps") && lan.endsWith(u'0'));
        QVERIFY(add("addresses=10.244.7.1").contains("range 10.244.0.0/16"));
        QVERIFY(add("routes=eth0,0000000A,00000000,000000FF").contains("10.0.0.0/8"));
        // A default route, an aggregate behind a gateway, and what an earlier node has left.
        QCOMPARE(
            add("routes=eth0,00000000,0100000A,00000000 tun0,0000000A,0100000A,000000FF "
                "qd0,0001F40A,00000000,00FFFFFF"),
            add(""));
    }

    void theFounderAvoidsTheNetworksOfTheOtherMachines()
    {
        Site site;
        site.facts = "routes=eth0,0000640A,00000000,00FFFFFF tun0,0000000A,0100640A,000000FF";
        QCOMPARE(site.apply({.machines = {"1", "4"}, .name = "new"}), "stopped");
        QVERIFY(site.commands.last().contains("QD_AVOID_NETWORKS='10.100.0.0/24,10.0.0.4/32'"));
    }

    void aKernelWithoutWireGuardGetsTheProgramOrIsRefused()
    {
        Site site;
        QCOMPARE(site.apply(kAdd), "");
        QCOMPARE(site.commands.filter("wireguard-go"), QStringList());
        site.keys["/coreos.com/network/config"] = "{\"Backend\": {\"Type\": \"wireguard\"}}";
        QCOMPARE(site.apply(kAdd), "");
        QCOMPARE(site.commands.filter("wireguard-go").size(), 1);

        Request archive{.machines = {"4"}, .name = "new", .mesh = "on"};
        archive.packages = site.offer("quarterdeck-node_1_amd64.tar.gz");
        QVERIFY(site.apply(archive, true).contains("WireGuard, which its kernel lacks"));
        site.facts = "wireguard=yes";
        QCOMPARE(site.apply(archive, true), "");
    }

    void anEarlierReleaseJoinsOnlyOnRequest()
    {
        Site site;
        QCOMPARE(site.apply(kAdd, true), "");
        QCOMPARE(site.warnings, QStringList());
        Request request = kAdd;
        request.packages = site.offer("quarterdeck-node_0.4.0+git3_amd64.tar.gz");
        QVERIFY(site.apply(request).contains("0.4.0+git3, but the cluster runs 0.5.0+git2"));
        QCOMPARE(site.commands, QStringList());
        request.version = "0.4.0+git3";
        QCOMPARE(site.apply(request, true), "");
        QVERIFY(site.warnings.value(0).contains("but the cluster runs"));

        site.facts = "archive=0.4.0"; // what the installation has brought is checked as well
        request.version.clear();
        QVERIFY(QFile::remove(request.packages + "/quarterdeck-node_0.4.0+git3_amd64.tar.gz"));
        site.offer("quarterdeck-node_0.5.0+git1_amd64.tar.gz");
        QCOMPARE(site.apply(request, true), "");
        QVERIFY(site.apply(request).contains("It gets version 0.4.0,"));
    }

    void aNodeIsReachedAtThePortOfItsMachine()
    {
        Site site;
        QCOMPARE(site.apply({Action::Add, {"4.test:2222"}}), "");
        site.nodes << *member(4).node;
        site.facts = "voter={\"clusterId\": \"c\"}";
        QCOMPARE(site.apply({.action = Action::Upgrade, .machines = {"node-4"}}, true), "");
        QCOMPARE(site.logins.last(), "4.test:2222");
    }

    void aResetReportsThatTheKeysAreGone()
    {
        Site site;
        site.facts = "voter={\"clusterId\": \"c\", \"removed\": true}";
        QCOMPARE(site.apply({Action::Reset, {"4"}}), "");
        QCOMPARE(site.commands, QStringList{kResetScript});
        QCOMPARE(site.methods.last(), "access.wiped");
    }

    void machinesInstallInParallel()
    {
        FakeMachines fake;
        Run run({.machines = {"1", "2"}, .name = "lab"}, fake.environment(), nullptr);
        QString error;
        run.apply().spawn(&run, [&](const auto &result) { error = errorOf(result); });
        QTRY_COMPARE(error, "Failed on 2 (Installing packages)");
        QCOMPARE(run.plan().machines[1].error, "E: Unable to locate package");
        QCOMPARE(fake.changes.join(u','), "begin 1,begin 2,end 1,end 2");
    }
};

QD_TEST_MAIN(TestProvision)
#include "tst_provision.moc"
